using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Waverless.AspNetCore.Direct;

/// <summary>
/// Builds the URL of a request to the app's server. The path and the query stay as the caller wrote
/// them, because escaped characters may have a meaning for the app.
/// </summary>
internal static class RequestTarget
{
    private static readonly UriCreationOptions _asWritten = new()
    {
        DangerousDisablePathAndQueryCanonicalization = true,
    };

    public static Uri Build(string server, HttpContext context)
    {
        var request = context.Request;
        var written = context.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "";
        var end = written.IndexOf('?', StringComparison.Ordinal);
        var path = end < 0 ? written : written[..end];
        var target = path + request.QueryString.Value;
        return IsValid(target) && MatchesPath(path, request.Path.Value ?? "")
            ? new Uri(server + target, _asWritten)
            : new Uri(server + request.Path.ToUriComponent() + request.QueryString.Value);
    }

    /// <summary>
    /// Returns whether the target contains only characters that are allowed in a request line.
    /// </summary>
    public static bool IsValid(string target) =>
        !target.AsSpan().ContainsAnyExceptInRange('!', '~')
        && !target.Contains('#', StringComparison.Ordinal);

    /// <summary>
    /// Returns whether the raw request path matches the routed path, ignoring percent-encoding. The
    /// paths differ if the URL was rewritten or dot segments were removed. The routed path may need
    /// decoding too, because servers do not decode <c>%2F</c>.
    /// </summary>
    private static bool MatchesPath(string written, string path)
    {
        if (written == path)
        {
            return true;
        }

        var meant = Uri.UnescapeDataString(written);
        return meant == path || meant == Uri.UnescapeDataString(path);
    }
}
