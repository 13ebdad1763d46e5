using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Io;

/// <summary>Implements <c>wasi:io/streams</c>.</summary>
internal static class StreamsInterface
{
    private const string Done = "result<_, stream-error>";
    private const string Count = "result<u64, stream-error>";

    internal static void Declare(WitInterface wit)
    {
        wit.Use("wasi:io/error", "error");
        wit.Use("wasi:io/poll", "pollable");
        wit.Type("stream-error", "variant { last-operation-failed(error), closed }");
        var input = wit.Resource<InputStream>("input-stream")
            .Method("subscribe", "() -> pollable", (_, self, _) => Pollable.For(self));
        var output = wit.Resource<OutputStream>("output-stream")
            .Method("subscribe", "() -> pollable", (_, self, _) => Pollable.For(self))
            .Method(
                "check-write",
                $"() -> {Count}",
                (guest, self, _) => Result(self, Permit(guest, self))
            );
        DeclareTransfers(input, output, isBlocking: false);
        DeclareTransfers(input, output, isBlocking: true);

        // In 0.2.0-rc-2023-10-18, the error belongs to this interface.
        wit.Function(
            "[method]error.to-debug-string",
            "(borrow<error>) -> string",
            (_, arguments) => arguments[0].As<IoError>().Message
        );
    }

    private static void DeclareTransfers(
        WitResource<InputStream> input,
        WitResource<OutputStream> output,
        bool isBlocking
    )
    {
        var (prefix, suffix) = isBlocking ? ("blocking-", "-and-flush") : ("", "");
        input.Method(
            $"{prefix}read",
            "(u64) -> result<list<u8>, stream-error>",
            (guest, self, arguments) =>
                Result(self, WitValue.Bytes(Read(guest, self, arguments[0].U64, isBlocking)))
        );
        input.Method(
            $"{prefix}skip",
            $"(u64) -> {Count}",
            (guest, self, arguments) =>
                Result(self, Read(guest, self, arguments[0].U64, isBlocking).Length)
        );
        output.Method(
            $"{prefix}write{suffix}",
            $"(list<u8>) -> {Done}",
            (guest, self, arguments) => Write(guest, self, arguments[0].Span, isBlocking)
        );
        output.Method(
            $"{prefix}write-zeroes{suffix}",
            $"(u64) -> {Done}",
            (guest, self, arguments) => Write(guest, self, Zeroes(arguments[0].U64), isBlocking)
        );
        output.Method(
            $"{prefix}flush",
            $"() -> {Done}",
            (guest, self, _) => Write(guest, self, [], isBlocking)
        );
        output.Method(
            $"{prefix}splice",
            $"(borrow<input-stream>, u64) -> {Count}",
            (guest, self, arguments) =>
                Splice(guest, arguments[0].As<InputStream>(), self, arguments[1].U64, isBlocking)
        );
    }

    private static WitValue Result(WasiStream stream, WitValue value) =>
        stream.IsClosed ? stream.TakeError() : WitValue.Ok(value);

    private static ReadOnlyMemory<byte> Read(
        GuestContext guest,
        InputStream stream,
        ulong length,
        bool isBlocking
    )
    {
        var buffer = IoState.Of(guest).GetBuffer((int)Math.Min(length, InputStream.ReadBytesMax));
        while (!stream.IsClosed)
        {
            if (isBlocking)
            {
                Pollable.Block(guest, stream);
            }

            var count = stream.Read(guest, buffer.Span);
            if (count > 0 || length == 0 || !isBlocking || stream.IsClosed)
            {
                return buffer[..count];
            }

            guest.ThrowIfInterrupted();
        }

        return default;
    }

    /// <summary>The component API expands each byte to about 80, so its guests write small parts.</summary>
    private static int Permit(GuestContext guest, OutputStream stream) =>
        Math.Min(
            Room(guest, stream, isBlocking: false),
            guest.App.Component is { UsesApi: true } ? InputStream.ReadBytesMax : int.MaxValue
        );

    private static int Room(GuestContext guest, OutputStream stream, bool isBlocking)
    {
        if (isBlocking)
        {
            Pollable.Block(guest, stream);
        }

        return stream.IsClosed ? 0 : stream.CheckWrite(guest);
    }

    private static WitValue Write(
        GuestContext guest,
        OutputStream stream,
        ReadOnlySpan<byte> bytes,
        bool isBlocking
    )
    {
        var room = Room(guest, stream, isBlocking);
        while (!stream.IsClosed && bytes.Length > room)
        {
            if (!isBlocking)
            {
                throw NotPermitted((ulong)bytes.Length, room);
            }

            stream.Write(guest, bytes[..room]);
            bytes = bytes[room..];
            guest.ThrowIfInterrupted();
            room = Room(guest, stream, isBlocking);
        }

        if (!stream.IsClosed && !bytes.IsEmpty)
        {
            stream.Write(guest, bytes);
            if (isBlocking)
            {
                Pollable.Block(guest, stream);
            }
        }

        return Result(stream, default);
    }

    private static WitValue Splice(
        GuestContext guest,
        InputStream from,
        OutputStream to,
        ulong length,
        bool isBlocking
    )
    {
        var room = Room(guest, to, isBlocking);
        if (to.IsClosed)
        {
            return to.TakeError();
        }

        var bytes = Read(guest, from, Math.Min(length, (ulong)room), isBlocking);
        if (bytes.IsEmpty)
        {
            return Result(from, 0);
        }

        to.Write(guest, bytes.Span);
        return Result(to, bytes.Length);
    }

    private static byte[] Zeroes(ulong length) =>
        length <= OutputStream.WriteBytesMax
            ? new byte[length]
            : throw NotPermitted(length, OutputStream.WriteBytesMax);

    private static GuestFaultException NotPermitted(ulong length, int room) =>
        WasiResource.Trap(
            $"output-stream: the component wrote {length} bytes, but 'check-write' permits {room}."
        );
}
