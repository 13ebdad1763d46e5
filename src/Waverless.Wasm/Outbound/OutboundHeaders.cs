using System.Buffers;
using System.Globalization;

namespace Waverless.Wasm.Outbound;

/// <summary>Rules for the headers of outbound requests.</summary>
internal static class OutboundHeaders
{
    // The colon, the space and the line break.
    private const int OverheadBytes = 4;

    private static readonly SearchValues<char> TokenChars = SearchValues.Create(
        "!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
    );

    private static readonly HashSet<string> Reserved = new(StringComparer.OrdinalIgnoreCase)
    {
        "connection",
        "host",
        "http2-settings",
        "keep-alive",
        "proxy-authenticate",
        "proxy-authorization",
        "proxy-connection",
        "te",
        "transfer-encoding",
        "upgrade",
    };

    /// <summary>Returns whether a header belongs to the connection, which the node manages.</summary>
    internal static bool IsReserved(string name) => Reserved.Contains(name);

    internal static bool IsToken(string text) =>
        text.Length > 0 && !text.AsSpan().ContainsAnyExcept(TokenChars);

    internal static bool IsValue(string text) =>
        text.All(static c => c is '\t' or (>= ' ' and <= '\xff' and not '\x7f'));

    internal static bool Is(string name, string expected) =>
        name.Equals(expected, StringComparison.OrdinalIgnoreCase);

    /// <summary>Validates a function's headers. Returns a copy without Host and Content-Length.</summary>
    internal static List<KeyValuePair<string, string>> Read(
        IReadOnlyList<KeyValuePair<string, string>> headers,
        Uri url,
        out long? length
    )
    {
        if (
            headers.Sum(static header =>
                (long)header.Key.Length + header.Value.Length + OverheadBytes
            ) > OutboundLimits.HeaderBytesMax
        )
        {
            throw new OutboundException(
                OutboundError.HttpRequestHeaderSectionSize,
                $"The headers of the request have more than {OutboundLimits.HeaderBytesMax} bytes."
            );
        }

        length = null;
        var kept = new List<KeyValuePair<string, string>>(headers.Count);
        foreach (var (name, value) in headers)
        {
            if (!IsToken(name) || !IsValue(value))
            {
                throw Invalid(name, "has a character that HTTP does not allow");
            }

            if (Is(name, "content-length"))
            {
                length =
                    long.TryParse(
                        value.AsSpan().Trim(),
                        NumberStyles.None,
                        CultureInfo.InvariantCulture,
                        out var bytes
                    )
                    && (length ?? bytes) == bytes
                        ? bytes
                        : throw Invalid(name, "must be one number");
            }
            else if (!IsReserved(name))
            {
                kept.Add(new(name, value));
            }
            else if (!Is(name, "host") || !Is(value, url.Authority))
            {
                throw Invalid(name, "is set by the node. Remove the header");
            }
        }

        return kept;
    }

    private static OutboundException Invalid(string name, string reason) =>
        new(OutboundError.HttpRequestHeaderInvalid, $"The request header '{name}' {reason}.");
}
