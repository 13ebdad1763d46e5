namespace Waverless.Invocations;

/// <summary>Rules for the headers that functions set for their responses.</summary>
internal static class HeaderRules
{
    /// <summary>Headers that only the server sets.</summary>
    private static readonly string[] _framing =
    [
        "Connection",
        "Content-Length",
        "Content-Type",
        "Keep-Alive",
        "Transfer-Encoding",
        "Upgrade",
        BlobBody.Header,
        ResponseHead.SensitiveHeader,
    ];

    /// <summary>
    /// Returns whether only the server may set a header. This includes <c>Content-Type</c>, which the
    /// server sets from the invocation's result.
    /// </summary>
    public static bool IsFraming(string name) =>
        _framing.Contains(name, StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns whether a response with this status can have a body.</summary>
    public static bool AllowsBody(int status) => status is not (204 or 205 or 304);

    /// <summary>Returns whether a header describes only one connection.</summary>
    public static bool IsHopByHop(string name)
    {
        return Is("Connection")
            || Is("Keep-Alive")
            || Is("Proxy-Connection")
            || Is("TE")
            || Is("Transfer-Encoding")
            || Is("Upgrade");

        bool Is(string other) => name.Equals(other, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Returns whether a string is a valid header name.</summary>
    public static bool IsName(string name) =>
        name.Length > 0
        && name.All(one => char.IsAsciiLetterOrDigit(one) || "!#$%&'*+-.^_`|~".Contains(one));

    /// <summary>Returns whether a string is a valid header value.</summary>
    public static bool IsValue(string value) => !value.AsSpan().ContainsAnyExceptInRange(' ', '~');
}
