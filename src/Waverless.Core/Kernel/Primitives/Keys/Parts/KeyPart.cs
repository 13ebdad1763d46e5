using System.Globalization;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace Waverless.Kv;

/// <summary>Encodes a value as a part of an entity's key.</summary>
/// <remarks>
/// A string of only <c>A-Z a-z 0-9 -</c> stays unchanged, unless it is empty, is too long or starts
/// with <c>--</c>. All other strings are prefixed with <c>--</c> and escaped. Escaping replaces each
/// UTF-8 byte other than an ASCII letter or digit with <c>-</c> and two hexadecimal digits. A long
/// string is truncated, and its hash is appended.
/// </remarks>
internal static class KeyPart
{
    /// <summary>Maximum length of an encoded part in bytes.</summary>
    public const int BytesMax = 80;

    /// <summary>Length in hexadecimal digits of the hash that is appended to a truncated string.</summary>
    public const int HashDigits = 40;

    private const string Marker = "--";

    public static void Write<T>(KeyBuffer into, T value)
    {
        switch (value)
        {
            case string text:
                WriteText(into, text);
                break;
            case Guid id:
                into.Write(id, "D");
                break;
            case DateOnly date:
                into.Write(date, "yyyy-MM-dd");
                break;
            case int number:
                into.Write(number, default);
                break;
            case long number:
                into.Write(number, default);
                break;
            case null:
                throw new ArgumentNullException(
                    nameof(value),
                    "A part of an entity's key is null."
                );
            default:
                WriteText(into, Convert.ToString(value, CultureInfo.InvariantCulture) ?? "");
                break;
        }
    }

    /// <summary>
    /// Returns the string that a part encodes. Text that is not the encoding of a string stays unchanged.
    /// </summary>
    /// <returns>Null if the string was truncated.</returns>
    public static string? Read(ReadOnlySpan<byte> part)
    {
        var text = Encoding.UTF8.GetString(part);
        if (!text.StartsWith(Marker, StringComparison.Ordinal) || text.Length > BytesMax)
        {
            return text;
        }

        if (
            text.Length >= (2 * Marker.Length) + HashDigits
            && text.AsSpan(..^HashDigits).EndsWith(Marker, StringComparison.Ordinal)
            && text[^HashDigits..].All(char.IsAsciiHexDigitUpper)
        )
        {
            return null;
        }

        var decoded = Uri.UnescapeDataString(text[Marker.Length..].Replace('-', '%'));
        var encoded = new KeyBuffer();
        WriteText(encoded, decoded);
        return encoded.Written.SequenceEqual(part) ? decoded : text;
    }

    /// <summary>Returns whether a key can contain a truncated string.</summary>
    public static bool ContainsHash(ReadOnlySpan<byte> key)
    {
        while (
            key.IndexOf("--"u8) is >= 0 and var at && key.Length >= at + Marker.Length + HashDigits
        )
        {
            if (
                key.Slice(at + Marker.Length, HashDigits)
                    .IndexOfAnyExceptInRange((byte)'0', (byte)'F') < 0
            )
            {
                return true;
            }

            key = key[(at + 1)..];
        }

        return false;
    }

    /// <summary>
    /// Hashes a string and appends the first <see cref="HashDigits"/> digits to a buffer.
    /// </summary>
    public static void WriteHash(KeyBuffer into, string text)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(MemoryMarshal.AsBytes(text.AsSpan()), hash);
        into.Write(Convert.ToHexString(hash).AsSpan(0, HashDigits));
    }

    private static void WriteText(KeyBuffer into, string text)
    {
        var start = into.Length;
        if (IsPlain(text))
        {
            into.Write(text);
            return;
        }

        into.Write(Marker);
        var cut = into.Length;
        foreach (var rune in text.EnumerateRunes())
        {
            WriteRune(into, rune);
            if (into.Length - start > BytesMax)
            {
                into.Truncate(cut);
                into.Write(Marker);
                WriteHash(into, text);
                return;
            }

            if (into.Length - start <= BytesMax - Marker.Length - HashDigits)
            {
                cut = into.Length;
            }
        }
    }

    private static void WriteRune(KeyBuffer into, Rune rune)
    {
        if (rune.IsAscii && char.IsAsciiLetterOrDigit((char)rune.Value))
        {
            into.Write((byte)rune.Value);
            return;
        }

        Span<byte> bytes = stackalloc byte[4];
        foreach (var one in bytes[..rune.EncodeToUtf8(bytes)])
        {
            into.Write((byte)'-');
            into.Write(one, "X2");
        }
    }

    private static bool IsPlain(string text)
    {
        if (text.Length is 0 or > BytesMax || text.StartsWith(Marker, StringComparison.Ordinal))
        {
            return false;
        }

        foreach (var c in text)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c != '-')
            {
                return false;
            }
        }

        return true;
    }
}
