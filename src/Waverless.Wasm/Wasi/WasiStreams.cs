using System.Buffers.Binary;
using Waverless.Wasm.Files;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Loading;

namespace Waverless.Wasm.Wasi;

/// <summary>WASI functions that read, write and seek.</summary>
/// <remarks>
/// A command reads the payload from standard input and writes its response to standard output. For other
/// modules, standard input is empty and standard output goes to the log, like standard error.
/// </remarks>
internal static class WasiStreams
{
    /// <summary>Maximum number of buffers in one read or write.</summary>
    internal const int BuffersMax = 1_024;

    private const int BufferEntryBytes = 8;

    internal static WasiErrno Read(WasiArguments call) =>
        Transfer(call, isWrite: false, offset: null);

    internal static WasiErrno Write(WasiArguments call) =>
        Transfer(call, isWrite: true, offset: null);

    internal static WasiErrno ReadAt(WasiArguments call) =>
        Transfer(call, isWrite: false, call.I64(3));

    internal static WasiErrno WriteAt(WasiArguments call) =>
        Transfer(call, isWrite: true, call.I64(3));

    internal static WasiErrno Seek(WasiArguments call) =>
        Seek(
            call.Descriptor(WasiRights.Seek).File,
            call.I64(1),
            (SeekOrigin)call.I32(2),
            call.Bytes(3, sizeof(long))
        );

    internal static WasiErrno Tell(WasiArguments call) =>
        Seek(
            call.Descriptor(WasiRights.Tell).File,
            0,
            SeekOrigin.Current,
            call.Bytes(1, sizeof(long))
        );

    /// <summary>Returns the source of standard input. Null if standard input is empty.</summary>
    internal static GuestInput? InputOf(GuestContext guest) =>
        guest.App.Abi == GuestAbi.Command ? GuestInput.Of(guest) : null;

    private static WasiErrno Seek(
        OpenFile? file,
        long distance,
        SeekOrigin origin,
        Span<byte> result
    )
    {
        if (file?.Node is not RegularFile)
        {
            return file is null ? WasiErrno.NotSeekable : WasiErrno.BadDescriptor;
        }

        var position = origin switch
        {
            SeekOrigin.Begin => distance,
            SeekOrigin.Current => file.Position + distance,
            SeekOrigin.End => file.Stat().Length + distance,
            _ => -1,
        };
        if (position < 0)
        {
            return WasiErrno.InvalidArgument;
        }

        BinaryPrimitives.WriteInt64LittleEndian(result, file.Position = position);
        return WasiErrno.Success;
    }

    /// <summary>Reads or writes a list of buffers, each given by an address and a length.</summary>
    private static WasiErrno Transfer(WasiArguments call, bool isWrite, long? offset)
    {
        ref var descriptor = ref call.Descriptor(isWrite ? WasiRights.Write : WasiRights.Read);
        var error = descriptor switch
        {
            { File: null } when offset is not null => WasiErrno.NotSeekable,
            { File: null } when isWrite == (descriptor.Kind == DescriptorKind.Input) =>
                WasiErrno.BadDescriptor,
            _ when (uint)call.I32(2) > BuffersMax => WasiErrno.InvalidArgument,
            _ => WasiErrno.Success,
        };
        if (error != WasiErrno.Success)
        {
            return error;
        }

        var memory = call.Guest.Memory;
        var list = WasiArguments.Slice(memory, (uint)call.I32(1), call.I32(2) * BufferEntryBytes);
        var result = WasiArguments.Slice(
            memory,
            (uint)call.I32(offset is null ? 3 : 4),
            sizeof(int)
        );
        var total = 0;
        for (; !list.IsEmpty; list = list[BufferEntryBytes..])
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(list[4..]);
            var buffer = WasiArguments.Slice(
                memory,
                BinaryPrimitives.ReadUInt32LittleEndian(list),
                length
            );
            var count = Math.Min(length, int.MaxValue - total);
            buffer = buffer[..count];
            error =
                descriptor.File is not null
                    ? TransferFile(descriptor, isWrite, offset + total, buffer, out count)
                : isWrite ? WriteOutput(call.Guest, descriptor.Kind, buffer)
                : ReadInput(
                    call.Guest,
                    buffer,
                    waits: total == 0 && !descriptor.IsNonBlocking,
                    out count
                );
            total += count;
            if (count < length)
            {
                break;
            }
        }

        BinaryPrimitives.WriteInt32LittleEndian(result, total);
        return total > 0 ? WasiErrno.Success : error;
    }

    private static WasiErrno TransferFile(
        in Descriptor descriptor,
        bool isWrite,
        long? offset,
        Span<byte> buffer,
        out int count
    )
    {
        var file = descriptor.File!;
        var start =
            offset ?? (isWrite && descriptor.IsAppending ? file.Node.Length : file.Position);
        count = buffer.Length;
        var error = isWrite ? file.Write(start, buffer) : file.Read(start, buffer, out count);
        if (error != WasiErrno.Success)
        {
            count = 0;
        }
        else if (offset is null && count > 0)
        {
            file.Position = start + count;
        }

        return error;
    }

    private static WasiErrno WriteOutput(
        GuestContext guest,
        DescriptorKind kind,
        ReadOnlySpan<byte> bytes
    )
    {
        if (kind == DescriptorKind.Output && guest.App.Abi == GuestAbi.Command)
        {
            GuestResponse.Of(guest).Write(bytes);
        }
        else
        {
            guest.Output.AppendLog(guest.Host, bytes, isError: kind == DescriptorKind.Error);
        }

        return WasiErrno.Success;
    }

    private static WasiErrno ReadInput(
        GuestContext guest,
        Span<byte> buffer,
        bool waits,
        out int count
    )
    {
        count = 0;
        if (buffer.IsEmpty || InputOf(guest) is not { } input)
        {
            return WasiErrno.Success;
        }

        count = waits ? input.Read(buffer) : input.ReadAvailable(buffer);
        return count == 0 && !input.IsAtEnd ? WasiErrno.WouldBlock : WasiErrno.Success;
    }
}
