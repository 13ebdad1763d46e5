namespace Waverless.Telemetry.Loki;

/// <summary>
/// Parses the address of a Loki server in a cluster file, with or without a scheme.
/// </summary>
internal static class LokiAddress
{
    /// <summary>Returns the address as a URL.</summary>
    /// <exception cref="FormatException">The text is not a valid address.</exception>
    public static Uri Parse(string text)
    {
        var full = text.Contains("://", StringComparison.Ordinal) ? text : $"http://{text}";
        return
            Uri.TryCreate(full, UriKind.Absolute, out var address)
            && address.Scheme is "http" or "https"
            ? address
            : throw new FormatException(
                $"'{text}' is not a valid Loki address; expected 'host:port' or 'http://host:port'."
            );
    }
}
