using System.Text;

namespace Waverless.Kv;

/// <summary>A growing buffer for the bytes of a key.</summary>
internal sealed class KeyBuffer
{
    private byte[] _bytes = new byte[128];

    /// <summary>Whether indexed text is never truncated. Such a key is only compared in memory.</summary>
    public bool KeepsLongText { get; set; }

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, Length);

    public void Write(byte value)
    {
        Reserve(1)[0] = value;
        Length++;
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Reserve(bytes.Length));
        Length += bytes.Length;
    }

    public void Write(ReadOnlySpan<char> text) =>
        Length += Encoding.UTF8.GetBytes(text, Reserve(Encoding.UTF8.GetMaxByteCount(text.Length)));

    public void Write<T>(T value, ReadOnlySpan<char> format)
        where T : IUtf8SpanFormattable
    {
        // The longest value is an Int128 with 40 characters.
        _ = value.TryFormat(
            Reserve(64),
            out var written,
            format,
            System.Globalization.CultureInfo.InvariantCulture
        );
        Length += written;
    }

    /// <summary>Truncates the buffer to the given length.</summary>
    public void Truncate(int length) => Length = length;

    public KvKey ToKey() => new(_bytes.AsMemory(0, Length));

    private Span<byte> Reserve(int count)
    {
        if (_bytes.Length - Length < count)
        {
            Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, Length + count));
        }

        return _bytes.AsSpan(Length);
    }
}
