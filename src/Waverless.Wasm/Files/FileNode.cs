namespace Waverless.Wasm.Files;

/// <summary>Type of a file. The values are those of WASI preview 1.</summary>
internal enum FileKind : byte
{
    Unknown = 0,
    CharacterDevice = 2,
    Folder = 3,
    Regular = 4,
    SymbolicLink = 7,
}

/// <summary>A file, folder or link of one invocation. Times are nanoseconds since 1970.</summary>
internal abstract class FileNode
{
    internal abstract FileKind Kind { get; }

    internal virtual long Length => 0;

    /// <summary>Number with which programs check whether two names refer to the same file.</summary>
    internal ulong Number { get; set; }

    /// <summary>Path in the package's files. Null if the guest has created or written the node.</summary>
    internal string? Source { get; set; }

    internal bool IsWritable { get; set; }

    /// <summary>Number of folder entries that refer to the node.</summary>
    internal int Links { get; set; }

    /// <summary>Number of descriptors that refer to the node.</summary>
    internal int Opens { get; set; }

    internal ulong Accessed { get; set; }

    internal ulong Modified { get; set; }

    internal ulong Changed { get; set; }

    internal static ulong TimeOf(DateTimeOffset time) =>
        (ulong)(time - DateTimeOffset.UnixEpoch).Ticks * 100;

    internal void MarkModified(ulong now) => Modified = Changed = now;

    /// <summary>Returns the node's bytes to the quota if it has no name and no descriptor left.</summary>
    internal void FreeIfUnused(TempQuota quota)
    {
        if (Links == 0 && Opens == 0 && Source is null)
        {
            quota.Release(Length);
            Free();
        }
    }

    protected virtual void Free() { }
}

/// <summary>A symbolic link that a guest has created. The operating system never resolves it.</summary>
internal sealed class LinkNode(string target) : FileNode
{
    internal override FileKind Kind => FileKind.SymbolicLink;

    internal override long Length => System.Text.Encoding.UTF8.GetByteCount(target);

    internal string Target => target;
}
