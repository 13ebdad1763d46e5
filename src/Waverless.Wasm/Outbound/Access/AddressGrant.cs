using System.Net;
using Waverless.Apps;

namespace Waverless.Wasm.Outbound;

/// <summary>Addresses that a request may connect to: all public ones, and those of some entries.</summary>
internal sealed class AddressGrant(HostPattern[] entries)
{
    internal static AddressGrant Public { get; } = new([]);

    internal static AddressGrant Any { get; } =
        new([HostPattern.Parse("0.0.0.0/0:*")!, HostPattern.Parse("[::]/0:*")!]);

    /// <summary>Requests share connections only if their grants have the same key.</summary>
    internal string Key { get; } =
        string.Join(
            ' ',
            entries.Select(static entry => $"{entry.Name}{entry.Network}:{entry.Port}")
        );

    internal bool Allows(IPAddress address, int port) =>
        PublicAddresses.Contains(address)
        || Array.Exists(entries, entry => entry.Reaches(HostPattern.Unmap(address), port));
}
