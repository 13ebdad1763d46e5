using System.Collections.Concurrent;
using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Cluster.Leases;

namespace Waverless.Cluster.Updates;

/// <summary>A registered node and the details that it has published.</summary>
/// <param name="Registration">The node's entry in the registry.</param>
/// <param name="Host">Null if the node has published no details.</param>
/// <param name="IsLive">Whether the node has renewed its registration recently.</param>
/// <param name="IsOwner">Whether the node owns shards.</param>
internal sealed record RosterNode(
    RegisteredNode Registration,
    HostApps? Host,
    bool IsLive,
    bool IsOwner
)
{
    public NodeId Id => Registration.Id;

    /// <summary>Whether the node serves data or can receive data.</summary>
    public bool IsMember => IsLive && (IsOwner || Registration.IsReady);

    /// <summary>Returns whether either of two nodes has reported that it cannot reach the other.</summary>
    public bool IsCutFrom(RosterNode other) =>
        Host?.Unreachable.Contains(other.Id) == true
        || other.Host?.Unreachable.Contains(Id) == true;

    /// <summary>Returns the node's version of an app. Null if it has not published one.</summary>
    public HostedApp? Find(string app) => Host?.Apps.GetValueOrDefault(app);

    /// <summary>
    /// Returns whether two nodes have different programs under the name of one app, and not versions of one
    /// program: their applications have different names, or their apps have no function in common.
    /// </summary>
    public bool IsOtherProgramThan(RosterNode other, string app) =>
        Find(app) is { } own
        && other.Find(app) is { } theirs
        && own.Version != theirs.Version
        && (
            (Host!.Program is { } name && other.Host!.Program is { } otherName && name != otherName)
            || !own.Timeouts.Keys.Any(theirs.Timeouts.ContainsKey)
        );
}

/// <summary>
/// The nodes of one registry view, with their apps and connections. All nodes derive the same results
/// from the same view. Thread-safe.
/// </summary>
internal sealed class Roster
{
    private readonly ConcurrentDictionary<FunctionAddress, Narrowed> _narrowed = new();

    /// <param name="self">Id of this node.</param>
    /// <param name="nodes">The registered nodes, including this one.</param>
    public Roster(NodeId self, IEnumerable<RosterNode> nodes)
    {
        Nodes = [.. nodes.OrderBy(node => node.Id.Value)];
        Self = Nodes.First(node => node.Id == self);
        Connected = FindConnected([.. Nodes.Where(node => node.IsMember)]);
        IsUniform = Nodes.All(node =>
            node.Host is { Unreachable.Count: 0 } host && host.Versions == Self.Host?.Versions
        );
    }

    public RosterNode Self { get; }

    /// <inheritdoc cref="RegistryView.Shards"/>
    public ImmutableArray<ShardOwner> Shards { get; init; } = [];

    /// <summary>Whether all nodes have the same apps and can reach each other.</summary>
    public bool IsUniform { get; }

    /// <summary>The registered nodes, ordered by id.</summary>
    public ImmutableArray<RosterNode> Nodes { get; }

    /// <summary>
    /// Members that can all reach each other. The remaining members must give their shards away.
    /// </summary>
    public ImmutableArray<RosterNode> Connected { get; }

    /// <summary>The nodes that may receive shards.</summary>
    public IEnumerable<RosterNode> Candidates => Connected.Where(node => node.Registration.IsReady);

    /// <summary>The other running nodes that this node can reach.</summary>
    public IEnumerable<RosterNode> Peers =>
        Nodes.Where(node => node.Id != Self.Id && node.IsLive && !node.IsCutFrom(Self));

    /// <summary>Returns the owner of a shard. 0 if there is none.</summary>
    public NodeId OwnerOf(int shard) => shard < Shards.Length ? Shards[shard].Node : default;

    /// <summary>Returns the shards that their running owners ask a node to follow.</summary>
    public IEnumerable<int> OffersTo(NodeId follower) =>
        from node in Nodes
        where node.IsLive
        from offer in node.Host?.Offers ?? []
        where offer.Value == follower && OwnerOf(offer.Key) == node.Id
        select offer.Key;

