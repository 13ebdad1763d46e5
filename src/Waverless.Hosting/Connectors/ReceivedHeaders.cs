using System.Security.Cryptography;
using System.Text;
using Waverless.Events;

namespace Waverless.Hosting.Connectors;

/// <summary>Separates the header values of a source from those that the application sets.</summary>
/// <remarks>Work inherits all headers, and hashes of the tracked ones, which functions cannot see.</remarks>
internal static class ReceivedHeaders
{
    private static readonly HashSet<string> Credentials = new(StringComparer.OrdinalIgnoreCase)
    {
        "Authorization",
        "Proxy-Authorization",
        "Cookie",
        "Set-Cookie",
        "X-Api-Key",
    };

    /// <summary>Adds the hashes of the credentials and of the tracked headers.</summary>
    public static Baggage Mark(Baggage own, IReadOnlyCollection<string> tracked) =>
        new Baggage(
            from header in own.Headers
            where
                Credentials.Contains(header.Key)
                || tracked.Contains(header.Key, Credentials.Comparer)
            select (BaggageTag.Received, HashOf(header))
        ).Over(own);

    /// <summary>Removes received credentials, and names the other received values for a sink.</summary>
    public static ConnectorMessage Resolve(ConnectorMessage message, Baggage baggage)
    {
        if (baggage[BaggageTag.Received] is null)
        {
            return message;
        }

        var values = baggage.Values.ToHashSet();
        var received = message
            .Headers.Where(one => values.Contains((BaggageTag.Received, HashOf(one))))
            .ToLookup(one => Credentials.Contains(one.Key));
        return message with
        {
            Headers = message.Headers.Except(received[true]).ToDictionary(Credentials.Comparer),
            TrackedHeaders = [.. received[false].Select(one => one.Key)],
        };
    }

    // A received credential is also recognized under the name of another credential.
    private static string HashOf(KeyValuePair<string, string> header)
    {
        var name = Credentials.Contains(header.Key) ? "" : header.Key.ToUpperInvariant();
        return Convert.ToHexString(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{name} {header.Value}")),
            0,
            8
        );
    }
}
