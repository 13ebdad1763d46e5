using Waverless.Apps;

namespace Waverless.Invocations;

/// <summary>The URL of a request, divided at the function. Both paths are percent-encoded.</summary>
/// <param name="Scheme"><c>http</c> or <c>https</c>.</param>
/// <param name="BasePath">Path of the function, including the host's prefix.</param>
/// <param name="Path">Path below the function. Empty, or begins with a slash.</param>
internal sealed record HttpTarget(string Scheme, string BasePath, string Path)
{
    /// <summary>Divides the decoded path that the history has recorded.</summary>
    public static HttpTarget OfRecorded(FunctionAddress function, string path)
    {
        var end = EndOf($"/{function}/") ?? EndOf($"/{function.App}/") ?? path.Length;
        return new("http", Encode(path[..end]), Encode(path[end..]));

        int? EndOf(string segments) =>
            $"{path}/".IndexOf(segments, StringComparison.Ordinal) is >= 0 and var start
                ? start + segments.Length - 1
                : null;
    }

    /// <summary>Decodes a path. As in ASP.NET Core, <c>%2F</c> stays, because it is no separator.</summary>
    public static string Decode(string path) =>
        Uri.UnescapeDataString(
            path.Replace("%2F", "%252F", StringComparison.Ordinal)
                .Replace("%2f", "%252f", StringComparison.Ordinal)
        );

    /// <summary>Returns the text that must match when an idempotency key is used again.</summary>
    public string Identify(string? method, string query) => $"{method} {Path}?{query}";

    private static string Encode(string path) =>
        string.Concat(
                path.EnumerateRunes()
                    .Select(rune => rune.ToString())
                    .Select(text =>
                        "/!$&'()*+,;=:@".Contains(text, StringComparison.Ordinal)
                            ? text
                            : Uri.EscapeDataString(text)
                    )
            )
            .Replace("%252F", "%2F", StringComparison.OrdinalIgnoreCase);
}
