using System.Buffers;
using Waverless.Messaging;
using Waverless.Transport.Protocol;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Lanes;

/// <summary>Reads the frames of a channel until the channel ends.</summary>
internal static class FrameReader
{
    private const int BufferBytes = 64 * 1024;

    /// <summary>
    /// Passes all frames to a sink. Returns when the other node has closed the channel.
    /// </summary>
    /// <exception cref="WireException">
    /// The data is not a valid frame, or the connection was lost.
    /// </exception>
    public static async Task RunAsync(
        WireChannel channel,
        IFrameSink sink,
        int bodyBytesMax,
        CancellationToken ct
    )
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            var (start, end) = (0, 0);
            while (true)
            {
                var read = await channel.ReadAsync(buffer.AsMemory(end), ct);
                if (read == 0)
                {
                    return;
                }

                channel.Traffic?.Received(read);
                sink.OnReceived();
                end += read;
                while (
                    TryReadFrame(buffer.AsMemory(start, end - start), bodyBytesMax, out var frame)
                )
                {
                    start += FramePrefix.Length + frame.Header.Length + frame.Body.Length;
                    var taken = sink.OnFrameAsync(frame);
                    if (!taken.IsCompletedSuccessfully)
                    {
                        await taken;
                    }
                }

                var paused = sink.OnIdleAsync();
                if (!paused.IsCompletedSuccessfully)
                {
                    await paused;
                }

                (buffer, start, end) = Reserve(buffer, start, end, bodyBytesMax);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Reads the first frame in a buffer. Returns false if it is incomplete.</summary>
    /// <exception cref="WireException">The data is not a valid frame.</exception>
    internal static bool TryReadFrame(ReadOnlyMemory<byte> from, int bodyBytesMax, out Frame frame)
    {
        frame = default;
        if (from.Length < FramePrefix.Length)
        {
            return false;
        }

        var prefix = ReadPrefix(from.Span, bodyBytesMax);
        if (from.Length < prefix.FrameLength)
        {
            return false;
        }

        var header = from.Slice(FramePrefix.Length, prefix.HeaderLength);
        var body = from.Slice(FramePrefix.Length + prefix.HeaderLength, prefix.BodyLength);
        frame = new Frame(prefix.Type, header, body);
        return true;
    }

    /// <summary>
    /// Makes room in the buffer for the rest of the current frame and for more data.
    /// </summary>
    private static (byte[] Buffer, int Start, int End) Reserve(
        byte[] buffer,
        int start,
        int end,
        int bodyBytesMax
    )
    {
        var kept = end - start;
        var needed =
            kept < FramePrefix.Length
                ? BufferBytes
                : ReadPrefix(buffer.AsSpan(start), bodyBytesMax).FrameLength;
        if (needed <= buffer.Length && (needed > BufferBytes || buffer.Length <= 2 * BufferBytes))
        {
            // Move the remaining data to the start of the buffer only if there is too little room at
            // the end.
            if (kept == 0 || start + needed > buffer.Length || end == buffer.Length)
            {
                buffer.AsSpan(start, kept).CopyTo(buffer);
                return (buffer, 0, kept);
            }

            return (buffer, start, end);
        }

        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(needed, BufferBytes));
        buffer.AsSpan(start, kept).CopyTo(larger);
        ArrayPool<byte>.Shared.Return(buffer);
        return (larger, 0, kept);
    }

    private static FramePrefix ReadPrefix(ReadOnlySpan<byte> from, int bodyBytesMax) =>
        FramePrefix.TryRead(from, bodyBytesMax, out var prefix)
            ? prefix
            : throw new WireException(
                TransportErrorCode.Malformed,
                $"a frame starts with {Convert.ToHexString(from[..FramePrefix.Length])}, "
                    + $"expected a valid frame of at most {bodyBytesMax} bytes"
            );
}
