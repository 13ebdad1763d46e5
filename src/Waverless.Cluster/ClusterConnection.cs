using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Cluster.Calls;
using Waverless.Cluster.Cascades;
using Waverless.Cluster.Exchanges;
using Waverless.Cluster.Loads;
using Waverless.Cluster.Locking;
using Waverless.Cluster.Membership;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Placement;
using Waverless.Cluster.Routing;
using Waverless.Cluster.Updates;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Locks;
using Waverless.Nodes;
using Waverless.Scheduling;
using Waverless.Scheduling.Loads;
using Waverless.Scheduling.Warming;

namespace Waverless.Cluster;

/// <summary>
/// Connects a node to its cluster: finds the other nodes, and sends them calls, events and requests
/// for the partitions that they own.
/// </summary>
internal sealed class ClusterConnection : IClusterConnection
{
    private readonly AppCatalog _catalog;
    private readonly RemotePartitions _remote;
    private readonly NodeLossNotifier _nodeLoss = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly AppWarming _warming;
    private readonly ClusterLoads _loads;
    private readonly Lock _viewLock = new();
    private ClusterSnapshot? _view;
    private ulong _epoch;

    /// <param name="parts">The dependencies of the node, including its local engine.</param>
    /// <param name="cluster">The dependencies that only a cluster node has.</param>
    /// <param name="catalog">The apps that are deployed on the node.</param>
    /// <param name="bootId">Identifies this start of the node.</param>
    /// <param name="warming">Measures the node's functions and keeps instances warm.</param>
    /// <param name="spans">
    /// Creates trace spans for invocations that other nodes run for this one.
    /// </param>
    /// <param name="tasks">Runs background work.</param>
    public ClusterConnection(
        NodeParts parts,
        ClusterParts cluster,
        AppCatalog catalog,
        ulong bootId,
        AppWarming warming,
        InvocationSpans spans,
        BackgroundTasks tasks
    )
    {
        var time = parts.Time;
        Parts = cluster;
        Stopping = _stopping.Token;
        _catalog = catalog;
        MoveSeed = parts.Random.Next();
        var file = cluster.Nodes;
        PeerDirectory = new PeerDirectory(file.Select(node => node.Address));
        Owners = OwnersOf(cluster);
        Owners.Lease = cluster.Database?.Lease;
        Apps = cluster.Database is null ? null : new ClusterApps(Owners, cluster.Program);
        ShardMeter = cluster.Database is { BalancesLoad: true } ? new(parts.Time) : null;
        Peers = new PeerClient(cluster.Transport, PeerDirectory, cluster.Self)
        {
            Deadlines = cluster.Deadlines,
        };
        var takeoverMax = cluster.Database is null
            ? TimeSpan.Zero
            : cluster.Deadlines.TakeoverTimeout;
        var client = new OwnerClient(Peers, Owners, time) { TakeoverTimeout = takeoverMax };
        Cache = new ValueCache(parts.Settings.CachedBytesMax, time, parts.Meters);
        var remote = _remote = new RemotePartitions(client, Cache);
        var deadlocks = new ClusterDeadlocks(Peers, () => View, cluster.Self, bootId, Stopping);
        Locks = new RemoteLocks(client, bootId, deadlocks);
        Cascades = new CascadeUpdates(Peers, bootId, tasks.Start, time);
        var gate = new RoutingGate(Owners, time, cluster.Deadlines);
        Engine = new RoutedEngine(
            parts.Engine,
            Owners,
            remote,
            gate,
            new ClusterSecret(time, cluster.Database?.Restore ?? 0),
            VersionOf,
            catalog,
            cluster.Database is null ? null : new CommandIds(bootId)
        )
        {
            Transactions = cluster.Database is { Log: var log }
                ? new(remote, client, Apps!, log, bootId)
                : null,
        };
        Members = new SwimMembership(
            new SwimParts
            {
                Transport = cluster.Transport,
                Profile = ProfileOf(file.First(node => node.Id == cluster.Self)),
                Boot = Membership.BootId.Next(time.GetUtcNow(), parts.Random),
                Seeds = [.. file.Select(node => node.Address)],
                Time = time,
                Scheduler = parts.Scheduler,
                Random = new Random(parts.Random.Next()),
                Meters = parts.Meters,
                Loggers = parts.Loggers,
                Options = new() { Deadlines = cluster.Deadlines },
            }
        );
        _warming = warming;
        _loads = new ClusterLoads(Members, warming.Statistics);
        View = _loads.SnapshotOf(Members.Current, 0);
        _nodeLoss.ApplyView(Members.Current);
        Members.Changed += ApplyView;
        var calls = new RemoteCalls(Peers, time, bootId, cluster.RequestSettings);
        var isMaster = Members.Local.Profile.Roles.HasFlag(NodeRoles.Master);
        if (isMaster)
        {
            WorkerMetrics.Observe(parts.Meters, () => View);
        }

        Picker = new NodePicker(Owners, cluster.Scheduler, parts.Schedulers, () => View)
        {
            IsMaster = isMaster,
            OwnWaitMs = () => warming.Gauge.WaitMs,
            KnownWorkers = () =>
                Members.KnowsMembers ? _loads.SnapshotOf(Members.Current, 0) : null,
            Apps = Apps,
        };
        var values = new EventValues(parts.Engine, Owners);
        Placer = new EventPlacer(Picker, Peers, _nodeLoss, values, catalog, time, bootId);
        RemoteFunctions = Apps is null ? null : new RemoteFunctions(Apps, Placer);
        var exchanges = new RemoteExchanges(Peers, time);
        Router = new CallRouter(Picker, calls, exchanges, new RetryBudget(time), gate, time, spans)
        {
            TakeoverTimeout = takeoverMax,
        };
    }

