using System.Buffers.Binary;
using System.Text;

namespace Waverless.Apps.Packaging;

/// <summary>
/// Decodes the names of zip entries. A name is encoded in UTF-8, stored in a Unicode extra field,
/// or encoded in the code page of the computer that created the zip. The zip does not contain the
/// number of that code page, so the decoder guesses it.
/// </summary>
internal static class EntryName
{
    private const int UnicodePathField = 0x7075;
    private const int FieldHeaderLength = 4;

    /// <summary>
    /// Length of the data before the name in the Unicode field: a version byte and the CRC of the
    /// entry's name.
    /// </summary>
    private const int UnicodePathPrefixLength = 5;

    private const int WesternPage = 437;
    private const int JapanesePage = 932;

    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    /// <summary>Decodes the name of an entry.</summary>
    /// <param name="name">Bytes of the name.</param>
    /// <param name="extra">Extra fields of the entry.</param>
    /// <param name="codePage">Code page that was guessed. Null if the name is Unicode.</param>
    public static string Decode(
        ReadOnlySpan<byte> name,
        ReadOnlySpan<byte> extra,
        out int? codePage
    )
    {
        codePage = null;
        if ((TryUtf8(name) ?? TryUnicodePath(name, extra)) is { } unicode)
        {
            return unicode;
        }

        if (TryJapanese(name) is { } japanese)
        {
            codePage = JapanesePage;
            return japanese;
        }

        codePage = WesternPage;
        return Page(WesternPage).GetString(name);
    }

    private static string? TryUtf8(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return StrictUtf8.GetString(bytes);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }

    private static string? TryUnicodePath(ReadOnlySpan<byte> name, ReadOnlySpan<byte> extra)
    {
        while (extra.Length >= FieldHeaderLength)
        {
            var id = BinaryPrimitives.ReadUInt16LittleEndian(extra);
            var length = BinaryPrimitives.ReadUInt16LittleEndian(extra[2..]);
            var field = extra[FieldHeaderLength..];
            if (length > field.Length)
            {
                return null;
            }

            if (id == UnicodePathField && length > UnicodePathPrefixLength)
            {
                // If the CRC differs, the entry was renamed after its Unicode path field was written.
                var crc = BinaryPrimitives.ReadUInt32LittleEndian(field[1..]);
                return crc == Crc32.Compute(name)
                    ? TryUtf8(field[UnicodePathPrefixLength..length])
                    : null;
            }

            extra = field[length..];
        }

        return null;
    }

    /// <summary>
    /// Decodes a name as Japanese. Returns null if the result does not look like Japanese text.
    /// Western names can also be valid in this code page, but then contain words that mix single
    /// kanji with Latin letters.
    /// </summary>
    private static string? TryJapanese(ReadOnlySpan<byte> name)
    {
        string text;
        try
        {
            text = Page(JapanesePage).GetString(name);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }

        var wide = text.Count(character => character > '\u3000');
        var kana = text.Count(character => character is > '\u3040' and < '\u3100');
        var isPure = text.Split('/', '\\')
            .Where(part => part.Any(character => character > '\u3000'))
            .All(part => !part[..EndOfStem(part)].Any(char.IsAsciiLetter));
        return kana > 1 || (wide > 1 && isPure) ? text : null;
    }

    private static int EndOfStem(string part) =>
        part.LastIndexOf('.') is > 0 and var dot ? dot : part.Length;

    private static Encoding Page(int number) =>
        CodePagesEncodingProvider.Instance.GetEncoding(
            number,
            EncoderFallback.ExceptionFallback,
            DecoderFallback.ExceptionFallback
        )!;
}
