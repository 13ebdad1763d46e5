using System.Collections.Immutable;
using Waverless.Messaging;

namespace Waverless.Cluster.Peers;

/// <summary>The addresses of the other nodes. Thread-safe. Lookups do not take a lock.</summary>
internal sealed class PeerDirectory
{
    private ImmutableDictionary<NodeId, NodeAddress> _addresses;

    public PeerDirectory(IEnumerable<NodeAddress> addresses) =>
        _addresses = addresses.ToImmutableDictionary(address => address.Id);

    public ImmutableDictionary<NodeId, NodeAddress> All => _addresses;

    public NodeAddress? Find(NodeId node) => _addresses.GetValueOrDefault(node);

    /// <summary>Sets the current address of a node.</summary>
    public void Set(NodeAddress address) =>
        ImmutableInterlocked.AddOrUpdate(ref _addresses, address.Id, address, (_, _) => address);

    /// <summary>Removes a node that has left the cluster.</summary>
    public void Remove(NodeId node) => ImmutableInterlocked.TryRemove(ref _addresses, node, out _);
}
