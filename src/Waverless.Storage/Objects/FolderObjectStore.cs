using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Storage.Native;

namespace Waverless.Storage.Objects;

/// <summary>Keeps objects as files that only the current user can access. Thread-safe.</summary>
/// <remarks>
/// A crash can leave a part of a file. No commit refers to such a file, so the next start deletes it. Reads
/// complete synchronously, like those of RocksDB.
/// </remarks>
/// <param name="root">The folder, which is created on first use. A name has at most one subfolder.</param>
internal sealed class FolderObjectStore(string root) : IObjectStore
{
    /// <summary>Name of the folder within the folder of a store.</summary>
    public const string Name = "objects";

    private readonly Lock _folders = new();

    /// <summary>Deletes the subfolders without files. No write may run at the same time.</summary>
    public void DeleteEmptyFolders() =>
        Guard(
            root,
            () =>
            {
                foreach (var folder in Directory.Exists(root) ? Directory.GetDirectories(root) : [])
                {
                    if (!Directory.EnumerateFileSystemEntries(folder).Any())
                    {
                        Directory.Delete(folder);
                    }
                }
            }
        );

    public ValueTask WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct) =>
        new(Task.Run(() => Guard(name, () => Write(Path.Combine(root, name), content.Span)), ct));

    public ValueTask<ObjectContent?> OpenReadAsync(
        string name,
        long offset,
        long count,
        CancellationToken ct
    )
    {
        try
        {
            var file = File.OpenHandle(
                Path.Combine(root, name),
                share: FileShare.ReadWrite | FileShare.Delete
            );
            var length = RandomAccess.GetLength(file);
            var range = new FileRange(file, offset, Math.Min(count, length - offset));
            return new(new ObjectContent(new(name, length, Version: ""), range));
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return default;
        }
        catch (UnauthorizedAccessException) when (Directory.Exists(Path.Combine(root, name)))
        {
            return default;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Failed(name, e);
        }
    }

    public ValueTask DeleteAsync(string name, CancellationToken ct)
    {
        var path = Path.Combine(root, name);
        if (Directory.Exists(Path.GetDirectoryName(path)))
        {
            Guard(name, () => DiskFiles.Retry(() => File.Delete(path)));
        }

        return default;
    }

    public IAsyncEnumerable<ObjectEntry> ListAsync(string prefix, CancellationToken ct)
    {
        List<ObjectEntry> entries = [];
        Guard(prefix, () => entries = List(prefix));
        return entries.ToAsyncEnumerable();
    }

    private List<ObjectEntry> List(string prefix)
    {
        var folder = new DirectoryInfo(Path.Combine(root, prefix[..(prefix.LastIndexOf('/') + 1)]));
        List<ObjectEntry> entries = [];
        foreach (var file in folder.Exists ? folder.GetFiles("*", SearchOption.AllDirectories) : [])
        {
            var name = Path.GetRelativePath(root, file.FullName).Replace('\\', '/');
            if (name.StartsWith(prefix, StringComparison.Ordinal) && file.Exists)
            {
                entries.Add(new(name, file.Length, Version: ""));
            }
        }

        return entries;
    }

    private void Write(string path, ReadOnlySpan<byte> content)
    {
        var folder = Path.GetDirectoryName(path)!;

        // A second writer must not use a new folder before its name is durable.
        lock (_folders)
        {
            FolderSync.Create(root);
            FolderSync.Create(folder);
        }

        using (var file = PrivateFiles.OpenWrite(path, FileMode.Create))
        {
            file.Write(content);
            file.Flush(flushToDisk: true);
        }

        FolderSync.Flush(folder);
    }

    private void Guard(string name, Action operation)
    {
        try
        {
            operation();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Failed(name, e);
        }
    }

    private StorageException Failed(string name, Exception cause) =>
        new(
            StorageError.Failed,
            $"storage: {Path.Combine(root, name)} cannot be used: {cause.Message}",
            cause
        );
}
