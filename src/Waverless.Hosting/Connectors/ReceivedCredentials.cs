using System.Security.Cryptography;
using System.Text;

namespace Waverless.Hosting.Connectors;

/// <summary>Keeps the credentials that arrive from a source out of the messages for sinks.</summary>
/// <remarks>
/// Work inherits all headers. One more header lists hashes of the received values, so that a sink still gets
/// the credentials that the application sets itself.
/// </remarks>
internal static class ReceivedCredentials
{
    private const string Marker = "waverless-received";

    private static readonly HashSet<string> Names = new(StringComparer.OrdinalIgnoreCase)
    {
        "Authorization",
        "Proxy-Authorization",
        "Cookie",
        "Set-Cookie",
        "X-Api-Key",
    };

    public static ConnectorMessage Mark(ConnectorMessage received)
    {
        if (!received.Headers.Keys.Any(Names.Contains))
        {
            return received;
        }

        // The marker is first, because a dead letter keeps only the headers that fit.
        var hashes = received
            .Headers.Where(one => Names.Contains(one.Key))
            .Select(one => HashOf(one.Value));
        return received with
        {
            Headers = received
                .Headers.Where(one => !IsMarker(one.Key))
                .Prepend(new(Marker, string.Join(' ', hashes)))
                .ToDictionary(),
        };
    }

    public static IReadOnlyDictionary<string, string> Remove(
        IReadOnlyDictionary<string, string> headers
    ) =>
        headers.GetValueOrDefault(Marker)?.Split(' ') is { } hashes
            ? headers
                .Where(one => !IsMarker(one.Key))
                .Where(one => !Names.Contains(one.Key) || !hashes.Contains(HashOf(one.Value)))
                .ToDictionary(StringComparer.OrdinalIgnoreCase)
            : headers;

    private static bool IsMarker(string name) =>
        name.Equals(Marker, StringComparison.OrdinalIgnoreCase);

    private static string HashOf(string? value) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(value ?? "")), 0, 8);
}
