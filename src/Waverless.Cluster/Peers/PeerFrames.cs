using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Google.Protobuf;

namespace Waverless.Cluster.Peers;

/// <summary>
/// Reads and writes length-prefixed messages on a stream. A frame consists of the length of the
/// remaining bytes (4 bytes, little-endian), the message type (1 byte), and the message.
/// </summary>
internal static class PeerFrames
{
    /// <summary>Maximum size in bytes of a received message.</summary>
    public const int BytesMax = 4 * 1024 * 1024;

    private const int HeaderBytes = 5;

    /// <summary>Writes a message. The caller must flush the writer.</summary>
    public static void Write(PipeWriter writer, byte tag, IMessage message)
    {
        var size = message.CalculateSize();
        var span = writer.GetSpan(HeaderBytes + size);
        BinaryPrimitives.WriteInt32LittleEndian(span, size + 1);
        span[4] = tag;
        message.WriteTo(span.Slice(HeaderBytes, size));
        writer.Advance(HeaderBytes + size);
    }

    /// <summary>Reads a message. Returns null at the end of the stream.</summary>
    /// <exception cref="IOException">The received data is not a valid message.</exception>
    /// <exception cref="InvalidDataException">
    /// The length is invalid, or the stream ended within a message.
    /// </exception>
    public static async ValueTask<T?> ReadAsync<T>(
        PipeReader reader,
        MessageParser<T> parser,
        CancellationToken ct
    )
        where T : class, IMessage<T>
    {
        T? message = null;
        await ReadAsync(reader, (_, body) => message = parser.ParseFrom(body), ct);
        return message;
    }

    /// <summary>
    /// Reads a message and passes it to <paramref name="take"/>. Returns false at the end of the
    /// stream.
    /// </summary>
    /// <exception cref="InvalidDataException">
    /// The length is invalid, or the stream ended within a message.
    /// </exception>
    public static async ValueTask<bool> ReadAsync(
        PipeReader reader,
        Action<byte, ReadOnlySequence<byte>> take,
        CancellationToken ct
    )
    {
        while (true)
        {
            var read = await reader.ReadAsync(ct);
            var buffer = read.Buffer;
            if (TryTake(buffer, take, out var used))
            {
                reader.AdvanceTo(used);
                return true;
            }

            if (read.IsCompleted)
            {
                var isWhole = buffer.IsEmpty;
                reader.AdvanceTo(buffer.End);
                return isWhole
                    ? false
                    : throw new InvalidDataException("The stream ended with an incomplete frame.");
            }

            reader.AdvanceTo(buffer.Start, buffer.End);
        }
    }

    private static bool TryTake(
        in ReadOnlySequence<byte> buffer,
        Action<byte, ReadOnlySequence<byte>> take,
        out SequencePosition used
    )
    {
        used = buffer.Start;
        if (buffer.Length < HeaderBytes)
        {
            return false;
        }

        Span<byte> header = stackalloc byte[HeaderBytes];
        buffer.Slice(0, HeaderBytes).CopyTo(header);
        var length = BinaryPrimitives.ReadInt32LittleEndian(header);
        if (length is < 1 or > BytesMax)
        {
            throw new InvalidDataException(
                $"A message on a stream is {length} bytes long; expected 1 to {BytesMax}."
            );
        }

        if (buffer.Length < 4 + length)
        {
            return false;
        }

        take(header[4], buffer.Slice(HeaderBytes, length - 1));
        used = buffer.GetPosition(4 + length);
        return true;
    }
}
