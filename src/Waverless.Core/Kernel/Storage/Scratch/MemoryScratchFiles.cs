namespace Waverless.Kv;

/// <summary>The scratch files of a node that keeps its data in memory. Thread-safe.</summary>
internal sealed class MemoryScratchFiles : IScratchFiles
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, Dictionary<string, byte[]>> _groups = new(
        StringComparer.Ordinal
    );

    public Stream Create(string group, string name)
    {
        using var locked = _lock.EnterScope();
        _groups.TryAdd(group, new(StringComparer.Ordinal));
        return new NewFile(this, _groups[group], name);
    }

    public Stream? OpenRead(string group, string name)
    {
        using var locked = _lock.EnterScope();
        return _groups.GetValueOrDefault(group)?.GetValueOrDefault(name) is { } bytes
            ? new MemoryStream(bytes, writable: false)
            : null;
    }

    public Stream CreateTemporary() => new MemoryStream();

    public IReadOnlyList<string> ListGroups()
    {
        using var locked = _lock.EnterScope();
        return [.. _groups.Keys];
    }

    public void Delete(string group)
    {
        using var locked = _lock.EnterScope();
        _groups.Remove(group);
    }

    // As in a folder, a file disappears if its group is deleted while the file is open.
    private void Add(Dictionary<string, byte[]> group, string name, byte[] bytes)
    {
        using var locked = _lock.EnterScope();
        group[name] = bytes;
    }

    private sealed class NewFile(
        MemoryScratchFiles files,
        Dictionary<string, byte[]> group,
        string name
    ) : MemoryStream
    {
        protected override void Dispose(bool disposing)
        {
            if (CanWrite)
            {
                files.Add(group, name, ToArray());
            }

            base.Dispose(disposing);
        }
    }
}
