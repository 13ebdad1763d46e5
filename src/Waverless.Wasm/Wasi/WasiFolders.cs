using System.Buffers.Binary;
using System.Text;
using Waverless.Wasm.Files;

namespace Waverless.Wasm.Wasi;

/// <summary>WASI functions that list folders, and open, create and remove their entries.</summary>
internal static class WasiFolders
{
    private const int EntryBytes = 24;
    private const int PrestatBytes = 8;

    /// <summary>Returns whether the lookup flags of a call ask to follow a link in the last name.</summary>
    internal static bool Follows(WasiArguments call) => (call.I32(1) & 1) != 0;

    internal static WasiErrno GetPrestat(WasiArguments call)
    {
        if (call.Descriptors.Find(call.I32(0)).Preopen is not { } name)
        {
            return WasiErrno.BadDescriptor;
        }

        var prestat = call.Bytes(1, PrestatBytes);
        prestat.Clear();
        BinaryPrimitives.WriteInt32LittleEndian(prestat[4..], name.Length);
        return WasiErrno.Success;
    }

    internal static WasiErrno GetPrestatName(WasiArguments call) =>
        call.Descriptors.Find(call.I32(0)).Preopen is not { } name ? WasiErrno.BadDescriptor
        : Encoding.ASCII.TryGetBytes(name, call.Buffer(1), out _) ? WasiErrno.Success
        : WasiErrno.NameTooLong;

    internal static WasiErrno Open(WasiArguments call)
    {
        var result = call.Bytes(8, sizeof(int));
        var rights = (WasiRights)call.I64(5);
        var options =
            ((OpenOptions)call.I32(4) & OpenOptions.Standard)
            | (Follows(call) ? OpenOptions.Follow : 0);
        var access =
            !rights.HasFlag(WasiRights.Write) ? OpenOptions.Read
            : rights.HasFlag(WasiRights.Read) ? OpenOptions.Read | OpenOptions.Write
            : OpenOptions.Write;
        var needed =
            WasiRights.Open
            | (options.HasFlag(OpenOptions.Create) ? WasiRights.CreateFile : 0)
            | (options.HasFlag(OpenOptions.Truncate) ? WasiRights.PathResize : 0);
        var path = call.Path(needed, 0, 2);
        var error = path.Files.Open(path, options | access, out var file);

        // wasi-libc asks for the rights that the folder reports, so "r+" opens a file of a read-only folder
        // for reading. The root reports more rights for the sake of /tmp, which must not change that.
        if (error == WasiErrno.ReadOnly && (WasiRights)call.I64(6) == WasiRights.All)
        {
            error = path.Files.Open(path, options | OpenOptions.Read, out file);
        }

        if (file is not null)
        {
            var dropped = call.Descriptors[call.I32(0)].DroppedBelow;
            var descriptor = new Descriptor(DescriptorKind.File)
            {
                File = file,
                Flags = (byte)(call.I32(7) & Descriptor.KnownFlags),
                Dropped = dropped,
                DroppedBelow = dropped,
            };
            BinaryPrimitives.WriteInt32LittleEndian(result, call.Descriptors.Add(descriptor));
        }

        return error;
    }

    /// <summary>
    /// Writes entries until the buffer is full. The guest asks again for an incomplete entry.
    /// </summary>
    internal static WasiErrno List(WasiArguments call)
    {
        var folder = call.File(WasiRights.List);
        var rest = call.Buffer(1);
        var result = call.Bytes(4, sizeof(int));
        Span<byte> head = stackalloc byte[EntryBytes];
        for (var position = call.I64(3); position >= 0 && !rest.IsEmpty; )
        {
            call.Guest.ThrowIfInterrupted();
            if (folder.ReadEntry(position, out var entry) is not WasiErrno.Success and var error)
            {
                return error;
            }

            // Released guests expect no dots in the listings of the package's files.
            if (
                position < FolderNode.FirstPosition
                && folder.Node is FolderNode { IsWritable: true } node
            )
            {
                entry =
                    position == 0
                        ? new(".", node, 0, IsCharged: false)
                        : new(
                            "..",
                            node.Parent ?? GuestFiles.Of(call.Guest).Root,
                            1,
                            IsCharged: false
                        );
            }

            if (entry is null)
            {
                break;
            }

            var name = Encoding.UTF8.GetBytes(entry.Name);
            BinaryPrimitives.WriteInt64LittleEndian(head, position = entry.Position + 1);
            BinaryPrimitives.WriteUInt64LittleEndian(head[8..], entry.Node.Number);
            BinaryPrimitives.WriteInt32LittleEndian(head[16..], name.Length);
            BinaryPrimitives.WriteInt32LittleEndian(head[20..], (int)entry.Node.Kind);
            rest = rest[CopyStart(head, rest)..];
            rest = rest[CopyStart(name, rest)..];
        }

        BinaryPrimitives.WriteInt32LittleEndian(result, call.I32(2) - rest.Length);
        return WasiErrno.Success;
    }

    internal static WasiErrno ReadLink(WasiArguments call)
    {
        var error = call.Path(WasiRights.ReadLink, 0, 1).Find(follows: false, out var node);
        if (node is not LinkNode link)
        {
            return node is null ? error : WasiErrno.InvalidArgument;
        }

        BinaryPrimitives.WriteInt32LittleEndian(
            call.Bytes(5, sizeof(int)),
            CopyStart(Encoding.UTF8.GetBytes(link.Target), call.Buffer(3))
        );
        return WasiErrno.Success;
    }

    internal static WasiErrno CreateFolder(WasiArguments call) =>
        FolderChanges.CreateFolder(call.Path(WasiRights.CreateFolder, 0, 1));

    internal static WasiErrno CreateHardLink(WasiArguments call) =>
        FolderChanges.CreateHardLink(
            call.Path(WasiRights.LinkSource, 0, 2),
            Follows(call),
            call.Path(WasiRights.LinkTarget, 4, 5)
        );

    internal static WasiErrno CreateSymbolicLink(WasiArguments call) =>
        FolderChanges.CreateSymbolicLink(
            call.PathText(0),
            call.Path(WasiRights.SymbolicLink, 2, 3)
        );

    internal static WasiErrno RemoveFile(WasiArguments call) =>
        FolderChanges.RemoveFile(call.Path(WasiRights.RemoveFile, 0, 1));

    internal static WasiErrno RemoveFolder(WasiArguments call) =>
        FolderChanges.RemoveFolder(call.Path(WasiRights.RemoveFolder, 0, 1));

    internal static WasiErrno Rename(WasiArguments call) =>
        FolderChanges.Rename(
            call.Path(WasiRights.RenameSource, 0, 1),
            call.Path(WasiRights.RenameTarget, 3, 4)
        );

    private static int CopyStart(ReadOnlySpan<byte> bytes, Span<byte> buffer)
    {
        var count = Math.Min(bytes.Length, buffer.Length);
        bytes[..count].CopyTo(buffer);
        return count;
    }
}
