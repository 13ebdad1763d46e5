using System.Globalization;

namespace Waverless.Kv;

/// <summary>Keeps objects in memory. Thread-safe.</summary>
internal sealed class MemoryObjectStore : IObjectStore
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, (ObjectEntry Entry, byte[] Bytes)> _objects = new(
        StringComparer.Ordinal
    );
    private long _writes;

    /// <summary>Returns an independent copy of the current objects.</summary>
    public MemoryObjectStore Copy()
    {
        using var locked = _lock.EnterScope();
        var copy = new MemoryObjectStore { _writes = _writes };
        foreach (var (name, found) in _objects)
        {
            copy._objects[name] = found;
        }

        return copy;
    }

    public ValueTask WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct)
    {
        using var locked = _lock.EnterScope();
        _writes++;
        var version = _writes.ToString(CultureInfo.InvariantCulture);
        _objects[name] = (new(name, content.Length, version), content.ToArray());
        return default;
    }

    public ValueTask<ObjectContent?> OpenReadAsync(
        string name,
        long offset,
        long count,
        CancellationToken ct
    )
    {
        using var locked = _lock.EnterScope();
        if (!_objects.TryGetValue(name, out var found))
        {
            return default;
        }

        var length = (int)Math.Min(count, found.Bytes.Length - offset);
        var range = new MemoryStream(found.Bytes, (int)offset, length, writable: false);
        return new(new ObjectContent(found.Entry, range));
    }

    public ValueTask DeleteAsync(string name, CancellationToken ct)
    {
        using var locked = _lock.EnterScope();
        _objects.Remove(name);
        return default;
    }

    public IAsyncEnumerable<ObjectEntry> ListAsync(string prefix, CancellationToken ct)
    {
        using var locked = _lock.EnterScope();
        return _objects
            .Values.Select(found => found.Entry)
            .Where(entry => entry.Name.StartsWith(prefix, StringComparison.Ordinal))
            .ToList()
            .ToAsyncEnumerable();
    }
}
