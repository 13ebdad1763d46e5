using System.Runtime.InteropServices;

namespace Waverless.Wasm.Files;

/// <summary>A name in a folder.</summary>
/// <param name="Name">The name.</param>
/// <param name="Node">The file, folder or link.</param>
/// <param name="Position">Position in listings. Changes to other entries do not affect it.</param>
/// <param name="IsCharged">Whether the entry counts towards the quota.</param>
internal sealed record FolderEntry(string Name, FileNode Node, long Position, bool IsCharged);

/// <summary>A folder, with its entries in the order of their creation.</summary>
internal sealed class FolderNode : FileNode
{
    /// <summary>Position of the first entry. Lower positions belong to <c>.</c> and <c>..</c>.</summary>
    internal const long FirstPosition = 2;

    private readonly Dictionary<string, FolderEntry> _names = [];
    private readonly List<FolderEntry> _ordered = [];

    internal override FileKind Kind => FileKind.Folder;

    /// <summary>Null for the root, for a removed folder, and below a read-only folder.</summary>
    internal FolderNode? Parent { get; private set; }

    /// <summary>Whether the entries from the package have been added.</summary>
    internal bool IsLoaded { get; set; }

    internal bool IsEmpty => _ordered.Count == 0;

    internal long NextPosition { get; private set; } = FirstPosition;

    internal FolderEntry? Find(string name) => _names.GetValueOrDefault(name);

    /// <summary>Returns the first entry at or after a position. Null if there is none.</summary>
    internal FolderEntry? FindFrom(long position) =>
        IndexOf(position) is var index && index < _ordered.Count ? _ordered[index] : null;

    internal void Add(string name, FileNode node, bool isCharged)
    {
        var entry = new FolderEntry(name, node, NextPosition++, isCharged);
        _names.Add(name, entry);
        _ordered.Add(entry);
        node.Links++;
        if (IsWritable && node is FolderNode folder)
        {
            folder.Parent = this;
        }
    }

    internal FolderEntry Remove(string name)
    {
        _names.Remove(name, out var entry);
        _ordered.RemoveAt(IndexOf(entry!.Position));
        entry.Node.Links--;
        if (entry.Node is FolderNode folder)
        {
            folder.Parent = null;
        }

        // The quota no longer covers the room of removed entries.
        if (_ordered.Count < _ordered.Capacity / 4)
        {
            _ordered.TrimExcess();
            _names.TrimExcess();
        }

        return entry;
    }

    /// <summary>Returns whether this folder is the given node or is below that node.</summary>
    internal bool IsWithin(FileNode? node)
    {
        var folder = this;
        while (folder is not null && folder != node)
        {
            folder = folder.Parent;
        }

        return folder is not null;
    }

    private int IndexOf(long position)
    {
        var index = CollectionsMarshal.AsSpan(_ordered).BinarySearch(new ByPosition(position));
        return index < 0 ? ~index : index;
    }

    private readonly struct ByPosition(long position) : IComparable<FolderEntry>
    {
        public int CompareTo(FolderEntry? other) => position.CompareTo(other!.Position);
    }
}
