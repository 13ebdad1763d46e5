using System.Collections.Immutable;

namespace Waverless.Cluster.Files;

/// <summary>The content of a cluster file: the initial nodes of a cluster.</summary>
/// <param name="Nodes">The nodes, ordered by id. Contains at least one worker.</param>
internal sealed record ClusterFile(ImmutableArray<ClusterNode> Nodes)
{
    /// <summary>
    /// Address of the Loki server that receives the logs. Null if logs are not sent.
    /// </summary>
    public string? LokiAddress { get; init; }

    /// <summary>Errors that do not stop a node, because the rest of the cluster can work.</summary>
    public ImmutableArray<string> Warnings { get; init; } = [];

    public ClusterNode? Find(NodeId id) => Nodes.FirstOrDefault(node => node.Id == id);

    /// <summary>
    /// Describes the default HTTP addresses that other nodes use. They are no errors, because a host can
    /// have other URLs or no web server.
    /// </summary>
    public IEnumerable<string> FindHttpConflicts()
    {
        var users = Nodes
            .SelectMany(PortsOf, (node, port) => (Node: node, Port: port))
            .ToLookup(one => one.Port, one => one.Node);
        return from node in Nodes
            where node.HttpAddress is null
            from other in users[HostNames.EndpointOf(node.Address.Host, node.Address.Port + 1)]
            select $"node {node.Id} serves HTTP at {node.HttpUrl} by default, but node {other.Id} uses "
                + $"that port. Change a port, or set 'http' of node {node.Id}";
    }

    private static IEnumerable<(string Host, int Port)> PortsOf(ClusterNode node)
    {
        yield return HostNames.EndpointOf(node.Address.Host, node.Address.Port);
        if (node.HttpAddress is not null)
        {
            yield return HostNames.EndpointOf(new Uri(node.HttpAddress));
        }
    }
}
