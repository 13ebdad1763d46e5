using Waverless.Cluster.Calls;
using Waverless.Cluster.Cascades;
using Waverless.Cluster.Deployment;
using Waverless.Cluster.Exchanges;
using Waverless.Cluster.Leases;
using Waverless.Cluster.Letters;
using Waverless.Cluster.Limits;
using Waverless.Cluster.Loads;
using Waverless.Cluster.Locking;
using Waverless.Cluster.Membership;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Moves;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Placement;
using Waverless.Cluster.Routing;
using Waverless.Cluster.Splitting;
using Waverless.Cluster.Spreading;
using Waverless.Cluster.Updates;
using Waverless.Cluster.Views;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Nodes;
using NodeRecord = Waverless.Cluster.Messages.Wire.NodeRecord;
using Refusal = Waverless.Cluster.Messages.Wire.Refusal;
using ViewRequest = Waverless.Cluster.Messages.Wire.ViewRequest;

namespace Waverless.Cluster;

/// <summary>
/// Represents this node in its cluster. Serves the requests of other nodes, moves partitions, and
/// applies the cluster's deployments to this node.
/// </summary>
internal sealed class ClusterMember : IClusterMember
{
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Time for which a starting PostgreSQL node compiles uploaded apps before it takes partitions.
    /// Afterwards, calls of the remaining apps can get 503.
    /// </summary>
    private static readonly TimeSpan LoadTimeout = TimeSpan.FromMinutes(10);

    private readonly ClusterConnection _connection;
    private readonly NodeServices _services;
    private readonly TimeProvider _time;
    private readonly PeerRequests _requests = new();
    private readonly MetadataRestartSignal _restartSignal = new();
    private readonly ClusterRules _rules;
    private readonly MetadataFollower[] _followers = [];
    private readonly NodeFormats? _formats;
    private PartitionRequests? _partitions;

    /// <param name="connection">Connects the node to the other nodes.</param>
    /// <param name="services">The services of the node.</param>
    public ClusterMember(ClusterConnection connection, NodeServices services)
    {
        (_connection, _services, _time) = (connection, services, services.Parts.Time);

        // Access to the metadata does not wait until the node is ready, because the node needs the
        // metadata to become ready.
        Metadata = new AppKvStore(
            PartitionId.MetadataApp,
            services.Commits,
            services.Locks,
            services.Blobs,
            NodeReadiness.Always
        );
        DeadLetters = new ClusterDeadLetters(services.DeadLetters, connection);
        Serve();
        _rules = new ClusterRules(connection, services);
        _rules.Serve(_requests);
        Erasures = new(
            Metadata,
            services.Execution.Listeners.History,
            Self,
            services.Tasks,
            connection.Stopping
        );
        Leases = CreateLeases();
        Leases?.Serve(_requests);
        Moves = CreateMoves();
        Moves?.Serve(_requests);
        if (connection.Parts.CreateDepot?.Invoke(services) is { } depot)
        {
            _formats = new(
                Metadata,
                connection.Members,
                services.Tasks,
                services.Parts.Loggers.CreateLogger("Waverless.Cluster"),
                connection.Stopping
            );
            _followers = [_formats, Erasures];
            Triggers = new ClusterTriggerSwitch(
                Metadata,
                services.Triggers,
                services.Readiness,
                Self,
                _restartSignal,
                _time
            )
            {
                Restore = connection.Parts.Database?.Restore ?? 0,
                MetadataChanged = key =>
                {
                    _rules.OnChanged(key);
                    Array.ForEach(_followers, follower => follower.OnChanged(key));
                },
            };
            Catalog = CreateCatalog(depot);
            connection.Apps?.IsUploaded = Catalog.HasActive;
            Deployer = new ClusterDeployer(Catalog, PresentNodes, _time);
        }

        Members.Changed += YieldIfReplaced;
    }

    public NodeId Self => _connection.Self;

    /// <summary>Sends requests to the other nodes.</summary>
    public PeerClient Peers => _connection.Peers;

    /// <summary>Handlers for the requests of other nodes.</summary>
    public PeerRequests Requests => _requests;

    /// <summary>The members of the cluster.</summary>
    public SwimMembership Members => _connection.Members;

    public PartitionOwners Owners => _connection.Owners;

    public CallRouter Router => _connection.Router;

    /// <inheritdoc cref="ClusterConnection.View"/>
    public ClusterSnapshot View => _connection.View;

    /// <summary>Store for the cluster's metadata.</summary>
    public IKvStore Metadata { get; }

    public MissedErasures Erasures { get; }

    /// <inheritdoc cref="NodeFormats.HasEarlierRelease"/>
    public bool HasEarlierRelease => _formats?.HasEarlierRelease == true;

