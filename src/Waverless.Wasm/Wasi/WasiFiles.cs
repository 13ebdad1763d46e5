using System.Buffers.Binary;
using Waverless.Wasm.Files;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Loading;

namespace Waverless.Wasm.Wasi;

/// <summary>WASI functions for the status, size, times and rights of files and descriptors.</summary>
internal static class WasiFiles
{
    private const int DescriptorStatusBytes = 24;
    private const int FileStatusBytes = 64;
    private const int LastAdvice = 5;

    internal static WasiErrno GetDescriptorStatus(WasiArguments call)
    {
        ref var descriptor = ref call.Descriptor(WasiRights.None);
        var status = call.Bytes(1, DescriptorStatusBytes);
        var (own, below) = RightsOf(call.Guest, descriptor);
        status.Clear();
        status[0] = (byte)KindOf(call.Guest, descriptor);
        status[2] = descriptor.Flags;
        BinaryPrimitives.WriteInt64LittleEndian(status[8..], (long)own);
        BinaryPrimitives.WriteInt64LittleEndian(status[16..], (long)below);
        return WasiErrno.Success;
    }

    internal static WasiErrno SetFlags(WasiArguments call)
    {
        call.Descriptor(WasiRights.SetFlags).Flags = (byte)(call.I32(1) & Descriptor.KnownFlags);
        return WasiErrno.Success;
    }

    internal static WasiErrno SetRights(WasiArguments call)
    {
        ref var descriptor = ref call.Descriptor(WasiRights.None);
        var (own, below) = RightsOf(call.Guest, descriptor);
        var (kept, keptBelow) = ((WasiRights)call.I64(1), (WasiRights)call.I64(2));
        if (!own.HasFlag(kept) || !below.HasFlag(keptBelow))
        {
            return WasiErrno.NotCapable;
        }

        descriptor.Dropped |= own & ~kept;
        descriptor.DroppedBelow |= below & ~keptBelow;
        return WasiErrno.Success;
    }

    internal static WasiErrno GetStatus(WasiArguments call)
    {
        ref var descriptor = ref call.Descriptor(WasiRights.Status);
        return WriteStatus(
            call.Bytes(1, FileStatusBytes),
            KindOf(call.Guest, descriptor),
            descriptor.File?.Stat()
        );
    }

    internal static WasiErrno GetPathStatus(WasiArguments call)
    {
        var error = call.Path(WasiRights.PathStatus, 0, 2)
            .Find(WasiFolders.Follows(call), out var node);
        return node is null ? error : WriteStatus(call.Bytes(4, FileStatusBytes), node.Kind, node);
    }

    internal static WasiErrno SetTimes(WasiArguments call) =>
        SetTimes(call, call.File(WasiRights.SetTimes).Node, first: 1);

    internal static WasiErrno SetPathTimes(WasiArguments call)
    {
        var error = call.Path(WasiRights.PathSetTimes, 0, 2)
            .Find(WasiFolders.Follows(call), out var node);
        return node is null ? error : SetTimes(call, node, first: 4);
    }

    internal static WasiErrno Resize(WasiArguments call) =>
        call.File(WasiRights.Resize).Resize(call.I64(1));

    internal static WasiErrno Allocate(WasiArguments call)
    {
        var (offset, length) = (call.I64(1), call.I64(2));
        var file = call.File(WasiRights.Allocate);
        return offset < 0 || length <= 0 ? WasiErrno.InvalidArgument
            : offset > long.MaxValue - length ? WasiErrno.FileTooLarge
            : file.Resize(Math.Max(file.Node.Length, offset + length));
    }

    internal static WasiErrno Advise(WasiArguments call) =>
        (uint)call.I32(3) > LastAdvice ? WasiErrno.InvalidArgument : Check(call, WasiRights.Advise);

    /// <summary>Checks the descriptor of a call that has no effect on files in memory.</summary>
    internal static WasiErrno Check(WasiArguments call, WasiRights needed)
    {
        _ = call.Descriptor(needed);
        return WasiErrno.Success;
    }

    /// <summary>Reports streams that go to the log as terminals, so that guests flush each line.</summary>
    private static FileKind KindOf(GuestContext guest, in Descriptor descriptor) =>
        descriptor.File is { } file ? file.Node.Kind
        : guest.App.Abi == GuestAbi.Command && descriptor.Kind != DescriptorKind.Error
            ? FileKind.Unknown
        : FileKind.CharacterDevice;

    private static (WasiRights Own, WasiRights Below) RightsOf(
        GuestContext guest,
        in Descriptor descriptor
    )
    {
        var (own, below) = descriptor.File switch
        {
            null => (
                descriptor.Kind == DescriptorKind.Input ? WasiRights.Read : WasiRights.Write,
                WasiRights.None
            ),
            { Node: FolderNode { IsWritable: true } } => (WasiRights.OfFolder, WasiRights.All),

            // The read-only root contains the temporary folder.
            { Node.Source: "" } when GuestFiles.Of(guest).Quota.BytesMax > 0 => (
                WasiRights.OfFolder,
                WasiRights.All
            ),
            { Node.IsWritable: false } => (WasiRights.Reading, WasiRights.Reading),
            { CanWrite: false } => (WasiRights.OfFile & ~WasiRights.Writing, WasiRights.None),
            { CanRead: false } => (WasiRights.OfFile & ~WasiRights.Read, WasiRights.None),
            _ => (WasiRights.OfFile, WasiRights.None),
        };
        return (own & ~descriptor.Dropped, below & ~descriptor.DroppedBelow);
    }

    private static WasiErrno SetTimes(WasiArguments call, FileNode node, int first)
    {
        var files = GuestFiles.Of(call.Guest);
        var flags = call.I32(first + 2);
        return files.SetTimes(
            node,
            Choose(flags & 3, call.I64(first)),
            Choose(flags >> 2, call.I64(first + 1))
        );

        ulong? Choose(int choice, long given) =>
            choice switch
            {
                0 => null,
                1 => (ulong)given,
                2 => files.Now,
                _ => throw new WasiArgumentException(WasiErrno.InvalidArgument),
            };
    }

    private static WasiErrno WriteStatus(Span<byte> status, FileKind kind, FileNode? node)
    {
        status.Clear();
        status[16] = (byte)kind;
        if (node is not null)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(status[8..], node.Number);
            BinaryPrimitives.WriteInt64LittleEndian(status[24..], node.Links);
            BinaryPrimitives.WriteInt64LittleEndian(status[32..], node.Length);
            BinaryPrimitives.WriteUInt64LittleEndian(status[40..], node.Accessed);
            BinaryPrimitives.WriteUInt64LittleEndian(status[48..], node.Modified);
            BinaryPrimitives.WriteUInt64LittleEndian(status[56..], node.Changed);
        }

        return WasiErrno.Success;
    }
}
