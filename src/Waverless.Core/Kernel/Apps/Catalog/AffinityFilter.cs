using System.Collections.Immutable;
using Waverless.Binary;
using Waverless.Cluster;
using Waverless.Scheduling;

namespace Waverless.Apps;

/// <summary>
/// Determines the nodes that a function may run on. The last result is cached until the view of the
/// cluster changes. Thread-safe without locks.
/// </summary>
internal sealed class AffinityFilter(FunctionAddress function, FunctionAffinity affinity)
{
    private const string WorkerTag = "worker";
    private const string MasterTag = "master";

    private CachedChoice? _last;

    /// <summary>Returns the nodes of the cluster that the function may run on.</summary>
    public AffinityChoice Apply(ClusterSnapshot cluster)
    {
        var last = Volatile.Read(ref _last);
        if (last is null || !ReferenceEquals(last.Cluster, cluster))
        {
            last = new CachedChoice(cluster, Filter(cluster));
            Volatile.Write(ref _last, last);
        }

        return last.Choice;
    }

    /// <summary>Whether the function may run on every worker.</summary>
    public bool IsUnrestricted =>
        affinity.Tags.IsEmpty && affinity.NodesMax is null && affinity.NodeIds.IsEmpty;

    private AffinityChoice Filter(ClusterSnapshot cluster)
    {
        if (
            IsUnrestricted
            && cluster.Nodes is [_, ..]
            && cluster.Nodes.All(node => !node.IsSuspected)
        )
        {
            return new AffinityChoice(cluster, null);
        }

        // Exclude suspected nodes only if other nodes remain. A suspected node may just be slow, and
        // it may be the only node that matches the affinity.
        var allowed = Match(cluster);
        var heard = allowed.RemoveAll(node => node.IsSuspected);
        allowed = heard.IsEmpty ? allowed : heard;
        return allowed.IsEmpty
            ? new AffinityChoice(null, Reason(cluster))
            : new AffinityChoice(new ClusterSnapshot(cluster.Epoch, allowed), null);
    }

    /// <summary>Returns all nodes that match the affinity, including the suspected ones.</summary>
    public ImmutableArray<NodeView> Match(ClusterSnapshot cluster)
    {
        // A role counts as a tag only if no worker declares a tag of that name.
        bool IsRole(string tag) =>
            affinity.Tags.Contains(tag) && !cluster.Nodes.Any(node => node.Tags.Contains(tag));
        var isWorkerRole = IsRole(WorkerTag);
        var isMasterRole = IsRole(MasterTag);
        ImmutableArray<string> TagsOf(NodeView node)
        {
            var tags = isWorkerRole ? node.Tags.Add(WorkerTag) : node.Tags;
            return isMasterRole && node.IsMaster ? tags.Add(MasterTag) : tags;
        }

        var allowed = cluster.Nodes.Where(node => Allows(node.Id, TagsOf(node))).ToImmutableArray();
        return affinity.NodesMax is { } most && most < allowed.Length
            ? SelectSubset(allowed, most)
            : allowed;
    }

    /// <summary>Returns whether a node has the required tags and one of the required ids.</summary>
    public bool Allows(NodeId node, ImmutableArray<string> tags) =>
        affinity.Tags.All(tag => tags.Contains(tag, StringComparer.Ordinal))
        && (affinity.NodeIds.IsEmpty || affinity.NodeIds.Contains((int)node.Value));

    /// <summary>
    /// Selects a stable subset of the nodes. If a selected node leaves, only that node is replaced.
    /// </summary>
    private ImmutableArray<NodeView> SelectSubset(ImmutableArray<NodeView> allowed, int most)
    {
        var key = FrozenHash.Of(function.App, function.Function);
        return
        [
            .. allowed
                .OrderBy(node => Straw2.Score(key, node.Id.Value, node.Weight))
                .ThenBy(node => node.Id.Value)
                .Take(most)
                .OrderBy(node => node.Id.Value),
        ];
    }

    private string Reason(ClusterSnapshot cluster)
    {
        var asked = new List<string>();
        if (!affinity.Tags.IsEmpty)
        {
            asked.Add($"a node with the tags {string.Join(", ", affinity.Tags)}");
        }

        if (!affinity.NodeIds.IsEmpty)
        {
            asked.Add($"one of the nodes {string.Join(", ", affinity.NodeIds)}");
        }

        if (asked.Count == 0)
        {
            asked.Add("a node");
        }

        return $"'{function}' needs {string.Join(" that is ", asked)}; "
            + $"none of the {cluster.Nodes.Length} available workers matches.";
    }

    private sealed record CachedChoice(ClusterSnapshot Cluster, AffinityChoice Choice);
}
