using System.Net;

namespace Waverless.Cluster.Files;

/// <summary>Rules for the host in a node's address.</summary>
internal static class HostNames
{
    /// <summary>Returns whether a host is a name or an IP address that identifies one machine.</summary>
    public static bool IsConnectable(string host)
    {
        if (ParseAddress(host) is { } ip)
        {
            var isMulticast =
                ip.GetAddressBytes() is [>= 224 and <= 239, _, _, _] || ip.IsIPv6Multicast;
            return !isMulticast
                && !ip.Equals(IPAddress.Any)
                && !ip.Equals(IPAddress.IPv6Any)
                && !ip.Equals(IPAddress.Broadcast);
        }

        // A text such as 10.0.0.256 has the syntax of a name, but no top-level domain is a number.
        var labels = host.TrimEnd('.').Split('.');
        return Uri.CheckHostName(host) == UriHostNameType.Dns && !labels[^1].All(char.IsAsciiDigit);
    }

    /// <summary>Returns the same value for all spellings of a host and port. Does not query DNS.</summary>
    public static (string Host, int Port) EndpointOf(string host, int port) =>
        (Normalize(host), port);

    /// <inheritdoc cref="EndpointOf(string, int)"/>
    public static (string Host, int Port) EndpointOf(Uri url) =>
        EndpointOf(url.DnsSafeHost, url.Port);

    private static string Normalize(string host)
    {
        var name = host.TrimEnd('.').ToUpperInvariant();
        var ip = name == "LOCALHOST" ? IPAddress.Loopback : ParseAddress(host);
        return ip?.ToString() ?? name;
    }

    private static IPAddress? ParseAddress(string host)
    {
        if (!IPAddress.TryParse(host, out var ip))
        {
            return null;
        }

        return ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip;
    }
}
