using System.Buffers;
using System.Buffers.Binary;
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

    public void WriteByte(byte value)
    {
        _buffer.GetSpan(1)[0] = value;
        _buffer.Advance(1);
    }

    public void WriteFixed(int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_buffer.GetSpan(sizeof(int)), value);
        _buffer.Advance(sizeof(int));
    }

    public void WriteFixed(long value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_buffer.GetSpan(sizeof(long)), value);
        _buffer.Advance(sizeof(long));
    }

    public void WriteNumber(ulong value) =>
        _buffer.Advance(Leb128.Write(_buffer.GetSpan(Leb128.BytesMax), value));

    public void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        WriteNumber((ulong)bytes.Length);
        _buffer.Write(bytes);
    }

    /// <summary>
    /// Writes a string, truncated to the maximum length. Null is written as an empty string.
    /// </summary>
    /// <param name="text">The string.</param>
    /// <param name="note">Stored after the string, without truncation. Null for none.</param>
    public void WriteText(string? text, string? note = null)
    {
        var kept = text.AsSpan();
        if (kept.Length > HistoryLimits.TextCharsMax)
        {
            // A surrogate pair must not be split.
            var half = char.IsHighSurrogate(kept[HistoryLimits.TextCharsMax - 1]);
            kept = kept[..(HistoryLimits.TextCharsMax - (half ? 1 : 0))];
        }

        var to = _buffer.GetSpan(AnnotatedText.Bytes(kept, note));
        _buffer.Advance(AnnotatedText.Write(to, kept, note));
    }

    public void WritePayload(in HistoryPayload payload)
    {
        WriteNumber((ulong)payload.Length);
        WriteText(payload.ContentType);
        WriteNumber((ulong)payload.Bytes.Length);
        foreach (var part in payload.Bytes)
        {
            _buffer.Write(part.Span);
        }
    }
}