    /// <summary>The dead letters of all nodes.</summary>
    public ClusterDeadLetters DeadLetters { get; }

    IDeadLetters IClusterMember.DeadLetters => DeadLetters;

    /// <summary>
    /// The apps that are deployed on the cluster. Null if this node takes no part in deployments.
    /// </summary>
    public ClusterCatalog? Catalog { get; }

    /// <summary>Deploys apps to all nodes. Null if this node takes no part in deployments.</summary>
    public ClusterDeployer? Deployer { get; }

    /// <summary>
    /// Pauses the triggers of all nodes. Null if this node takes no part in deployments.
    /// </summary>
    public ClusterTriggerSwitch? Triggers { get; }

    /// <summary>
    /// Manages the shards that this node owns through leases in the shared database. Null if each
    /// node stores its partitions on its own disk.
    /// </summary>
    public ShardLeases? Leases { get; }

    /// <summary>Moves partitions between nodes. Null if partitions have fixed owners.</summary>
    public ClusterMoves? Moves { get; }

    /// <summary>
    /// The reason why the node does not serve all of its data. Null if it serves all data.
    /// </summary>
    public DataAlert? DataAlert => DataAlerts.Of(this);

    /// <inheritdoc cref="ClusterConnection.Apps"/>
    public ClusterApps? Apps => _connection.Apps;

    /// <summary>Returns a reason for each function whose events no node may run.</summary>
    public IEnumerable<string> FindUnmatchedAffinities(Waverless.Apps.CatalogSnapshot catalog) =>
        catalog
            .Apps.Values.SelectMany(app => app.Functions.Values)
            .Where(function => !function.Affinity.IsUnrestricted && function.Manifest.HasEvents)
            .Select(function => _connection.Picker.Allowed(function).Reason)
            .OfType<string>()
            .Distinct()
            .Order(StringComparer.Ordinal);

    /// <inheritdoc cref="ClusterConnection.AvailableNodes"/>
    public IEnumerable<ClusterNode> AvailableNodes() => _connection.AvailableNodes();

    /// <inheritdoc/>
    public bool MayArrive(string app) => Catalog?.MayBePending(app) == true;

    /// <summary>Returns whether an uploaded app arrives when this node replaces an unreachable one.</summary>
    public bool Inherits(string app) => Leases?.Handover.IsUploaded(app) == true && MayArrive(app);

    /// <summary>Waits for an app that this node <see cref="Inherits"/>. False after a timeout.</summary>
    public async Task<bool> WaitForAppAsync(string app, CancellationToken ct)
    {
        _services.Invoker.Use.Mark();
        var poll = new Poll(_time, OwnerRequestLimits.TakeoverRetryDelay)
        {
            Timeout = Peers.Deadlines.TakeoverTimeout,
        };
        return await poll.RepeatAsync<bool>(
            () => new(!Inherits(app) || _connection.FindDeployed(app) is not null),
            isDone => isDone || ct.IsCancellationRequested,
            CancellationToken.None
        );
    }

    /// <summary>
    /// Starts to listen for other nodes, and catches up with the cluster's state.
    /// </summary>
    /// <exception cref="IOException">The node cannot listen on its address.</exception>
    public async Task StartAsync(CancellationToken ct)
    {
        Moves?.LoadStoredMap();
        await _rules.LoadCopyAsync(ct);
        await _connection.Parts.Transport.ListenAsync(_requests, ct);
        Members.Start();
        await (Leases?.StartAsync() ?? Moves?.StartAsync() ?? Task.CompletedTask);
        _connection.StartReports();
        if (Catalog is null)
        {
            _rules.OnChanged(null);
            _rules.SkipCatchUp();
            return;
        }

        await Triggers!.PauseIfRestoredAsync(ct);
        _services.Tasks.Start(() => Triggers!.RunAsync(_connection.Stopping));
        _services.Tasks.Start(() => Catalog.RunAsync(_connection.Stopping));
        // If catching up with the cluster takes too long, the node starts with its local state. The
        // node applies the cluster's deployments as soon as the metadata can be reached.
        await using var timer = StartCatchUpTimer();
        await Triggers!.CaughtUp;
        await Catalog.CaughtUp;
        await _rules.CaughtUp;
        foreach (var follower in _followers)
        {
            await follower.CaughtUp;
        }

        await _formats!.AwaitUpdatesAsync(ct);
    }

    /// <inheritdoc/>
    public async ValueTask StopAsync()
    {
        await (Leases?.StopAsync() ?? Task.CompletedTask);
        _services.Parts.Closing.BeginClosing();
        await _connection.StopAsync();
        _partitions?.CloseSnapshots();
    }

