using System.Net.Http.Headers;
using System.Text;

namespace Waverless.Binary;

/// <summary>Finds the text encoding for a media type.</summary>
internal static class Charset
{
    private static readonly Encoding _utf8 = new UTF8Encoding(false, throwOnInvalidBytes: true);

    /// <summary>
    /// Returns the encoding for a media type. UTF-8 if the media type has no charset, and null if
    /// the charset is unknown. The encoding throws an exception for invalid bytes.
    /// </summary>
    /// <param name="mediaType">Media type of a payload. Null if it has none.</param>
    /// <param name="name">Name of the charset.</param>
    public static Encoding? Of(string? mediaType, out string name)
    {
        name = NameIn(mediaType) ?? "utf-8";
        if (name.Equals("utf-8", StringComparison.OrdinalIgnoreCase))
        {
            return _utf8;
        }

        try
        {
            return CodePagesEncodingProvider.Instance.GetEncoding(
                    name,
                    EncoderFallback.ExceptionFallback,
                    DecoderFallback.ExceptionFallback
                )
                ?? Encoding.GetEncoding(
                    name,
                    EncoderFallback.ExceptionFallback,
                    DecoderFallback.ExceptionFallback
                );
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    private static string? NameIn(string? mediaType) =>
        mediaType?.Contains("charset", StringComparison.OrdinalIgnoreCase) == true
        && MediaTypeHeaderValue.TryParse(mediaType, out var type)
        && type.CharSet?.Trim('"', ' ') is { Length: > 0 } name
            ? name
            : null;
}
