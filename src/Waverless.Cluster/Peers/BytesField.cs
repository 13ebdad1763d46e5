using System.Buffers;

namespace Waverless.Cluster.Peers;

/// <summary>
/// A bytes field of a protobuf message that is sent after the other fields without being copied
/// into the message. Protobuf allows any order of the fields, so the receiver reads an ordinary
/// message.
/// </summary>
/// <param name="Number">Number of the field.</param>
/// <param name="Value">Content. An empty field is not sent.</param>
internal readonly record struct BytesField(int Number, ReadOnlySequence<byte> Value)
{
    /// <summary>
    /// Maximum size in bytes of the tag and the length that precede the field's content. Each takes
    /// up to 5 bytes.
    /// </summary>
    public const int PrefixBytesMax = 10;

    private const uint LengthDelimited = 2;

    /// <summary>Returns the bytes of a message with this field appended.</summary>
    /// <param name="buffer">
    /// Buffer that contains the message, and has room for <see cref="PrefixBytesMax"/> more bytes.
    /// </param>
    /// <param name="length">Length of the message.</param>
    public ReadOnlySequence<byte> AppendTo(byte[] buffer, int length)
    {
        if (Value.IsEmpty)
        {
            return new ReadOnlySequence<byte>(buffer, 0, length);
        }

        length = WriteNumber(buffer, length, ((uint)Number << 3) | LengthDelimited);
        length = WriteNumber(buffer, length, (uint)Value.Length);
        var first = new Segment(buffer.AsMemory(0, length));
        var last = first;
        foreach (var part in Value)
        {
            last = last.Append(part);
        }

        return new ReadOnlySequence<byte>(first, 0, last, last.Memory.Length);
    }

    /// <summary>Writes a base-128 varint. Returns the position after the number.</summary>
    private static int WriteNumber(byte[] buffer, int at, uint number)
    {
        for (; number > 0x7F; number >>= 7)
        {
            buffer[at++] = (byte)(number | 0x80);
        }

        buffer[at++] = (byte)number;
        return at;
    }

    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        public Segment(ReadOnlyMemory<byte> memory) => Memory = memory;

        public Segment Append(ReadOnlyMemory<byte> memory)
        {
            var next = new Segment(memory) { RunningIndex = RunningIndex + Memory.Length };
            Next = next;
            return next;
        }
    }
}