    public void Dispose() => _restartSignal.Dispose();

    /// <summary>
    /// Stops serving data and running events if another process with this node's id was started
    /// later, because that process owns the same partitions.
    /// </summary>
    private void YieldIfReplaced(MembershipView view)
    {
        if (!Members.IsReplaced)
        {
            return;
        }

        if (Leases is { } leases)
        {
            leases.Evict(DataAlert.IdTaken(Self));
        }
        else
        {
            StopServing(DataAlert.Replaced(Self));
        }
    }

    private void StopServing(DataAlert reason)
    {
        Owners.SuspendAll(reason.Text);
        _services.Handover.End();
        foreach (var partition in _connection.Engine.Inner.Partitions)
        {
            _services.Deadlines.Drop(partition);
            _services.Handover.Drop(partition);
        }
    }

    private ITimer StartCatchUpTimer()
    {
        var began = _time.GetTimestamp();
        var checkedAt = began;
        return _time.CreateTimer(
            _ =>
            {
                // With a database, the other nodes serve the shards until this node has compiled their apps.
                var isLoading = Leases is not null && _services.Deployer.WasLoadingAfter(checkedAt);
                checkedAt = _time.GetTimestamp();
                if (!isLoading || _time.GetElapsedTime(began) >= LoadTimeout)
                {
                    SkipCatchUp();
                }
            },
            null,
            CatchUpTimeout,
            CatchUpTimeout
        );
    }

    private void SkipCatchUp()
    {
        Triggers!.SkipCatchUp();
        Catalog!.SkipCatchUp();
        Array.ForEach(_followers, follower => follower.SkipCatchUp());
        _rules.SkipCatchUp();
    }

    private void Serve()
    {
        var (locks, warming) = (_services.Locks, _services.Warming);
        _partitions = new PartitionRequests(
            _services.Commits,
            _connection.Engine.Inner,
            Owners,
            Peers,
            _connection.VersionOf,
            _time,
            _services.BootId,
            _services.Ready
        );
        _partitions.Serve(_requests);
        _connection.Engine.Transactions?.Serve(_requests);
        new LockRequests(locks, _partitions, _time).Serve(_requests);
        new CallRequests(
            _services.Invoker,
            _services.Execution.Calls,
            Self,
            _connection.FindDeployed,
            _time,
            _connection.Parts.RequestSettings
        ).Serve(_requests);
        new ExchangeRequests(_services.Invoker, _services.Catalog).Serve(_requests);
        _connection.Picker.Locate = (app, key) => _services.Commits.Locate(app, key).Partition;
        var spreader = new BacklogSpreader(
            _services,
            _connection.Picker,
            _connection.Placer,
            Peers
        );
        _services.Queues.OnBacklog = spreader.Watch;
        var room = new EventRoom(_services, spreader);
        room.Serve(_requests);
        new EventRequests(
            _services.Execution.Runner,
            _services.Execution.Ids,
            _services.Execution.Jobs,
            _services.Limiter,
            room,
            _services.Catalog,
            _services.Parts,
            _services.Stopping
        ).Serve(_requests);
        new CreditPeers(_connection, _services.Limiter).Serve(_requests);
        new CascadeRequests(_services.Cascades).Serve(_requests);
        new DeadLetterRequests(_services.DeadLetters).Serve(_requests);
        new BacklogReports(_services, Peers, Self, PresentNodes).Serve(_requests);
        BacklogSizes.Serve(_services, _requests);
        new ShuffleRequests(_connection, _services.Shuffle, _time).Serve(_requests);
        new WarmRequests(warming.Chains, Peers, _connection.Picker).Serve(_requests);
        _requests.OnRequest(
            ClusterMessages.View,
            ViewRequest.Parser,
            async (_, request, _, ct) =>
                _connection.Parts.ViewHandler is { } response
                    ? PeerCodec.Reply(await response(request, ct))
                    : PeerCodec.Refuse(Refusal.Types.Code.NotReady, "The node has no views.")
        );
        for (ushort kind = 1; kind <= ClusterMessages.MembershipLast; kind++)
        {
            _requests.OnPost(kind, Members.OnPostAsync);
        }
    }

