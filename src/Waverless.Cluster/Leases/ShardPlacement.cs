using Waverless.Apps;
using Waverless.Cluster.Balancing;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Placement;
using Waverless.Cluster.Updates;
using Waverless.Kv;

namespace Waverless.Cluster.Leases;

/// <summary>
/// Publishes this node's apps and connections, reads those of the other nodes, and decides which
/// nodes may own which shards. Only the lease renewal loop may call the methods that change state.
/// </summary>
internal sealed class ShardPlacement(LeaseParts parts, PeerProbes probes)
{
    private readonly Dictionary<NodeId, (ReadOnlyMemory<byte> Details, HostApps? Host)> _decoded =
    [];

    // For each app with declared timers, the last known owner of its first partition.
    private readonly Dictionary<string, ShardOwner> _timerOwners = new(StringComparer.Ordinal);
    private readonly ShardBalancer? _balancer = parts.Meter is { } meter ? new(parts, meter) : null;
    private HashSet<(string App, string Version)> _peerVersions = [];

    // The apps whose declared timers this node stores for another owner.
    private HashSet<string> _declaring = [];
    private volatile NodeAdmission _admission = NodeAdmission.Unknown;
    private byte[] _details = [];

    // Derived from a version of the catalog, because each heartbeat needs them.
    private ulong _catalogVersion;
    private DeployedApp[] _sorted = [];
    private DeployedApp[] _withTimers = [];
    private ShardPlan? _plan;
    private volatile Lazy<ShardPlan?>? _successors;

    public NodeAdmission Admission => _admission;

    public IsolatedHandover Handover { get; } = new(parts);

    /// <summary>Whether other nodes may give shards to this node.</summary>
    public bool IsReady => parts.IsReady && _admission.IsAdmitted;

    /// <summary>
    /// The plan by which this node gives shards away now. Null if the node must keep its shards.
    /// </summary>
    public ShardPlan? ReleasePlan
    {
        get
        {
            if (!parts.IsReady || parts.Apps.Roster is not { Self: var self } roster)
            {
                return null;
            }

            if (!roster.Connected.Contains(self) || self.Registration.IsLeaving)
            {
                return _plan;
            }

            // Wait until the registry shows this node as ready, and until it has reached the others.
            return
                self.Registration.IsReady
                && roster.Candidates.All(node => node.Id == self.Id || probes.IsReached(node.Id))
                ? _plan
                : null;
        }
    }

    /// <summary>Returns the details to store with this node's registration.</summary>
    public ReadOnlyMemory<byte> Describe(FollowDetails following)
    {
        ReadCatalog();
        var details = HostApps.Encode(
            _sorted,
            parts.Apps.IsUploaded,
            FirstNodeOf,
            probes.Unreachable,
            parts.Apps.Roster?.Self.Registration.Node,
            new HostDetails
            {
                WantsShards = Handover.WantsShards,
                Load = _balancer?.Report,
                Pins = _balancer?.Pins,
                Following = following,
                UpdatesGradually = true,
                Program = parts.Apps.Program,
            }
        );
        return _details = details.AsSpan().SequenceEqual(_details) ? _details : details;
    }

    /// <summary>Applies a new view of the registry.</summary>
    /// <param name="view">The view.</param>
    /// <param name="isLive">Returns whether a node has renewed its registration recently.</param>
    /// <param name="isLoading">Whether this node is loading shards.</param>
    /// <returns>Whether this node has a new <see cref="IsReady"/> or new details to publish.</returns>
    public bool Apply(RegistryView view, Func<NodeId, bool> isLive, bool isLoading)
    {
        var owners = view.Shards.Select(shard => shard.Node).ToHashSet();
        var before = parts.Apps.Roster;
        var roster = new Roster(
            parts.Owners.Self,
            view.Nodes.Select(node => new RosterNode(
                node,
                Decode(node),
                isLive(node.Id),
                owners.Contains(node.Id)
            ))
        )
        {
            Shards = view.Shards,
        };
        foreach (var gone in _decoded.Keys.Where(id => roster.Find(id) is null).ToList())
        {
            _decoded.Remove(gone);
        }

        if (
            before is null
            || !PlanInputs(before).SequenceEqual(PlanInputs(roster))
            // During an update, the plan depends on the current owners.
            || (!roster.IsUniform && !before.Shards.SequenceEqual(roster.Shards))
        )
        {
            _plan = PlanOf(roster, _ => true);
            _successors = new(() => PlanOf(roster, node => node.Id != roster.Self.Id));
        }

        var (earlier, wantedShards) = (_admission, Handover.WantsShards);
        _admission = Handover.Step(
            roster,
            NodeAdmission.Of(roster, probes, parts.Database.Section),
            isLoading
        );
        var isPending = roster.Self.Registration is { IsReady: false, IsLeaving: false };
        parts.Apps.Update(roster, _plan, isJoining: isPending && _admission.IsAdmitted);
        probes.Probe(roster);
        ReportChangedApps(view, roster);
        if (_admission.Alert is { } alert && alert.IsStandby != earlier.Alert?.IsStandby)
        {
            if (alert.IsStandby)
            {
                LeaseLog.StandingBy(parts.Logger, alert.Text);
            }
            else
            {
                LeaseLog.NotAdmitted(parts.Logger, alert.Text);
            }
        }

        return _balancer?.Step(roster, _plan) == true
            || earlier.IsAdmitted != _admission.IsAdmitted
            || wantedShards != Handover.WantsShards;
    }

