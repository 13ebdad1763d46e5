using System.Text;
using Waverless.Kv;

namespace Waverless.Entities.Keys;

/// <summary>
/// Encodes text as valid UTF-8 whose bytes sort like
/// <see cref="string.CompareOrdinal(string, string)"/>, which compares UTF-16. Only the first
/// <see cref="BytesMax"/> bytes determine the order. The encoding of a longer string includes a hash,
/// so that different strings have different encodings.
/// </summary>
internal static class IndexText
{
    /// <summary>Maximum length of the encoded text without the hash, in bytes.</summary>
    public const int BytesMax = 100;

    /// <summary>Number of bytes that every truncated text keeps. A character has up to 7 bytes.</summary>
    public const int BytesKept = BytesMax - 6;

    // Each character from U+0000 to U+0022 is written as two bytes: Escape, and then the character's
    // code plus EscapedOffset.
    private const byte Escape = (byte)'"';
    private const int EscapedOffset = 0x30;
    private const byte TruncationMark = (byte)'~';

    // UTF-16 sorts U+E000 to U+FFFF after the supplementary characters, but UTF-8 sorts them
    // before. Prefixing them with the highest code point, U+10FFFF, restores the UTF-16 order.
    private const int FirstHigh = 0xE000;
    private const int LastHigh = 0xFFFF;
    private const int Largest = 0x10FFFF;

    /// <summary>Appends a text. Returns false if the text was truncated.</summary>
    public static bool Write(KeyBuffer into, string text)
    {
        var start = into.Length;
        foreach (var rune in text.EnumerateRunes())
        {
            var before = into.Length;
            Write(into, rune);
            if (into.Length - start > BytesMax && !into.KeepsLongText)
            {
                into.Truncate(before);
                into.Write(Escape);
                into.Write(TruncationMark);
                KeyPart.WriteHash(into, text);
                return false;
            }
        }

        return true;
    }

    private static void Write(KeyBuffer into, Rune rune)
    {
        if (rune.Value <= Escape)
        {
            into.Write(Escape);
            into.Write((byte)(rune.Value + EscapedOffset));
            return;
        }

        if (rune.IsAscii)
        {
            into.Write((byte)rune.Value);
            return;
        }

        if (rune.Value is Largest or (>= FirstHigh and <= LastHigh))
        {
            WriteUtf8(into, new Rune(Largest));
            if (rune.Value == Largest)
            {
                into.Write((byte)'#');
                return;
            }
        }

        WriteUtf8(into, rune);
    }

    private static void WriteUtf8(KeyBuffer into, Rune rune)
    {
        Span<byte> bytes = stackalloc byte[4];
        into.Write(bytes[..rune.EncodeToUtf8(bytes)]);
    }
}