    /// <summary>The dependencies that only a cluster node has.</summary>
    public ClusterParts Parts { get; }

    /// <summary>Seed for the random decisions when partitions move.</summary>
    public int MoveSeed { get; }

    public NodeId Self => Owners.Self;

    public PeerDirectory PeerDirectory { get; }

    /// <summary>Sends requests to the other nodes.</summary>
    public PeerClient Peers { get; }

    /// <summary>The members of the cluster.</summary>
    public SwimMembership Members { get; }

    public PartitionOwners Owners { get; }

    /// <summary>Engine that reads and writes the partitions of the whole cluster.</summary>
    public RoutedEngine Engine { get; }

    /// <summary>Values that this node has read from other nodes.</summary>
    public ValueCache Cache { get; }

    /// <summary>Picks the node for an invocation.</summary>
    public NodePicker Picker { get; }

    public CallRouter Router { get; }

    /// <summary>Runs events on other nodes, for partitions that this node owns.</summary>
    public EventPlacer Placer { get; }

    /// <summary>The apps of all nodes. Null unless the cluster shares a database.</summary>
    public ClusterApps? Apps { get; }

    /// <inheritdoc/>
    public ShardMeter? ShardMeter { get; }

    /// <inheritdoc/>
    public IRemoteFunctions? RemoteFunctions { get; }

    /// <summary>Acquires locks on keys that other nodes own.</summary>
    public IRemoteLocks Locks { get; }

    public ICascadeReporter Cascades { get; }

    /// <summary>Cancelled when the node leaves the cluster.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>The workers that accept invocations, according to this node's view.</summary>
    public ClusterSnapshot View
    {
        get => Volatile.Read(ref _view!);
        private set => Volatile.Write(ref _view, value);
    }

    /// <summary>
    /// Returns the available nodes. The node that stores the cluster's metadata is always included
    /// and comes first.
    /// </summary>
    public IEnumerable<ClusterNode> AvailableNodes() =>
        Members
            .Current.Members.Where(member => member.IsPresent || member.Id == Owners.Coordinator)
            .OrderByDescending(member => member.Id == Owners.Coordinator)
            .ThenByDescending(member => member.Profile.Roles.HasFlag(NodeRoles.Worker))
            .Select(member => new ClusterNode(member.Profile.Address, member.Profile.Roles)
            {
                Weight = member.Profile.Weight,
            });

    IStorageEngine IClusterConnection.Engine => Engine;

    IEventPlacer IClusterConnection.Placer => Placer;

    ICallRouter IClusterConnection.Router => Router;

    public bool IsLocal(PartitionId partition) => Owners.IsLocal(partition);

    public bool HasOpened(PartitionId partition) => IsServed(partition);

    public bool IsDown(PartitionId partition) =>
        !HasFailover && Members.Current.Find(Owners.OwnerOf(partition)) is { IsPresent: false };

    public ValueTask<bool> WaitForDeliveryAsync(PartitionId source, ulong revision) =>
        _remote.WaitForDeliveryAsync(source, revision);

    public bool IsServed(PartitionId partition) => Owners.IsServed(partition);

    /// <inheritdoc/>
    public bool HasFailover => Apps is not null;