    private ClusterCatalog CreateCatalog(IPackageDepot depot)
    {
        var record = new NodeRecord
        {
            Node = Self.Value,
            BootId = _services.BootId,

            // Release 1.4.0 removes no app beside a node without this flag.
            CanRemoveApps = true,
            FormatLevel = NodeFormats.Current,
        };
        var logger = _services.Parts.Loggers.CreateLogger("Waverless.Cluster");
        var store = new CatalogStore(Metadata);
        var recovery = new CatalogRecovery(
            store,
            depot,
            _services.Catalog.Removals,
            () => Moves?.Follower.HasRestoredMap == true,
            _time,
            logger
        );
        var generations = new ClusterGenerations(store, _services, _connection);
        _services.Handover.Opening += generations.Check;
        return new ClusterCatalog(
            store,
            depot,
            record,
            recovery,
            _restartSignal,
            _time,
            _services.Tasks.Health,
            logger
        )
        {
            Drains = new(store, depot, _services, _connection.Peers, _requests)
            {
                Members = PresentNodes,
            },
            Removals = new ClusterRemovals(store, depot, _services, PresentNodes)
            {
                Generations = generations,
                Events = new(_connection.Owners, _connection.Peers, _services.Remover, _requests),
            },
        };
    }

    private ShardLeases? CreateLeases() =>
        _connection.Parts.Database is not { } database
            ? null
            : new ShardLeases(
                new LeaseParts
                {
                    Database = database,
                    Engine = _connection.Engine.Inner,
                    Owners = Owners,
                    PeerDirectory = _connection.PeerDirectory,
                    Peers = Peers,
                    Catalog = _services.Catalog,
                    Apps = _connection.Apps!,
                    AppChanged = _services.AppChanged,
                    Meter = _connection.ShardMeter,
                    Invoker = _services.Invoker,
                    IsIdle = () => _services.Warming.Gauge.Last.Active == 0,
                    Metrics = new MoveMetrics(_services.Parts.Meters),
                    Members = Members,
                    Events = _services.Handover,
                    Deadlines = _services.Deadlines,
                    Locks = _services.Locks,
                    Arrived = _services.PartitionArrived,
                    StopServing = StopServing,
                    RestartSignal = _restartSignal,
                    Start = _services.Tasks.Start,
                    Health = _services.Tasks.Health,
                    Ready = _services.Ready,
                    Stopping = _connection.Stopping,
                    Time = _time,
                    Logger = _services.Parts.Loggers.CreateLogger("Waverless.Cluster.Leases"),
                }
            );

    /// <summary>
    /// Creates the service that moves partitions according to the cluster's placement map. Returns
    /// null if partitions do not move.
    /// </summary>
    private ClusterMoves? CreateMoves()
    {
        var (parts, engine) = (_connection.Parts, _connection.Engine.Inner);
        if (
            !parts.MovesPartitions
            || parts.Database is not null
            || engine.As<IPartitionTransfer>() is not { } transfer
        )
        {
            return null;
        }

        var logger = _services.Parts.Loggers.CreateLogger("Waverless.Cluster.Moves");
        var self = parts.Nodes.First(node => node.Id == Self);
        var store = new MapStore(Metadata);
        var (nodes, data) = (parts.Nodes, parts.Data);
        var random = new Random(_connection.MoveSeed);
        ulong NewId() => (ulong)random.NextInt64(1, long.MaxValue);
        var notes = new NodeStateStore(transfer, engine);
        var others = nodes.Select(node => node.Id).Where(id => id != Self);
        var recovery = new MapRecovery(store, Owners, [.. others], data, NewId, _time, logger);
        var entry = new ClusterEntry(store, notes, self, nodes, data, logger);
        return new ClusterMoves(
            new MoveParts
            {
                Engine = engine,
                Transfer = transfer,
                NodeState = notes,
                Owners = Owners,
                Peers = Peers,
                Follower = new MapFollower(
                    store,
                    Owners,
                    recovery,
                    entry,
                    _services.BootId,
                    _restartSignal,
                    _time,
                    _services.Tasks.Health,
                    logger
                ),
                Members = Members,
                Events = _services.Handover,
                Deadlines = _services.Deadlines,
                Locks = _services.Locks,
                Arrived = _services.PartitionArrived,
                Start = _services.Tasks.Start,
                Health = _services.Tasks.Health,
                Ready = _services.Ready,
                Stopping = _connection.Stopping,
                Time = _time,
                Random = new Random(random.Next()),
                Logger = logger,
                Metrics = new MoveMetrics(_services.Parts.Meters),
                OnStep = parts.OnMoveStep,
            }
        )
        {
            Leaving = Members.BeginLeave,
            IsIdle = () => _services.Warming.Gauge.Last.Active == 0,
        };
    }

    /// <summary>
    /// Returns the nodes that a deployment waits for: all members that are alive, leaving or suspected.
    /// </summary>
    public List<NodeId> PresentNodes() =>
        [.. Members.Current.Members.Where(member => member.IsPresent).Select(member => member.Id)];
}
