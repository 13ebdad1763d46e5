using Waverless.Cluster;

namespace Waverless.Messaging;

/// <summary>The address on which a node listens for other nodes.</summary>
/// <param name="Id">The id of the node, which the handshake verifies.</param>
/// <param name="Host">The host name or IP address.</param>
/// <param name="Port">
/// The port, from 1 to 65535. The transport determines whether it is UDP or TCP.
/// </param>
internal sealed record NodeAddress(NodeId Id, string Host, int Port)
{
    /// <summary>
    /// Returns the address in the form <c>id@host:port</c>, which errors and logs use.
    /// </summary>
    public override string ToString() => $"{Id}@{Host}:{Port}";
}
