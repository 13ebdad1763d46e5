using System.Net;
using System.Net.Sockets;
using Waverless.Apps;

namespace Waverless.Wasm.Outbound;

/// <summary>The addresses of the public internet.</summary>
internal static class PublicAddresses
{
    private static readonly IPNetwork GlobalUnicast = IPNetwork.Parse("2000::/3");
    private static readonly IPNetwork Nat64 = IPNetwork.Parse("64:ff9b::/96");

    private static readonly IPNetwork[] Special = Array.ConvertAll<string, IPNetwork>(
        [
            "0.0.0.0/8", // this network
            "10.0.0.0/8",
            "100.64.0.0/10", // carrier-grade NAT
            "127.0.0.0/8",
            "168.63.129.16/32", // Azure's platform services
            "169.254.0.0/16", // link-local, with the metadata services of clouds
            "172.16.0.0/12",
            "192.0.0.0/24", // protocol assignments
            "192.0.2.0/24", // documentation
            "192.88.99.0/24", // 6to4 relays
            "192.168.0.0/16",
            "198.18.0.0/15", // benchmarks
            "198.51.100.0/24", // documentation
            "203.0.113.0/24", // documentation
            "224.0.0.0/3", // multicast, reserved and broadcast
            "2001::/23", // protocol assignments, with Teredo
            "2001:db8::/32", // documentation
            "2002::/16", // 6to4
            "3fff::/20", // documentation
        ],
        IPNetwork.Parse
    );

    internal static bool Contains(IPAddress address)
    {
        address = Nat64.Contains(address)
            ? new(address.GetAddressBytes().AsSpan(12))
            : HostPattern.Unmap(address);
        return (
                address.AddressFamily == AddressFamily.InterNetwork
                || GlobalUnicast.Contains(address)
            ) && !Array.Exists(Special, network => network.Contains(address));
    }
}
