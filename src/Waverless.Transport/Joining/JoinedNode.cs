using System.Collections.Immutable;
using Waverless.Cluster;
using Waverless.Messaging;
using Wire = Waverless.Transport.Protocol.Protos;

namespace Waverless.Transport.Joining;

/// <summary>Describes a node of the cluster to a node that joins.</summary>
/// <param name="Address">Address of the node.</param>
/// <param name="Roles">Roles of the node.</param>
/// <param name="Weight">Capacity of the node relative to others.</param>
internal sealed record JoinedNode(NodeAddress Address, NodeRoles Roles, double Weight)
{
    /// <summary>
    /// Maximum number of nodes in the response to a join request. The joining node learns about the
    /// rest of the cluster from the listed nodes.
    /// </summary>
    public const int CountMax = 64;

    internal Wire.JoinPeer ToWire() =>
        new()
        {
            Node = Address.Id.Value,
            Host = Address.Host,
            Port = (uint)Address.Port,
            Roles = (uint)Roles,
            Weight = Weight,
        };

    internal static ImmutableArray<JoinedNode> FromWire(IEnumerable<Wire.JoinPeer> nodes) =>
        [
            .. nodes
                .Take(CountMax)
                .Where(node => node is { Node: > 0, Host.Length: > 0, Port: > 0 and < 65_536 })
                .Select(node => new JoinedNode(
                    new NodeAddress(new NodeId(node.Node), node.Host, (int)node.Port),
                    (NodeRoles)node.Roles,
                    node.Weight
                )),
        ];
}
