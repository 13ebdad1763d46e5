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
}
