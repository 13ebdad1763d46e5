using Waverless.Cluster.Placement;
using Waverless.Cluster.Updates;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Scheduling;

namespace Waverless.Cluster.Leases;

/// <summary>
/// Determines which node should own each shard. All nodes compute the same result for the same list
/// of nodes. When a node is added or removed, only the shards of that node move, unless the node
/// brings a new version of an app.
/// </summary>
/// <remarks>
/// A shard goes to a node that has the apps of its partitions, and then to a node with their newest
/// versions. If no node has all apps of a shard, the order of the app names decides.
/// </remarks>
internal sealed class ShardPlan
{
    private readonly NodeId[] _owners = new NodeId[IClusterRegistry.ShardCount];
    private readonly SortedSet<string>?[] _apps = new SortedSet<string>?[
        IClusterRegistry.ShardCount
    ];

    /// <param name="roster">The registered nodes.</param>
    /// <param name="candidates">The nodes that may own shards, ordered by id. At least one.</param>
    public ShardPlan(Roster roster, List<RosterNode> candidates)
    {
        var newest = FindApps(roster, candidates);
        var current = candidates.FindAll(node => node.Host is not null);
        for (var shard = 0; shard < _owners.Length; shard++)
        {
            var role = shard == PartitionOwners.MetadataShard ? NodeRoles.Meta : NodeRoles.Worker;

            // A node of an earlier release ignores apps, and passes on every shard that it does not
            // get by this rule. It must therefore get exactly these shards.
            if (
                current.Count < candidates.Count
                && Pick(shard, WithRole(candidates, role)) is { Host: null } earlier
            )
            {
                _owners[shard] = earlier.Id;
                continue;
            }

            var nodes = current;
            IEnumerable<string> apps = _apps[shard] ?? [];
            foreach (var app in apps)
            {
                nodes = Roster.Prefer(nodes, node => node.Find(app) is not null);
            }

            nodes = WithRole(nodes, role);
            foreach (var app in apps)
            {
                nodes = Roster.Prefer(nodes, node => node.Find(app)?.Version == newest[app]);
            }

            _owners[shard] = Pick(shard, nodes).Id;
        }
    }

    /// <summary>Returns the node that should own a shard.</summary>
    public NodeId OwnerOf(int shard) => _owners[shard];

    /// <summary>Returns the hosts' own apps that have partitions in a shard, ordered by name.</summary>
    public IReadOnlyCollection<string> AppsOf(int shard) => _apps[shard] ?? [];

    /// <summary>Finds the shards of each app, and returns the newest version of each app.</summary>
    private Dictionary<string, string?> FindApps(Roster roster, List<RosterNode> candidates)
    {
        var newest = new Dictionary<string, string?>(StringComparer.Ordinal);
        var apps = candidates
            .SelectMany(node => node.Host?.Apps ?? [])
            .GroupBy(app => app.Key, app => app.Value.Partitions);
        foreach (var app in apps.Where(app => !roster.IsUploaded(app.Key)))
        {
            newest[app.Key] = roster.NewestOf(app.Key, candidates);
            for (var number = Math.Min(app.Max(), PartitionId.CountMax) - 1; number >= 0; number--)
            {
                var shard = Shards.Of(new PartitionId(app.Key, number));
                (_apps[shard] ??= new(StringComparer.Ordinal)).Add(app.Key);
            }
        }

        return newest;
    }

    private static List<RosterNode> WithRole(List<RosterNode> nodes, NodeRoles role) =>
        Roster.Prefer(nodes, node => node.Registration.Node.Roles.HasFlag(role));

    private static RosterNode Pick(int shard, List<RosterNode> nodes)
    {
        Straw[] straws =
        [
            .. nodes.Select(node => new Straw(node.Id.Value, node.Registration.Node.Weight)),
        ];
        return nodes[Straw2.Pick((ulong)shard, straws)];
    }
}
