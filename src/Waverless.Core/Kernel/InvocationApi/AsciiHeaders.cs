using System.Net.Http.Headers;
using System.Text;
using System.Text.Unicode;

namespace Waverless.Invocations;

/// <summary>Converts URLs and file names in response headers to ASCII, which Kestrel requires.</summary>
internal static class AsciiHeaders
{
    /// <summary>Returns an equivalent value in ASCII, or the same value if HTTP defines none.</summary>
    /// <param name="name">Name of the header.</param>
    /// <param name="bytes">The value, with one character for each byte.</param>
    internal static string Encode(string name, string bytes) =>
        Ascii.IsValid(bytes)
            ? bytes
            : name.ToUpperInvariant() switch
            {
                "LOCATION" or "CONTENT-LOCATION" => Escape(Decode(bytes)),
                "CONTENT-DISPOSITION" => EncodeFileName(Decode(bytes)),
                _ => bytes,
            };

    // JavaScript writes headers in Latin-1, and most other languages in UTF-8.
    private static string Decode(string value) =>
        Encoding.Latin1.GetBytes(value) is var bytes && Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : value;

    private static string Escape(string text) =>
        string.Concat(
            text.EnumerateRunes()
                .Select(rune => rune.IsAscii ? $"{rune}" : Uri.EscapeDataString($"{rune}"))
        );

    private static string EncodeFileName(string text)
    {
        if (
            !ContentDispositionHeaderValue.TryParse(text, out var parsed)
            || parsed.FileName?.Trim('"') is not { } name
            || name.AsSpan().ContainsAny('"', '\\')
        )
        {
            return text;
        }

        parsed.FileNameStar ??= name;
        parsed.FileName = Escape(name);
        return parsed.ToString();
    }
}
