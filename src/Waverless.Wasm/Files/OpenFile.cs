using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Files;

/// <summary>A file or folder that a guest has opened.</summary>
/// <remarks>
/// The descriptors of reused instances and snapshots outlive the invocation and its files. Such a
/// descriptor finds an unchanged file of the package again. For any other file, it becomes invalid.
/// </remarks>
/// <param name="source">Path in the package's files. Null if the file is not from the package.</param>
/// <param name="options">Options with which the file was opened.</param>
internal sealed class OpenFile(string? source, OpenOptions options)
{
    private string? _source = source;
    private GuestFileSystem? _files;
    private FileNode? _node;
    private long _listingEnd = long.MaxValue;

    internal bool CanRead => options.HasFlag(OpenOptions.Read);

    internal bool CanWrite => options.HasFlag(OpenOptions.Write);

    /// <summary>Position of the next sequential read or write.</summary>
    internal long Position { get; set; }

    /// <summary>The node. Valid after <see cref="TryResume"/> has succeeded, like the operations.</summary>
    internal FileNode Node => _node!;

    /// <summary>Whether the descriptor stays valid after the invocation.</summary>
    internal bool IsDurable => Source is not null;

    internal bool IsRoot => Source is "";

    private string? Source => _node is null ? _source : _node.Source;

    internal static OpenFile OfRoot() => new("", OpenOptions.Read);

    /// <summary>Reads a descriptor that <see cref="Save"/> has written.</summary>
    internal static OpenFile Load(BinaryReader reader) =>
        new(reader.ReadString(), (OpenOptions)reader.ReadInt32()) { Position = reader.ReadInt64() };

    /// <summary>Writes a durable descriptor for a snapshot.</summary>
    internal void Save(BinaryWriter writer)
    {
        writer.Write(Source!);
        writer.Write((int)options);
        writer.Write(Position);
    }

    /// <summary>Returns false if the file was discarded at the end of an earlier invocation.</summary>
    internal bool TryResume(GuestFileSystem files)
    {
        if (_node is null && _source is not null)
        {
            _ = new GuestPath(files, files.Root, "./" + _source).Find(follows: false, out var node);

            // An open file keeps its content if the guest has removed or replaced its name in the meantime.
            if (
                files.HasChangedPackage
                && files.Package.Find(_source, isWritable: true) is RegularFile original
                && original.Number != node?.Number
            )
            {
                (node, original.Links) = (original, 0);
            }

            if (node is not null)
            {
                files.Attach(this, node);
            }
        }

        return _node is not null;
    }

    internal void Bind(GuestFileSystem files, FileNode node) => (_files, _node) = (files, node);

    /// <summary>Releases the node, when the guest closes the descriptor or the invocation ends.</summary>
    internal void Suspend()
    {
        _source = Source;
        _files?.Detach(this, Node);
        (_files, _node) = (null, null);
    }

    /// <summary>Returns a descriptor of the same file for another invocation.</summary>
    internal OpenFile Copy() => new(Source, options) { Position = Position };

    /// <summary>Returns another descriptor of the same file, with its own position.</summary>
    internal OpenFile Duplicate(long position)
    {
        var file = new OpenFile(Source, options) { Position = position };
        _files!.Attach(file, Node);
        return file;
    }

    internal GuestPath PathTo(string text) => new(_files!, Node, text);

    /// <summary>Returns the node with its current length.</summary>
    internal FileNode Stat()
    {
        (Node as RegularFile)?.Refresh(_files!.Package);
        return Node;
    }

    internal WasiErrno Read(long offset, Span<byte> buffer, out int count)
    {
        count = 0;
        return Node is not RegularFile file ? WasiErrno.IsDirectory
            : !CanRead ? WasiErrno.BadDescriptor
            : offset < 0 ? WasiErrno.InvalidArgument
            : file.Read(_files!, offset, buffer, out count);
    }

    /// <summary>Writes all bytes, or none.</summary>
    internal WasiErrno Write(long offset, ReadOnlySpan<byte> bytes) =>
        !CanWrite || Node is not RegularFile file ? WasiErrno.BadDescriptor
        : offset < 0 ? WasiErrno.InvalidArgument
        : file.Write(_files!, offset, bytes);

    internal WasiErrno Resize(long size) =>
        !Node.IsWritable ? WasiErrno.ReadOnly
        : Node is not RegularFile file ? WasiErrno.IsDirectory
        : !CanWrite || size < 0 ? WasiErrno.InvalidArgument
        : file.Resize(_files!, size);

    /// <summary>
    /// Finds the first entry of a folder at or after a position. The entry is null at the end.
    /// </summary>
    internal WasiErrno ReadEntry(long position, out FolderEntry? entry)
    {
        entry = null;
        if (Node is not FolderNode folder)
        {
            return WasiErrno.NotDirectory;
        }

        var error = _files!.Load(ref folder);

        // Entries that are added during a listing are left out, so that a loop that renames them ends.
        if (position <= FolderNode.FirstPosition)
        {
            _listingEnd = folder.NextPosition;
        }

        entry =
            folder.FindFrom(position) is { } found && found.Position < _listingEnd ? found : null;
        return error;
    }
}
