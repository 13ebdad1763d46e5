using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Async;

/// <summary>Connects the streams and futures of WASI 0.3 with the operations that WASI 0.2 uses.</summary>
internal static class HostStreams
{
    /// <summary>Returns a future that receives the result of host code.</summary>
    internal static WitValue Future(HostTask<WitValue> value)
    {
        var future = new Channel();
        _ = WriteAsync();
        return WitValue.Own(future);

        async HostTask<bool> WriteAsync() => await future.WriteAsync(await value);
    }

    /// <summary>Waits for the value of a future.</summary>
    internal static async HostTask<WitValue> ReadAsync(Channel future) =>
        (await future.ReadAsync(1))?[0]
        ?? throw new AbiException("a future has ended without a value");

    /// <summary>Copies a source to a stream as the reader asks, until either ends. Disposes both.</summary>
    /// <returns>The source's failure. Null if it has none.</returns>
    internal static async HostTask<IoError?> SendAsync(
        GuestContext guest,
        InputStream source,
        Channel stream
    )
    {
        var state = IoState.Of(guest);
        state.Hold(HostCalls.OverheadBytes);
        while (!source.IsClosed)
        {
            var demand = await stream.WhenDemanded();
            if (source.WhenReadyAsync(guest) is { IsCompleted: false } ready)
            {
                await Task.WhenAny(ready, stream.Dropped);
            }

            if (stream.IsDropped)
            {
                break;
            }

            // A read without room asks whether there is data. The next read of any stream reuses the buffer.
            var buffer = state.GetBuffer(
                demand is > 0 and < InputStream.ReadBytesMax ? demand : InputStream.ReadBytesMax
            );
            var bytes = buffer[..source.Read(guest, buffer.Span)];
            var held = bytes.Length <= stream.Demand ? 0 : bytes.Length;
            state.Hold(held);
            await stream.WriteAsync(held == 0 ? bytes : bytes.ToArray());
            state.Hold(-held);
        }

        state.Hold(-HostCalls.OverheadBytes);
        source.Dispose();
        stream.Dispose();
        return source.Error;
    }

    /// <summary>Copies a stream to a target as it has room, until either ends. Disposes both.</summary>
    /// <returns>The target's failure. Null if it has none.</returns>
    internal static async HostTask<IoError?> ReceiveAsync(
        GuestContext guest,
        Channel stream,
        OutputStream target
    )
    {
        IoState.Of(guest).Hold(HostCalls.OverheadBytes);
        while (!target.IsClosed)
        {
            if (target.WhenReadyAsync(guest) is { IsCompleted: false } ready)
            {
                await Task.WhenAny(ready);
            }

            var room = Math.Min(target.CheckWrite(guest), InputStream.ReadBytesMax);
            if (target.IsClosed || room == 0)
            {
                continue;
            }

            if (await stream.ReadAsync(room) is not { } bytes)
            {
                break;
            }

            target.Write(guest, bytes.Span);
        }

        IoState.Of(guest).Hold(-HostCalls.OverheadBytes);
        target.Dispose();
        stream.Dispose();
        return target.Error;
    }
}
