using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace Waverless.Splitting.Pairs;

/// <summary>Writes a string as it is. One that a line cannot carry is written as a mark and JSON.</summary>
/// <remarks>
/// Escaping with backslashes or quotes would change the lines of functions that return plain text.
/// </remarks>
internal sealed class TextField : PairField<string?>
{
    /// <summary>The control character "data link escape", which precedes JSON.</summary>
    public const byte Mark = 0x10;

    private const int ShortCharsMax = 24;

    private readonly SearchValues<char> _breaks;

    private TextField(string breaks) => _breaks = SearchValues.Create(breaks);

    public static TextField Key { get; } = new("\t\r\n");

    public static TextField Value { get; } = new("\r\n");

    /// <summary>Returns the bytes that stand for a key in a line.</summary>
    public static byte[] BytesOfKey(string? key)
    {
        using var text = new PooledList<byte>();
        Key.Write(key, text);
        return text.Span.ToArray();
    }

    /// <summary>Writes a JSON string. Unlike the serializer, keeps half of a surrogate pair.</summary>
    public static void WriteJson(string text, PooledList<byte> into)
    {
        var json = new StringBuilder("\"", text.Length + 2);
        foreach (var next in text)
        {
            if ("\"\\\t\r\n".IndexOf(next, StringComparison.Ordinal) is >= 0 and var index)
            {
                json.Append('\\').Append("\"\\trn"[index]);
            }
            else if (next < ' ' || char.IsSurrogate(next))
            {
                json.Append(CultureInfo.InvariantCulture, $"\\u{(int)next:X4}");
            }
            else
            {
                json.Append(next);
            }
        }

        Encoding.UTF8.GetBytes(json.Append('"').ToString(), into);
    }

    /// <summary>Reads the text between the quotes of a JSON string.</summary>
    public static string Unescape(ReadOnlySpan<byte> content) => Regex.Unescape(Decode(content));

    public override void Write(string? value, PooledList<byte> into)
    {
        if (value is null)
        {
            into.Add(Mark);
            into.AddRange("null"u8);
        }
        else if (!TryWriteShort(value, into) && !TryWritePlain(value, into))
        {
            into.Add(Mark);
            WriteJson(value, into);
        }
    }

    public override string? Read(ReadOnlySpan<byte> text) =>
        text switch
        {
            not [Mark, ..] => Decode(text),
            [_, (byte)'"', .. var content, (byte)'"'] => Unescape(content),
            _ when text[1..].SequenceEqual("null"u8) => null,
            _ => throw new FormatException("U+0010 must be followed by a JSON string."),
        };

    private static string Decode(ReadOnlySpan<byte> text) =>
        Utf8.IsValid(text)
            ? Encoding.UTF8.GetString(text)
            : throw new FormatException("The text is not UTF-8.");

    // For a word, one loop is faster than a search and a conversion.
    private static bool TryWriteShort(string value, PooledList<byte> into)
    {
        if (value.Length > ShortCharsMax)
        {
            return false;
        }

        var bytes = into.GetSpan(ShortCharsMax);
        for (var index = 0; index < value.Length; index++)
        {
            if (!char.IsBetween(value[index], ' ', '~'))
            {
                return false;
            }

            bytes[index] = (byte)value[index];
        }

        into.Advance(value.Length);
        return true;
    }

    private bool TryWritePlain(string value, PooledList<byte> into)
    {
        if (value.StartsWith((char)Mark) || value.AsSpan().ContainsAny(_breaks))
        {
            return false;
        }

        var bytes = into.GetSpan(Encoding.UTF8.GetMaxByteCount(value.Length));
        var status = Utf8.FromUtf16(
            value,
            bytes,
            out _,
            out var count,
            replaceInvalidSequences: false
        );
        into.Advance(status == OperationStatus.Done ? count : 0);
        return status == OperationStatus.Done;
    }
}
