using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Waverless.Binary;

namespace Waverless.History;

/// <summary>
/// Builds history records. The buffer is reused for the next record. Not thread-safe.
/// </summary>
internal sealed class HistoryWriter
{
    private readonly ArrayBufferWriter<byte> _buffer = new(1_024);

    public void Clear() => _buffer.ResetWrittenCount();

    public byte[] ToArray() => _buffer.WrittenSpan.ToArray();

    public void Byte(byte value)
    {
        _buffer.GetSpan(1)[0] = value;
        _buffer.Advance(1);
    }

    public void Fixed(int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_buffer.GetSpan(sizeof(int)), value);
        _buffer.Advance(sizeof(int));
    }

    public void Fixed(long value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_buffer.GetSpan(sizeof(long)), value);
        _buffer.Advance(sizeof(long));
    }

    public void Number(ulong value) =>
        _buffer.Advance(Leb128.Write(_buffer.GetSpan(Leb128.BytesMax), value));

    public void Bytes(ReadOnlySpan<byte> bytes)
    {
        Number((ulong)bytes.Length);
        _buffer.Write(bytes);
    }

    /// <summary>
    /// Writes a string, truncated to the maximum length. Null is written as an empty string.
    /// </summary>
    public void Text(string? text)
    {
        var kept = text.AsSpan();
        if (kept.Length > HistoryLimits.TextCharsMax)
        {
            // A surrogate pair must not be split.
            var half = char.IsHighSurrogate(kept[HistoryLimits.TextCharsMax - 1]);
            kept = kept[..(HistoryLimits.TextCharsMax - (half ? 1 : 0))];
        }

        var length = Encoding.UTF8.GetByteCount(kept);
        Number((ulong)length);
        _buffer.Advance(Encoding.UTF8.GetBytes(kept, _buffer.GetSpan(length)));
    }

    public void Payload(in HistoryPayload payload)
    {
        Number((ulong)payload.Length);
        Text(payload.ContentType);
        Number((ulong)payload.Bytes.Length);
        foreach (var part in payload.Bytes)
        {
            _buffer.Write(part.Span);
        }
    }
}
