using Waverless.Apps;
using Waverless.Cluster.Leases;
using Waverless.Cluster.Placement;
using Waverless.Kv;

namespace Waverless.Cluster.Updates;

/// <summary>
/// Tracks which node has which apps and functions in a cluster that shares a database. The nodes
/// differ during a rolling update, and if several applications use one database. Thread-safe.
/// </summary>
internal sealed class ClusterApps(PartitionOwners owners, string program)
{
    private volatile Roster? _roster;
    private volatile ShardPlan? _plan;
    private volatile bool _isJoining;

    /// <inheritdoc cref="ClusterParts.Program"/>
    public string Program => program;

    /// <summary>The registered nodes. Null until the node has read the registry.</summary>
    public Roster? Roster => _roster;

    /// <summary>
    /// Returns whether the cluster deploys an app to all nodes. Otherwise, the app comes from the
    /// host's own code or folders.
    /// </summary>
    public Func<string, bool> IsUploaded { get; set; } = static _ => false;

    /// <param name="roster">The registered nodes.</param>
    /// <param name="plan">The intended owners. Null if no node may receive shards.</param>
    /// <param name="isJoining">Whether this node is about to become ready for shards.</param>
    public void Update(Roster roster, ShardPlan? plan, bool isJoining) =>
        (_plan, _isJoining, _roster) = (plan, isJoining, roster);

    /// <summary>Returns whether a node is known not to have a function that this node has.</summary>
    public bool Lacks(NodeId node, FunctionAddress function) =>
        _roster?.Lacks(node, function) == true && !IsUploaded(function.App);

    /// <summary>Returns whether a partition is about to move to a node with a given function.</summary>
    public bool IsMovingTo(FunctionAddress function, PartitionId partition) =>
        _isJoining
        || (
            _plan?.OwnerOf(PartitionOwners.ShardOf(partition)) is { } next
            && next != owners.OwnerOf(partition)
            && _roster is { } roster
            && roster.Find(next)?.Host?.Has(function) == true
            && !roster.IsLoading(PartitionOwners.ShardOf(partition), next)
        );

    /// <summary>
    /// Returns whether a partition of this node is not served, and may be moving to a node with other
    /// code. A call must then wait, so that it runs in the version of the next owner.
    /// </summary>
    public bool IsInHandover(PartitionId partition) =>
        _roster is { IsUniform: false } && owners.IsLocal(partition) && !owners.IsServed(partition);

    /// <summary>
    /// Returns whether this node must store the declared timers of an app, because the owner of the
    /// app's first partition does not have the app, or runs another program.
    /// </summary>
    public bool StoresDeclarationsOf(string app) =>
        _roster is { IsUniform: false, Self: var self } roster
        && self.Find(app) is { } own
        && roster.Find(owners.OwnerOf(new PartitionId(app, 0))) is { Host: not null } owner
        && (owner.Find(app) is null || owner.IsOtherProgramThan(self, app))
        && !roster.IsUploaded(app)
        && own.Version
            == roster.NewestOf(
                app,
                roster.Nodes.Where(node => node.IsLive && !node.IsOtherProgramThan(self, app))
            );

    /// <inheritdoc cref="Events.IRemoteFunctions.IsTimerOfOtherProgram"/>
    public bool IsTimerOfOtherProgram(FunctionAddress function)
    {
        var (app, name) = (function.App, function.Function);
        if (_roster is not { IsUniform: false, Self: var self } roster || roster.IsUploaded(app))
        {
            return false;
        }

        var others = roster
            .Nodes.Where(node => node.IsLive && node.IsOtherProgramThan(self, app))
            .Where(node => node.Find(app)!.Timers.Contains(name))
            .ToList();
        if (others is [] || !self.Find(app)!.Timers.Contains(name))
        {
            return others is not [];
        }

        // Several programs declare the timer. The owner decides, or else the newest of them.
        var owner = owners.OwnerOf(new PartitionId(app, 0));
        return owner != self.Id
            && (
                others.Exists(node => node.Id == owner)
                || roster.NewestOf(app, [self, .. others]) != self.Find(app)!.Version
            );
    }

    /// <inheritdoc cref="Events.IRemoteFunctions.RunsNewer"/>
    public bool RunsNewer(string app, string version, string own) =>
        _roster is { Self: var self } roster
        && roster.Nodes.Any(node =>
            node.IsLive && node.Find(app)?.Version == version && !node.IsOtherProgramThan(self, app)
        )
        && roster.FirstNodeOf(app, version) > (roster.FirstNodeOf(app, own) ?? self.Id.Value);

    /// <summary>
    /// Returns whether the owner of any partition of an app may run a different version of the app
    /// than this node. True until the node has read the registry.
    /// </summary>
    public bool IsOwnedByOtherVersion(string app)
    {
        if (_roster is not { } roster)
        {
            return true;
        }

        if (roster.Self.Find(app) is not { } own || roster.IsUploaded(app))
        {
            return false;
        }

        return OwnerOf(0)?.Host is null
            || Enumerable
                .Range(0, Math.Clamp(own.Partitions, 1, PartitionId.CountMax))
                .Any(n => OwnerOf(n)?.Find(app) is { } other && other.Version != own.Version);

        RosterNode? OwnerOf(int number) =>
            roster.Find(owners.OwnerOf(new PartitionId(app, number)));
    }

    /// <summary>
    /// Describes an app of this node whose partition must stay on a node without the app. Null if
    /// there is no such app.
    /// </summary>
    public string? FindSharedShard()
    {
        if (_roster is not { } roster || _plan is not { } plan)
        {
            return null;
        }

        for (var shard = 0; shard < IClusterRegistry.ShardCount; shard++)
        {
            var apps = plan.AppsOf(shard);
            if (
                apps.Count > 1
                && roster.Find(plan.OwnerOf(shard)) is { Host: not null } owner
                && apps.FirstOrDefault(app =>
                    owner.Find(app) is null && roster.Self.Find(app) is not null
                )
                    is { } displaced
            )
            {
                return $"A partition of app '{displaced}' is on node {owner.Id}, which does not have "
                    + $"the app. The apps {string.Join(", ", apps)} share a shard, and no host has all "
                    + $"of them. Functions of '{displaced}' run more slowly. Give each application "
                    + "its own schema.";
            }
        }

        return null;
    }

    /// <inheritdoc cref="Repartitioning.ILayoutPeers.OtherVersionsOf"/>
    public IEnumerable<int> OtherVersionsOf(string app, string version) =>
        _roster is not { } roster
            ? [0]
            : roster
                .Nodes.Where(node =>
                    node.IsLive
                    && node != roster.Self
                    && node.Find(app) is { } other
                    && other.Version != version
                )
                .Select(node => node.Find(app)?.Partitions ?? 0);
}
