using System.Text;

namespace Waverless.Binary;

/// <summary>Reads a list of fields, each with a LEB128 tag and a length-prefixed value.</summary>
/// <remarks>A reader rejects a list with an unknown odd tag, and skips an unknown even tag.</remarks>
internal ref struct FieldReader(ReadOnlySpan<byte> fields)
{
    private ReadOnlySpan<byte> _rest = fields;

    public ulong Tag { get; private set; }

    public ReadOnlySpan<byte> Value { get; private set; }

    public readonly string Text => Encoding.UTF8.GetString(Value);

    public readonly bool IsOptional => Tag % 2 == 0;

    /// <summary>Whether all fields were read. Stays false if a field is malformed.</summary>
    public readonly bool IsAtEnd => _rest.IsEmpty;

    public bool MoveNext()
    {
        var rest = _rest;
        if (!Leb128.TryRead(ref rest, out var tag) || !Leb128.TryReadBytes(ref rest, out var value))
        {
            return false;
        }

        Tag = tag;
        Value = value;
        _rest = rest;
        return true;
    }
}

/// <summary>
/// Writes fields for a <see cref="FieldReader"/>. Without a buffer, only counts their bytes.
/// </summary>
internal ref struct FieldWriter(Span<byte> to)
{
    private readonly Span<byte> _to = to;

    public int Length { get; private set; }

    /// <summary>Writes a text, unless it is null.</summary>
    public void Write(ulong tag, string? text)
    {
        if (
            text is not null
            && Begin(tag, Encoding.UTF8.GetByteCount(text)) is { IsEmpty: false } value
        )
        {
            Encoding.UTF8.GetBytes(text, value);
        }
    }

    public void Write(ulong tag, scoped ReadOnlySpan<byte> bytes) =>
        bytes.TryCopyTo(Begin(tag, bytes.Length));

    private Span<byte> Begin(ulong tag, int bytes)
    {
        var at = Length;
        Length += Leb128.Length(tag) + Leb128.Length((ulong)bytes) + bytes;
        if (_to.IsEmpty)
        {
            return default;
        }

        at += Leb128.Write(_to[at..], tag);
        at += Leb128.Write(_to[at..], (ulong)bytes);
        return _to.Slice(at, bytes);
    }
}
