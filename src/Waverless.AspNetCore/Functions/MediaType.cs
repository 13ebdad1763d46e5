using System.Buffers;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Waverless.Serialization;

namespace Waverless.AspNetCore.Functions;

/// <summary>Determines the media type of a response.</summary>
internal static class MediaType
{
    public const string Json = "application/json";

    /// <summary>Server-sent events.</summary>
    public const string Events = "text/event-stream";

    private const string Text = "text/plain; charset=utf-8";
    private const string Binary = "application/octet-stream";
    private const int DepthMax = 64;

    private static readonly string[] _passive =
    [
        "audio",
        "image",
        "video",
        "application/pdf",
        "text/plain",
        Json,
    ];

    // Control characters that text does not contain: all except tab, LF, FF, CR and escape.
    private static readonly SearchValues<byte> _binaryOnly = SearchValues.Create([
        .. Enumerable.Range(0, 32).Except([9, 10, 12, 13, 27]).Select(code => (byte)code),
    ]);

    /// <summary>
    /// Returns the media type that the function set, if it is valid in a header. If the function
    /// did not set one, returns the type that fits the content: a PNG, JPEG or GIF image, a PDF
    /// document, a JSON object or array, UTF-8 text, or bytes.
    /// </summary>
    /// <remarks>
    /// A detected type is never one that can run scripts, such as HTML or SVG, because a function
    /// may return text that a user has written.
    /// </remarks>
    public static string Of(string? named, ReadOnlySpan<byte> body)
    {
        if (named is not null)
        {
            return named.AsSpan().ContainsAnyExceptInRange(' ', '~') ? Binary : named;
        }

        return body switch
        {
            _ when JsonSyntax.IsObjectOrArray(body, DepthMax) => Json,
            _ when body.StartsWith(PngStart) => "image/png",
            _ when body.StartsWith(JpegStart) => "image/jpeg",
            _ when body.StartsWith("GIF87a"u8) || body.StartsWith("GIF89a"u8) => "image/gif",
            _ when body.StartsWith("%PDF-"u8) => "application/pdf",
            _ when Utf8.IsValid(body) && !body.ContainsAny(_binaryOnly) => Text,
            _ => Binary,
        };
    }

    /// <summary>
    /// Returns whether the media type that the function set is JSON. If the function set no media
    /// type, returns whether the body is valid JSON.
    /// </summary>
    public static bool IsJson(string? named, ReadOnlySpan<byte> body) =>
        named is null
            ? JsonSyntax.IsObjectOrArray(body, DepthMax)
            : named.StartsWith(Json, StringComparison.OrdinalIgnoreCase)
                || named.Contains("+json", StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns whether the client asks for server-sent events.</summary>
    public static bool AcceptsEvents(HttpRequest request) =>
        request.Headers.Accept.ToString().Contains(Events, StringComparison.OrdinalIgnoreCase);

    private static ReadOnlySpan<byte> PngStart =>
        [0x89, (byte)'P', (byte)'N', (byte)'G', (byte)'\r', (byte)'\n', 0x1A, (byte)'\n'];

    private static ReadOnlySpan<byte> JpegStart => [0xFF, 0xD8, 0xFF];

    /// <summary>
    /// Returns whether browsers show content of a media type without running scripts in it. False for
    /// unknown types.
    /// </summary>
    public static bool IsPassive(string named) =>
        MediaTypeHeaderValue.TryParse(named, out var type)
        && !type.Suffix.HasValue
        && (
            _passive.Contains(type.Type.Value, StringComparer.OrdinalIgnoreCase)
            || _passive.Contains(type.MediaType.Value, StringComparer.OrdinalIgnoreCase)
        );
}