    /// <summary>Returns the plan for a stop of this node. Null if no other node can take shards.</summary>
    public ShardPlan? PlanWithoutSelf() => _successors?.Value;

    /// <summary>
    /// Returns the plan for shards that have no running owner. Null if another node must assign them.
    /// </summary>
    public ShardPlan? TakeoverPlan()
    {
        var roster = parts.Apps.Roster!;

        // If no node is ready, for example because the whole cluster is starting, this node takes the
        // shards temporarily.
        var mayTake = _admission.IsAdmitted || !roster.Nodes.Any(node => node.IsMember);
        return _plan ?? (mayTake ? new ShardPlan(roster, [roster.Self]) : null);
    }

    private static ShardPlan? PlanOf(Roster roster, Func<RosterNode, bool> isIncluded) =>
        roster.Candidates.Where(isIncluded).ToList() is { Count: > 0 } nodes
            ? new ShardPlan(roster, nodes)
            : null;

    private static IEnumerable<(NodeId, HostApps?, bool)> PlanInputs(Roster roster) =>
        roster.Nodes.Select(node => (node.Id, node.Host, roster.Candidates.Contains(node)));

    private void ReadCatalog()
    {
        if (parts.Catalog.Current is var current && current.Version != _catalogVersion)
        {
            _catalogVersion = current.Version;
            _sorted =
            [
                .. current.Apps.Values.OrderBy(app => app.Manifest.Name, StringComparer.Ordinal),
            ];
            _withTimers = Array.FindAll(
                _sorted,
                app => app.Manifest.Functions.Any(function => function.Timer is not null)
            );
        }
    }

    private uint FirstNodeOf(DeployedApp app) =>
        parts.Apps.Roster?.FirstNodeOf(app.Manifest.Name, app.Version.Hash)
        ?? parts.Owners.Self.Value;

    private HostApps? Decode(RegisteredNode node)
    {
        if (
            !_decoded.TryGetValue(node.Id, out var known)
            || !known.Details.Span.SequenceEqual(node.Details.Span)
        )
        {
            _decoded[node.Id] = known = (node.Details, HostApps.Decode(node.Details));
        }

        return known.Host;
    }

    /// <summary>
    /// Reports the apps whose versions on other nodes have changed, and the apps whose timers have a
    /// new owner. An app without stored data has no partition whose arrival would report the app.
    /// </summary>
    private void ReportChangedApps(RegistryView view, Roster roster)
    {
        var versions = roster
            .Peers.SelectMany(node => node.Host?.Apps ?? [])
            .Select(app => (App: app.Key, app.Value.Version))
            .ToHashSet();
        _peerVersions.SymmetricExceptWith(versions);
        var changed = new SortedSet<string>(
            _peerVersions.Select(version => version.App),
            StringComparer.Ordinal
        );
        _peerVersions = versions;
        ReadCatalog();
        var declaring = _sorted
            .Select(app => app.Manifest.Name)
            .Where(parts.Apps.StoresDeclarationsOf)
            .ToHashSet();
        changed.UnionWith(declaring.Except(_declaring));
        _declaring = declaring;
        foreach (var name in _withTimers.Select(app => app.Manifest.Name))
        {
            var owner = view.Shards[PartitionOwners.ShardOf(new PartitionId(name, 0))];
            if (_timerOwners.GetValueOrDefault(name) != owner)
            {
                _timerOwners[name] = owner;
                changed.Add(name);
            }
        }

        foreach (var app in changed)
        {
            parts.AppChanged(app);
        }
    }
}
