namespace Waverless.Cli.Nodes;

/// <summary>Parses addresses of nodes.</summary>
internal static class NodeAddress
{
    /// <summary>Parses <c>http://host:port</c> or <c>host:port</c>.</summary>
    /// <exception cref="ToolException">The text is not a valid address.</exception>
    public static Uri Parse(string text)
    {
        var whole = text.Contains("://", StringComparison.Ordinal) ? text : "http://" + text;
        return
            Uri.TryCreate(whole, UriKind.Absolute, out var url)
            && (url.Scheme == Uri.UriSchemeHttp || url.Scheme == Uri.UriSchemeHttps)
            && url.Query.Length == 0
            ? url
            : throw ToolException.Usage(
                $"'{text}' is not a valid address; expected a URL such as http://10.0.0.1:5000."
            );
    }
}
