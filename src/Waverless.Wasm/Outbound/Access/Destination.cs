using System.Net;
using System.Net.Sockets;
using Waverless.Apps;

namespace Waverless.Wasm.Outbound;

/// <summary>The origin of a URL in a canonical form. It has either a name or an address.</summary>
internal sealed record Destination(bool IsSecure, string? Name, IPAddress? Address, int Port)
{
    /// <summary>Returns null unless the URL is a valid http or https URL without a user name.</summary>
    internal static Destination? Of(Uri url)
    {
        try
        {
            return url is { Scheme: "http" or "https", UserInfo: "", Port: > 0 }
                ? Of(url.Scheme == "https", url.IdnHost, url.Port)
                : null;
        }
        catch (UriFormatException)
        {
            return null;
        }
    }

    /// <summary>Returns null if the host is invalid.</summary>
    internal static Destination? Of(bool isSecure, string host, int port)
    {
        var name = HostPattern.NormalizeName(host);
        return HostPattern.ParseAddress(name ?? host) is { } address
                ? new(isSecure, null, address, port)
            : name is null ? null
            : new(isSecure, name, null, port);
    }

    internal bool IsIn(IEnumerable<HostPattern> hosts) =>
        hosts.Any(host =>
            Address is null ? host.Matches(Name!, Port) : host.Matches(Address, Port)
        );

    /// <summary>Returns the entry of <c>http_out</c> that allows the destination.</summary>
    public override string ToString() =>
        (
            Address?.AddressFamily == AddressFamily.InterNetworkV6
                ? $"[{Address}]"
                : Name ?? $"{Address}"
        ) + (Port is 80 or 443 ? "" : $":{Port}");
}
