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
    ];

    /// <summary>
    /// Returns whether a header can be set only by the server. The server takes <c>Content-Type</c>
    /// from the invocation's result.
    /// </summary>
    public static bool IsFraming(string name) =>
        _framing.Contains(name, StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns whether a text can be the name of a header.</summary>
    public static bool IsName(string name) =>
        name.Length > 0
        && name.All(one => char.IsAsciiLetterOrDigit(one) || "!#$%&'*+-.^_`|~".Contains(one));

    /// <summary>Returns whether a text can be the value of a header.</summary>
    public static bool IsValue(string value) => !value.AsSpan().ContainsAnyExceptInRange(' ', '~');
}