    /// <summary>Returns whether the owner of a shard waits for a node to load it.</summary>
    public bool IsLoading(int shard, NodeId next) =>
        Find(OwnerOf(shard))?.Host?.Offers.GetValueOrDefault(shard) == next
        && Find(next)?.Host?.Prepared.Contains(shard) == false;

    public RosterNode? Find(NodeId id)
    {
        foreach (var node in Nodes)
        {
            if (node.Id == id)
            {
                return node;
            }
        }

        return null;
    }

    /// <summary>Returns whether any node has received an app from a deployment to the cluster.</summary>
    public bool IsUploaded(string app) =>
        Nodes.Any(node => node.Host?.Uploaded.Contains(app) == true);

    /// <summary>
    /// Returns whether a node is known not to have a function that this node has. False if that is
    /// unknown.
    /// </summary>
    public bool Lacks(NodeId node, FunctionAddress function) =>
        !IsUniform
        && Find(node)?.Host is { } host
        && !host.Has(function)
        && !IsUploaded(function.App);

    /// <summary>
    /// Returns the id of the node that brought a version of an app into the cluster. Null if no
    /// registered node has the version.
    /// </summary>
    public uint? FirstNodeOf(string app, string version) =>
        Nodes
            .Select(node => node.Find(app))
            .Min(hosted => hosted?.Version == version ? hosted.FirstNode : (uint?)null);

    /// <summary>
    /// Returns the newest version of an app among some nodes. Null if none of them has the app.
    /// </summary>
    public string? NewestOf(string app, IEnumerable<RosterNode> nodes) =>
        nodes
            .Select(node => node.Find(app)?.Version)
            .OfType<string>()
            .Distinct()
            .OrderByDescending(version => FirstNodeOf(app, version))
            .ThenBy(version => version, StringComparer.Ordinal)
            .FirstOrDefault();

    /// <summary>
    /// Returns the workers to which this node may send an invocation: reachable nodes that have the
    /// function. A function without affinity stays in this node's version of its app.
    /// </summary>
    public ClusterSnapshot Narrow(ClusterSnapshot workers, DeployedFunction function)
    {
        if (IsUniform)
        {
            return workers;
        }

        if (
            !_narrowed.TryGetValue(function.Address, out var known)
            || !ReferenceEquals(known.From, workers)
        )
        {
            _narrowed[function.Address] = known = new(workers, Filter(workers, function));
        }

        return known.To;
    }

    /// <summary>Returns the items that match a condition, or all items if none matches.</summary>
    public static List<T> Prefer<T>(List<T> items, Predicate<T> condition) =>
        items.FindAll(condition) is { Count: > 0 } found ? found : items;

    private ClusterSnapshot Filter(ClusterSnapshot workers, DeployedFunction function)
    {
        var (address, version) = (function.Address, function.App.Version.Hash);
        var nodes = Prefer([.. workers.Nodes], node => Find(node.Id)?.IsCutFrom(Self) != true);
        nodes = Prefer(nodes, node => !Lacks(node.Id, address));
        if (function.Affinity.IsUnrestricted && !IsUploaded(address.App))
        {
            nodes = Prefer(nodes, node => Find(node.Id)?.Find(address.App)?.Version == version);
        }

        return workers with
        {
            Nodes = [.. nodes],
        };
    }

    private ImmutableArray<RosterNode> FindConnected(List<RosterNode> members)
    {
        var ranked = members
            .OrderBy(node => members.Count(node.IsCutFrom))
            .ThenBy(node => !node.IsOwner)
            // An isolated node must not exclude the others one by one, as their probes fail.
            .ThenBy(node => Nodes.Count(other => other.IsLive && node.IsCutFrom(other)))
            .ThenBy(node => node.Id.Value);
        var connected = new List<RosterNode>();
        foreach (var node in ranked)
        {
            if (!connected.Exists(node.IsCutFrom))
            {
                connected.Add(node);
            }
        }

        return [.. connected.OrderBy(node => node.Id.Value)];
    }

    private sealed record Narrowed(ClusterSnapshot From, ClusterSnapshot To);
}
