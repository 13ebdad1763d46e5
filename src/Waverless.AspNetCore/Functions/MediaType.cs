using System.Buffers;
using System.Text.Json;
using System.Text.Unicode;

namespace Waverless.AspNetCore.Functions;

/// <summary>Determines the media type of a response.</summary>
internal static class MediaType
{
    public const string Json = "application/json";

    /// <summary>Server-sent events.</summary>
    public const string Events = "text/event-stream";

    private const string Text = "text/plain; charset=utf-8";
    private const string Html = "text/html; charset=utf-8";
    private const string Binary = "application/octet-stream";
    private const int DepthMax = 64;

    // Control characters that text does not contain: all except tab, LF, FF, CR and escape.
    private static readonly SearchValues<byte> _binaryOnly = SearchValues.Create([
        .. Enumerable.Range(0, 32).Except([9, 10, 12, 13, 27]).Select(code => (byte)code),
    ]);

    /// <summary>
    /// Returns the media type that the function set, if it is valid in a header. If the function
    /// did not set one, returns the type that fits the content: an HTML page, a PNG, JPEG or GIF
    /// image, a PDF document, a JSON object or array, UTF-8 text, or bytes.
    /// </summary>
    public static string Of(string? named, ReadOnlySpan<byte> body)
    {
        if (named is not null)
        {
            return named.AsSpan().ContainsAnyExceptInRange(' ', '~') ? Binary : named;
        }

        return IsJson(body) ? Json
            : IsHtmlPage(body) ? Html
            : body.StartsWith(PngStart) ? "image/png"
            : body.StartsWith(JpegStart) ? "image/jpeg"
            : body.StartsWith("GIF87a"u8) || body.StartsWith("GIF89a"u8) ? "image/gif"
            : body.StartsWith("%PDF-"u8) ? "application/pdf"
            : Utf8.IsValid(body) && !body.ContainsAny(_binaryOnly) ? Text
            : Binary;
    }

    /// <summary>
    /// Returns whether the media type that the function set is JSON. If the function set no media
    /// type, returns whether the body is valid JSON.
    /// </summary>
    public static bool IsJson(string? named, ReadOnlySpan<byte> body) =>
        named is null
            ? IsJson(body)
            : named.StartsWith(Json, StringComparison.OrdinalIgnoreCase)
                || named.Contains("+json", StringComparison.OrdinalIgnoreCase);

    private static ReadOnlySpan<byte> PngStart =>
        [0x89, (byte)'P', (byte)'N', (byte)'G', (byte)'\r', (byte)'\n', 0x1A, (byte)'\n'];

    private static ReadOnlySpan<byte> JpegStart => [0xFF, 0xD8, 0xFF];

    /// <summary>
    /// Returns whether the body is a JSON object or array. The whole body is parsed, because plain
    /// text can also begin with a bracket.
    /// </summary>
    private static bool IsJson(ReadOnlySpan<byte> body)
    {
        if (body.TrimStart(" \t\r\n"u8) is not [(byte)'{' or (byte)'[', ..])
        {
            return false;
        }

        var reader = new Utf8JsonReader(body, new JsonReaderOptions { MaxDepth = DepthMax });
        try
        {
            while (reader.Read()) { }
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>
    /// Returns whether the body begins with an HTML doctype or an <c>html</c> tag.
    /// </summary>
    /// <remarks>
    /// Other tags do not count, because a function may echo untrusted text. A browser would run the
    /// scripts in that text if the response were labelled as HTML.
    /// </remarks>
    private static bool IsHtmlPage(ReadOnlySpan<byte> body)
    {
        var start = body.TrimStart(" \t\r\n"u8);
        return Begins(start, "<!doctype html"u8) || Begins(start, "<html"u8);
    }

    private static bool Begins(ReadOnlySpan<byte> text, ReadOnlySpan<byte> with) =>
        text.Length > with.Length
        && System.Text.Ascii.EqualsIgnoreCase(text[..with.Length], with)
        && text[with.Length] is (byte)'>' or (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n';
}