    /// <inheritdoc/>
    public IEnumerable<int> OtherVersionsOf(DeployedApp app) =>
        Apps?.OtherVersionsOf(app.Manifest.Name, app.Version.Hash) ?? [];

    /// <inheritdoc/>
    public IClusterMember Join(NodeServices services) => new ClusterMember(this, services);

    /// <inheritdoc/>
    public Task<(NodeId Node, BacklogSize? Size)[]> MeasureOtherBacklogsAsync(
        string app,
        TimeSpan timeout
    ) =>
        Task.WhenAll(
            Members
                .Current.Members.Where(one => one.IsPresent && one.Id != Self)
                .Select(async one =>
                    (one.Id, await BacklogSizes.MeasureAsync(Peers, one.Id, app, timeout, Stopping))
                )
        );

    /// <summary>Starts to report the load of this node to the other nodes.</summary>
    public void StartReports()
    {
        _warming.Monitor.Report = Report;
        _warming.Monitor.Wake();
    }

    /// <summary>Announces that the node leaves, and stops listening for other nodes.</summary>
    public async ValueTask StopAsync()
    {
        _stopping.Cancel();
        await Members.LeaveAsync(CancellationToken.None);
        await Members.DisposeAsync();
        await Parts.Transport.DisposeAsync();
    }

    public void Dispose() => _stopping.Dispose();

    /// <summary>
    /// Returns the version of an app that is deployed on this node. Null if there is none.
    /// </summary>
    public DeployedApp? FindDeployed(string app) => _catalog.Current.Apps.GetValueOrDefault(app);

    /// <summary>
    /// Returns the version of an app that the sender and the receiver of a commit must both run. Empty
    /// if the app is not deployed on this node. Null if any version is accepted, because hosts that
    /// share a database replace their own apps one at a time.
    /// </summary>
    public string? VersionOf(string app) =>
        Apps?.IsUploaded(app) == false
            ? null
            : FindDeployed(app)?.Version.Package.ContractHash ?? "";

    private static PartitionOwners OwnersOf(ClusterParts cluster)
    {
        if (cluster.Database is not null)
        {
            // The owners of the partitions are read from the registry in the database.
            return new(cluster.Self, default, InitialMap.Unknown(default));
        }

        if (!cluster.HasJoined)
        {
            var all = cluster.Nodes;
            return new(cluster.Self, CoordinatorOf(all), InitialMap.Of(all));
        }

        // This node has joined an existing cluster. It cannot find the owners of partitions until the
        // coordinator sends the placement map.
        var keeper = CoordinatorOf(cluster.Nodes.RemoveAll(node => node.Id == cluster.Self));
        return new(cluster.Self, keeper, InitialMap.Unknown(keeper));
    }

    /// <summary>
    /// Returns the first node with the metadata role. All nodes agree because they have the same
    /// cluster file.
    /// </summary>
    private static NodeId CoordinatorOf(ImmutableArray<ClusterNode> nodes) =>
        nodes
            .OrderByDescending(node => node.Roles.HasFlag(NodeRoles.Meta))
            .ThenBy(node => node.Id.Value)
            .First()
            .Id;

    private static MemberProfile ProfileOf(ClusterNode node) =>
        new(node.Address, node.Roles)
        {
            Weight = node.Weight,
            Tags = node.Tags,
            HttpAddress = node.PublicUrl,
        };

    private void ApplyView(MembershipView view)
    {
        foreach (var member in view.Members)
        {
            PeerDirectory.Set(member.Profile.Address);
        }

        UpdateSnapshot(view);
        _nodeLoss.ApplyView(view);
    }

    /// <summary>
    /// Reports this node's load to the cluster, and updates the local view of the cluster with the
    /// load that the other nodes have reported.
    /// </summary>
    private void Report(NodeLoad load)
    {
        Cache.RemoveIdle();
        var self = Members.Local;
        var isLeaving = self.Profile.IsLeaving || self.State != MemberState.Alive;
        var members = Members.Current;
        _loads.Publish(load with { IsDraining = isLeaving }, members.Members.Length);
        UpdateSnapshot(members);
        var view = View;
        if (view.IndexOf(Self) is >= 0 and var own)
        {
            _warming.Statistics.Speed = 1 / new ClusterLayout(view).RunFactor(own);
        }
    }

    private void UpdateSnapshot(MembershipView view)
    {
        lock (_viewLock)
        {
            _loads.ReadReports(view);
            View = _loads.SnapshotOf(view, ++_epoch);
        }
    }
}
