using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Flow;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Locks;
using Waverless.Repartitioning;
using Waverless.Runtime;
using Waverless.Scheduling.Warming;
using Waverless.Splitting;
using Waverless.Tenancy;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Nodes;

/// <summary>A complete node with its store. It can be started and stopped once.</summary>
internal sealed class Node : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentDictionary<string, AppKvStore> _stores = new(StringComparer.Ordinal);
    private readonly NodeFoundation _node;
    private readonly NodeEvents _events;
    private readonly NodeWrites _writes;
    private readonly NodeTimers _timers;
    private readonly PredecessorWaits _predecessors;
    private Task? _drained;
    private Task? _stopped;
    private int _disposals;

    public Node(NodeParts parts)
    {
        // Each part takes the parts that it needs as arguments, so the compiler checks their order.
        _node = new NodeFoundation(parts, _stopping.Token);
        _events = new NodeEvents(_node);
        _writes = new NodeWrites(_node, _events);
        Splits = new NodeSplitRuns(StoredKeys, parts.Delays, _node.BootId)
        {
            Inputs = new(StoredKeys, parts.FindBucket),
            HasEarlierRelease = () => Member?.HasEarlierRelease == true,
            Shuffle = CreateShuffle(),
        };
        Execution = new NodeExecution(
            _node,
            _events,
            _writes,
            Splits,
            app => Member?.MayArrive(app) == true
        );
        _timers = new NodeTimers(_node, _events, _writes);
        NodeRecords.Declare(_node, _events, _writes);
        Layouts = NodeRecords.CreateLayouts(_node, _events, _writes, _timers);
        _events.Gauges.Observe(
            _node.Backlog,
            _events.Queues,
            Execution.Dispatcher.LongDrains,
            parts.Time,
            () => Overdue
        );

        var ready = _node.Readiness;
        Jobs = new NodeJobs(
            _writes.Commits,
            _writes.JobQueue,
            parts.Outbox,
            _writes.Jobs,
            _writes.Sweeps,
            ready
        );
        _predecessors = new(
            Jobs,
            _events.Parts,
            _events.Queues,
            isShared: _node.Connection is not null
        );
        _node.Catalog.Plugins.Add(
            new JobPredecessors(Jobs, _predecessors, _node.Catalog),
            _predecessors,
            new PredecessorLeases(Jobs, _events.Jobs, _writes.Commits),
            new UnownedKind(PredecessorWaits.SignalPrefix)
        );
        Workflows = new NodeWorkflows(
            _writes.Commits,
            _events.Jobs,
            parts.Outbox,
            _writes.Jobs,
            ready
        );
        Detached = new DetachedCalls(_writes.Commits, Jobs.Queue, Execution.Budget, ready);
        KeyHistory = new KeyHistory(_node.LocalEngine);
        Triggers = new TriggerSwitch(_events.Queues, _timers.Deadlines, _node.LocalEngine, ready);
        Deployer = CreateDeployer(_node, _events, _timers, Layouts);
        Remover = new AppRemover(_node, _events, _writes, _timers)
        {
            Deployer = Deployer,
            Layouts = Layouts,
            Listeners = Execution.Listeners,
        };
        var drains = new CascadeDrains(_node, _events.Queues, Remover);
        Deployer.Drains = _node.Connection is null ? drains : null;
        Member = _writes.Member = _node.Connection?.Join(
            new NodeServices(_node, _events, _writes, Execution, _timers)
            {
                Deployer = Deployer,
                Remover = Remover,
                Drains = drains,
                Shuffle = Splits.Shuffle,
                Triggers = Triggers,
                Layouts = Layouts,
            }
        );
    }

    /// <summary>The node's number in its cluster. A single node has the number 1.</summary>
    public NodeId Id => new(_node.Parts.Settings.NodeId);

    public AppCatalog Catalog => _node.Catalog;

    internal LastFirings Firings => _timers.Firings;

    /// <summary>Tracks the background work that fails repeatedly.</summary>
    public BackgroundHealth Health => _node.Health;

    /// <summary>Collects function statistics and keeps instances warm.</summary>
    public AppWarming Warming => _node.Warming;

    /// <summary>The node's connection to its cluster. Null for a single node.</summary>
    public IClusterConnection? Connection => _node.Connection;

    /// <summary>The node's membership in its cluster. Null for a single node.</summary>
    public IClusterMember? Member { get; }

    public AppDeployer Deployer { get; }

    public AppRemover Remover { get; }

    public Repartitioner Layouts { get; }

    public Backlog Backlog => _node.Backlog;

    public BacklogQuotas Quotas => _events.Quotas;

    public CascadeRegistry Cascades => _node.Cascades;

    public FunctionInvoker Invoker => Execution.Invoker;

    public ReplayCalls Replays => Execution.Replays;

    public LockLeases Locks => _writes.Locks;

    public NodeTenants Tenants => _writes.Tenants;

    public NodeFoundation Foundation => _node;

    public NodeWrites Writes => _writes;

    public NodeExecution Execution { get; }

    public NodeSplitRuns Splits { get; }

    public NodeParts Parts => _node.Parts;

    /// <summary>Cancelled when a stopping node no longer waits for running functions.</summary>
    public CancellationToken Stopping => _node.Stopping;

    /// <summary>The store. In a cluster, this is the store of all nodes.</summary>
    public IStorageEngine Engine => _node.Parts.Engine;

    /// <inheritdoc cref="NodeExecution.Overdue"/>
    public IEnumerable<FunctionAddress> Overdue => Execution.Overdue;

    /// <summary>Statistics about the runs of the node's functions.</summary>
    public RunStatistics Runs => Execution.Listeners.Runs;

    public RuleStore RuleStore => _node.RuleStore;

    public LimitCatalog Limits => _node.Limits;

    public Limiter Limiter => _node.Limiter;

    public FunctionQueues FunctionQueues => _events.Functions;

    public TriggerSwitch Triggers { get; }

    /// <summary>Finds functions that do not exist but are the target of timers or events.</summary>
    public MissingFunctions Missing => _timers.Missing;

    /// <summary>Detects a system clock that was set back.</summary>
    public ClockGuard Clock => _timers.Clock;

    /// <summary>The dead letters of all nodes.</summary>
    public IDeadLetters DeadLetters => Member?.DeadLetters ?? OwnDeadLetters;

    /// <summary>The dead letters of this node.</summary>
    public IDeadLetters OwnDeadLetters => _events.DeadLetters;

    /// <summary>Earlier values of the keys in this node's partitions.</summary>
    public KeyHistory KeyHistory { get; }

    /// <summary>The completed invocations of this node. Null if no history is kept.</summary>
    public InvocationHistory? History => Execution.Listeners.History;

    /// <summary>The events that wait or run on this node.</summary>
    public EventQueues Events => _events.Queues;

    /// <summary>The jobs of all nodes.</summary>
    public NodeJobs Jobs { get; }

    /// <summary>The workflows of all nodes.</summary>
    public NodeWorkflows Workflows { get; }

    /// <summary>Accepts calls whose caller does not wait for the result.</summary>
    public DetachedCalls Detached { get; }

    /// <summary>A random number that identifies this start of the node.</summary>
    public ulong BootId => _node.BootId;

    /// <summary>
    /// Tracks whether the node is ready to serve calls. Initializes the node on demand if the node is
    /// used before the host has started it.
    /// </summary>
    public NodeReadiness Readiness => _node.Readiness;

    public CommitPipeline Commits => _writes.Commits;

    /// <summary>Whether the node serves calls.</summary>
    public bool IsReady => Readiness.IsReady && Volatile.Read(ref _drained) is null;

    public IKvStore Store(string app) => TenantStore.Over(StoredKeys(app));

    /// <summary>Returns the keys of all tenants under their stored names, without any check.</summary>
    public AppKvStore StoredKeys(string app) =>
        _stores.GetOrAdd(
            app,
            name => new AppKvStore(
                name,
                _writes.Commits,
                Locks,
                _writes.Blobs,
                Readiness,
                readsBlobs: name != PartitionId.MetadataApp
            )
            {
                Entities = _node.Parts.Entities.Of(name),
                Eraser = _writes.Eraser,
            }
        );

    public AppTimers Timers(string app) => new(app, _writes.Commits, Readiness);

    /// <summary>
    /// Opens the store, deploys the apps, recovers pending events, and starts to serve.
    /// </summary>
    /// <exception cref="StorageException">The store cannot be opened.</exception>
    /// <exception cref="AppRejectedException">An app cannot run on this node.</exception>
    public Task StartAsync(IEnumerable<AppVersion> apps, CancellationToken ct) =>
        StartAsync(
            async () =>
            {
                foreach (var app in apps)
                {
                    await Deployer.DeployAsync(app, ct);
                }
            },
            ct
        );

    /// <summary>Does the same as <see cref="OpenAsync"/>, and starts events and timers.</summary>
    /// <exception cref="StorageException">The store cannot be opened.</exception>
    public async Task StartAsync(Func<Task> deploy, CancellationToken ct)
    {
        await OpenAsync(deploy, static () => Task.CompletedTask, ct);
        StartEvents();
    }

    /// <summary>
    /// Opens the store, calls <paramref name="deploy"/> to deploy the apps, and starts to serve
    /// calls. Events and timers start with <see cref="StartEvents"/>.
    /// </summary>
    /// <param name="deploy">Deploys the apps.</param>
    /// <param name="check">Can refuse the apps when the metadata is readable, before timers change.</param>
    /// <param name="ct">Cancels the start.</param>
    /// <exception cref="StorageException">The store cannot be opened.</exception>
    public async Task OpenAsync(Func<Task> deploy, Func<Task> check, CancellationToken ct)
    {
        await _node.Parts.Engine.OpenAsync(
            new CommitListeners(Events, _timers.Deadlines, _writes.Sweeps, Catalog),
            _node.Parts.Time,
            ct
        );
        _node.LocalEngine.As<IRepartitionable>()?.UseKinds(Catalog.Plugins);
        _node.LocalEngine.As<IObjectEngine>()?.UseObjects(CreateObjectSettings());
        Parts.Entities.Records!.IsNewStore = Connection is null && Engine.Partitions.Count == 0;
        await Clock.OpenAsync(ct);
        _node.Parts.History?.Open();
        History?.WatchGaps(_node.Tasks);
        History?.Shared?.Start();
        _events.Gauges.ObserveDeferred(_node.Parts.Engine);
        await Triggers.RecoverAsync(ct);
        if (Triggers.ArePaused)
        {
            Log.TriggersPaused(_node.Parts.Loggers.CreateLogger<Node>());
        }

        await deploy();
        if (Member is not null)
        {
            await Member.StartAsync(ct);
        }
        else
        {
            await Limiter.LoadAsync(ct);
            await RuleStore.LoadAsync(Engine, ct);
            RuleStore.SetLoaded();
        }

        await _events.Handover.OpenAllAsync(ct);
        _writes.Collector.SignalAll();
        _writes.ObjectExpiry?.Start();
        await check();
        await _timers.Setup.StartAsync();
        Missing.Check();
        Readiness.Set();
    }

    /// <summary>
    /// Starts to run events and timers. Does nothing if the node has been stopped.
    /// </summary>
    public void StartEvents()
    {
        using var outside = CallerContext.Suspend();
        if (Volatile.Read(ref _drained) is null)
        {
            Events.Begin(Execution.Dispatcher.Start);
            _timers.Deadlines.Start();
            Clock.Start();
            Splits.Shuffle.Sweep.Start();
            DueWarmer? due = null;
            Warming.Start(() => (due ??= new(_timers.Deadlines, Warming.Chains)).Search());
        }
    }

    /// <summary>
    /// Stops the node: starts no more events, waits for running functions, and closes the store.
    /// When the token is cancelled, the running functions are cancelled too. Events that have not
    /// run stay in the store.
    /// </summary>
    public Task StopAsync(CancellationToken ct) => RunOnce(ref _stopped, () => StopOnceAsync(ct));

    /// <summary>Like <see cref="StopAsync"/>, but leaves the store open for host code.</summary>
    public Task DrainAsync(CancellationToken ct) => RunOnce(ref _drained, () => DrainOnceAsync(ct));

    /// <summary>Whether an owner calls <see cref="ReleaseAsync"/>, in place of the container.</summary>
    public bool HasOwner { get; init; }

    public ValueTask DisposeAsync() => HasOwner ? default : ReleaseAsync();

    /// <summary>
    /// Stops the node if it is still running, and releases its resources. Cancels running functions
    /// immediately.
    /// </summary>
    public async ValueTask ReleaseAsync()
    {
        CallerContext.Leave();
        if (Interlocked.Exchange(ref _disposals, 1) != 0)
        {
            return;
        }

        await StopAsync(new CancellationToken(canceled: true));
        _timers.Deadlines.Dispose();
        _timers.Sets.Dispose();
        Clock.Dispose();
        Execution.Stalls.Dispose();
        _predecessors.Dispose();
        Events.Dispose();
        Warming.Dispose();
        Member?.Dispose();
        Connection?.Dispose();
        _node.Spans.Dispose();
        _stopping.Dispose();
    }

    private NodeShuffle CreateShuffle()
    {
        var sweep = new ShuffleSweep(
            Parts.Scratch,
            app => Exists(app) ? StoredKeys(app) : null,
            _node.Tasks,
            Stopping
        );
        return new(Parts.Scratch, sweep, _node.Tasks, Id, BootId);

        bool Exists(string app) =>
            Catalog.Current.Apps.ContainsKey(app) || Member?.MayArrive(app) == true;
    }

    /// <summary>Runs a step, or waits for its first run. Only the first caller gets an exception.</summary>
    private static Task RunOnce(ref Task? first, Func<Task> step)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return Interlocked.CompareExchange(ref first, ended.Task, null) ?? RunAsync();

        async Task RunAsync()
        {
            try
            {
                await step();
            }
            finally
            {
                ended.SetResult();
            }
        }
    }

    private async Task DrainOnceAsync(CancellationToken ct)
    {
        Readiness.Cancel();
        Execution.Finder.Stop();
        _timers.Deadlines.Stop();
        _writes.Collector.Dispose();
        _writes.Expiry?.Dispose();
        _writes.ObjectExpiry?.Dispose();
        _node.Tasks.Stop();
        Cascades.Stop();

        // A supervisor can kill the process before its functions have ended.
        _node.Tasks.Start(_events.Handover.ReleaseAllAsync);
        Warming.Keeper.Save();
        var retiring = Deployer.RetireAllAsync();
        try
        {
            await retiring.OrCancelledAsync(ct);
        }
        catch (OperationCanceledException)
        {
            _stopping.Cancel();
            await WaitForCancelledAsync(retiring);
        }

        _writes.Jobs.EndWaits();
        if (Catalog.Plugins.Find<KeptScopes>()!.StopAsync() is { IsCompleted: false } disposing)
        {
            await WaitForCancelledAsync(disposing);
        }
    }

    private async Task StopOnceAsync(CancellationToken ct)
    {
        await DrainAsync(ct);

        // CancelAsync would run the callbacks on the thread pool and not on the node's scheduler.
        _stopping.Cancel();
        await Events.FlushAsync();
        await _events.Handover.ReleaseAllAsync();
        await _node.Limiter.StopAsync();
        if (Member is not null)
        {
            await Member.StopAsync();
        }

        _node.Parts.Closing.BeginClosing();
        if (History is { } history)
        {
            await history.FlushAsync();
            await (history.Shared?.StopAsync() ?? Task.CompletedTask);
            _node.Parts.History?.Dispose();
        }

        await _node.Parts.Engine.DisposeAsync();
    }

    /// <summary>
    /// Waits up to <see cref="NodeSettings.CancelTimeout"/> for cancelled functions to end. A function
    /// that blocks its thread and ignores its token cannot be stopped. The store then closes anyway and
    /// rejects the function's later writes.
    /// </summary>
    private async Task WaitForCancelledAsync(Task retiring)
    {
        var timeout = _node.Parts.Settings.CancelTimeout;
        try
        {
            await retiring.WithinAsync(timeout, _node.Parts.Time);
        }
        catch (TimeoutException)
        {
            Log.StopAbandoned(_node.Parts.Loggers.CreateLogger<Node>(), timeout);
        }
    }

    // A node that is starting does not know the releases of the other nodes yet.
    private ObjectSettings CreateObjectSettings() =>
        new(
            _node.Tasks,
            Parts.Bucket,
            Parts.Settings.ObjectRetention,
            MayUseBucket: () => Member is null || (Readiness.IsReady && !Member.HasEarlierRelease)
        );

    private AppDeployer CreateDeployer(
        NodeFoundation node,
        NodeEvents events,
        NodeTimers timers,
        Repartitioner layouts
    ) =>
        new(
            node.Catalog,
            new AppLoader(node.Catalog, node.Parts.Runtimes)
            {
                Schedulers = node.Parts.Schedulers,
                Confinements = node.Parts.Confinements,
                Logger = node.Parts.Loggers.CreateLogger<AppLoader>(),
            },
            node.Parts.Time,
            node.Parts.Settings.DrainTimeout,
            node.Parts.Threads,
            node.Parts.Loggers.CreateLogger<AppDeployer>(),
            app =>
            {
                Remover.OnDeployed(app);
                layouts.OnAppChanged(app);
                timers.OnAppChanged(app);

                // Resume the app's suspended functions, because the new version may have fixed
                // their failures.
                events.Queues.Keeper.Suspended.Resume(app);
            }
        )
        {
            Metrics = new DeploymentMetrics(node.Parts.Meters),
            Limits = node.Limits,
            DataCheck = layouts,
        };
}
