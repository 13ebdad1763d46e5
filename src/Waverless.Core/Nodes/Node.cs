using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Events;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Locks;
using Waverless.Runtime;
using Waverless.Scheduling.Warming;
using Waverless.Timers;
using Waverless.Transactions;
using Waverless.Workflows;

namespace Waverless.Nodes;

/// <summary>A complete node with its store. It can be started and stopped once.</summary>
internal sealed partial class Node : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _stopped = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly NodeParts _parts;
    private readonly BackgroundTasks _tasks;
    private readonly InvocationSpans _spans;
    private readonly PartitionHandover _handover;
    private readonly EventMetrics _eventMetrics;
    private readonly LaneDispatcher _dispatcher;
    private readonly DeadlineDriver _deadlines;
    private readonly TimerSetup _timers;
    private readonly CommitPipeline _commits;
    private readonly JobRecords _jobRecords;
    private readonly PartitionLayoutCheck _layouts;
    private readonly BlobStore _blobs;
    private readonly BlobCollector _collector;
    private int _stops;
    private int _disposals;

    public Node(NodeParts parts)
    {
        var settings = parts.Settings;
        var local = parts.Engine;
        var eventLogger = parts.Loggers.CreateLogger("Waverless.Events");
        Readiness = new NodeReadiness { Open = parts.OpenOnDemand };
        Catalog = new AppCatalog();
        BootId = (ulong)parts.Random.NextInt64(1, long.MaxValue);
        Backlog = new Backlog(settings.BacklogSoftMax, settings.BacklogHardMax);
        Health = parts.Health ?? new BackgroundHealth(parts.DelayClock ?? parts.Time, eventLogger);
        BackgroundMetrics.Observe(parts.Meters, Health);
        Warming = CreateWarming(parts);
        _spans = new InvocationSpans(settings.NodeId);
        _tasks = new BackgroundTasks(
            parts.Time,
            parts.Scheduler,
            Health,
            parts.DelayClock ?? parts.Time,
            parts.Activity
        );

        // In a cluster, parts.Engine is replaced here with an engine that covers all nodes.
        Connection = parts.Cluster?.Connect(parts, Catalog, BootId, Warming, _spans, _tasks);
        _parts = parts = parts with { Engine = Connection?.Engine ?? local };
        Cascades = new CascadeRegistry(settings.NodeId, BootId, parts.Time, Connection?.Cascades);

        _jobRecords = new JobRecords(parts.Random, parts.Time, settings.JobRetention);

        // Create the event queues first. The commit pipeline needs the queues, and the code that
        // runs functions needs the commit pipeline.
        var events = EventParts(eventLogger);
        var keeper = new DeadLetterKeeper(events);
        Events = new EventQueues(events, keeper);
        _handover = new PartitionHandover(events, Events);
        OwnDeadLetters = new DeadLetters(events, keeper, Readiness);

        var system = new SystemCommits(parts.Engine, Catalog, parts.Time, settings.Quota);
        _collector = new BlobCollector(
            parts.Engine,
            system,
            _tasks,
            IsLocal,
            sharedTime: Connection is null ? null : parts.Time
        );
        _commits = new CommitPipeline(
            parts.Engine,
            Catalog,
            Backlog,
            Events,
            Cascades,
            settings.Kv,
            settings.IdempotencyRetention,
            parts.Time,
            new KvMetrics(parts.Meters, parts.Time, parts.Labels),
            system,
            _collector,
            settings.Deferred
        )
        {
            Jobs = _jobRecords,
        };
        var jobs = new JobRuns(
            parts.Engine,
            system,
            _jobRecords,
            _tasks,
            isShared: Connection is not null
        );
        var retries = new RetryPolicy(
            settings.AttemptsMax,
            settings.FirstRetryDelay,
            settings.MaxRetryDelay,
            new Random(parts.Random.Next())
        );
        _blobs = new BlobStore(
            parts.Engine,
            system,
            _collector,
            settings.Kv.BlobBytesMax,
            new Random(parts.Random.Next()),
            parts.Time
        );
        Locks = new LockLeases(
            _commits,
            parts.Time,
            parts.Scheduler,
            Health,
            BootId,
            Connection?.Locks,
            parts.DelayClock,
            _stopping.Token
        );

        var transactions = new TransactionMetrics(parts.Meters, parts.Labels);
        Runner = new FunctionRunner(
            _commits,
            Locks,
            _blobs,
            parts.Time,
            parts.Threads,
            CreateListeners(),
            transactions,
            parts.Loggers,
            runner => new FunctionInvoker(
                runner,
                Catalog,
                Backlog,
                Cascades,
                parts.Threads,
                Readiness,
                Connection?.Router
            )
            {
                Activity = parts.Activity,
                Budget = new PayloadBudget(settings.BufferedBytesMax, parts.Meters),
            },
            _stopping.Token
        )
        {
            DelayClock = parts.DelayClock ?? parts.Time,
            Jobs = jobs,
            Retries = retries,
        };
        transactions.Observe(Locks, Runner.Turns);
        Jobs = new NodeJobs(_commits, jobs, Readiness);
        Workflows = new NodeWorkflows(_commits, jobs, Readiness);
        Detached = new DetachedCalls(_commits, Jobs.Queue, Invoker.Budget, Readiness);
        KeyHistory = new KeyHistory(local);

        var eventRunner = new EventRunner(
            events,
            Runner,
            new EventSettlement(events, keeper, retries),
            Connection?.Placer,
            app => Member?.MayArrive(app) == true
        );
        _dispatcher = new LaneDispatcher(events, eventRunner, parts.Threads);
        _eventMetrics = events.Metrics;
        _eventMetrics.Observe(Backlog, Events, _dispatcher.LongDrains, parts.Time, () => Overdue);

        var deadlines = DeadlineParts(events, local);
        _deadlines = new DeadlineDriver(deadlines);
        _timers = new TimerSetup(deadlines);
        Missing = new MissingFunctions(deadlines);
        Clock = new ClockGuard(deadlines);
        Triggers = new TriggerSwitch(Events, _deadlines, local, Readiness);
        _layouts = new PartitionLayoutCheck(local, parts);
        Deployer = CreateDeployer();
        Member = Connection?.Join(
            new NodeServices
            {
                Parts = parts,
                Catalog = Catalog,
                BootId = BootId,
                Warming = Warming,
                Invoker = Invoker,
                Runner = Runner,
                Commits = _commits,
                Blobs = _blobs,
                Cascades = Cascades,
                Tasks = _tasks,
                Handover = _handover,
                Deadlines = _deadlines,
                Locks = Locks,
                DeadLetters = OwnDeadLetters,
                PartitionArrived = OnPartitionArrived,
                AppChanged = OnAppChanged,
                Deployer = Deployer,
                Triggers = Triggers,
                Readiness = Readiness,
            }
        );
        DeadLetters = Member?.DeadLetters ?? OwnDeadLetters;
    }

    /// <summary>The node's number in its cluster. A single node has the number 1.</summary>
    public NodeId Id => new(_parts.Settings.NodeId);

    public AppCatalog Catalog { get; }

    /// <summary>Tracks the background work that fails repeatedly.</summary>
    public BackgroundHealth Health { get; }

    /// <summary>Collects function statistics and keeps instances warm.</summary>
    public AppWarming Warming { get; }

    /// <summary>The node's connection to its cluster. Null for a single node.</summary>
    public IClusterConnection? Connection { get; }

    /// <summary>The node's membership in its cluster. Null for a single node.</summary>
    public IClusterMember? Member { get; }

    public AppDeployer Deployer { get; }

    public Backlog Backlog { get; }

    public CascadeRegistry Cascades { get; }

    public FunctionInvoker Invoker => Runner.Invoker;

    public LockLeases Locks { get; }

    public FunctionRunner Runner { get; }

    /// <summary>The store. In a cluster, this is the store of all nodes.</summary>
    public IStorageEngine Engine => _parts.Engine;

    /// <summary>
    /// Functions that were started by an event and are still running after their timeout. A function
    /// is listed once for each overdue run.
    /// </summary>
    public IEnumerable<FunctionAddress> Overdue =>
        _parts.Runtimes.OfType<IOverdueSource>().SelectMany(runtime => runtime.Overdue.Functions);

    /// <summary>Statistics about the runs of the node's functions.</summary>
    public RunStatistics Runs => Runner.Listeners.Runs;

    public TriggerSwitch Triggers { get; }

    /// <summary>Finds functions that do not exist but are the target of timers or events.</summary>
    public MissingFunctions Missing { get; }

    /// <summary>Detects a system clock that was set back.</summary>
    public ClockGuard Clock { get; }

    /// <summary>The dead letters of all nodes.</summary>
    public IDeadLetters DeadLetters { get; }

    /// <summary>The dead letters of this node.</summary>
    public IDeadLetters OwnDeadLetters { get; }

    /// <summary>Earlier values of the keys in this node's partitions.</summary>
    public KeyHistory KeyHistory { get; }

    /// <summary>The completed invocations of this node. Null if no history is kept.</summary>
    public InvocationHistory? History => Runner.Listeners.History;

    /// <summary>The events that wait or run on this node.</summary>
    public EventQueues Events { get; }

    /// <summary>The jobs of all nodes.</summary>
    public NodeJobs Jobs { get; }

    /// <summary>The workflows of all nodes.</summary>
    public NodeWorkflows Workflows { get; }

    /// <summary>Accepts calls whose caller does not wait for the result.</summary>
    public DetachedCalls Detached { get; }

    /// <summary>A random number that identifies this start of the node.</summary>
    public ulong BootId { get; }

    /// <summary>
    /// Tracks whether the node is ready to serve calls. Initializes the node on demand if the node is
    /// used before the host has started it.
    /// </summary>
    public NodeReadiness Readiness { get; }

    /// <summary>Whether the node serves calls.</summary>
    public bool IsReady => Readiness.IsReady && Volatile.Read(ref _stops) == 0;

    public AppTimers Timers(string app) => new(app, _commits, Readiness);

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
        await OpenAsync(deploy, ct);
        StartEvents();
    }

    /// <summary>
    /// Opens the store, calls <paramref name="deploy"/> to deploy the apps, and starts to serve
    /// calls. Events and timers start with <see cref="StartEvents"/>.
    /// </summary>
    /// <exception cref="StorageException">The store cannot be opened.</exception>
    public async Task OpenAsync(Func<Task> deploy, CancellationToken ct)
    {
        await _parts.Engine.OpenAsync(new CommitListeners(Events, _deadlines), _parts.Time, ct);
        await Clock.OpenAsync(ct);
        _parts.History?.Open();
        _eventMetrics.ObserveDeferred(_parts.Engine);
        Triggers.Recover();
        if (Triggers.ArePaused)
        {
            Log.TriggersPaused(_parts.Loggers.CreateLogger<Node>());
        }

        await _layouts.StartAsync(deploy);
        if (Member is not null)
        {
            await Member.StartAsync(ct);
            await _layouts.CheckClusterAsync(Catalog, ct);
        }

        await _handover.OpenAllAsync(ct);
        _collector.SignalAll();
        await _timers.StartAsync();
        Missing.Check();
        Readiness.Set();
    }

    /// <summary>
    /// Starts to run events and timers. Does nothing if the node has been stopped.
    /// </summary>
    public void StartEvents()
    {
        using var outside = CallerContext.Suspend();
        if (Volatile.Read(ref _stops) == 0)
        {
            Events.Begin(_dispatcher);
            _deadlines.Start();
            Clock.Start();
        }
    }

    /// <summary>
    /// Stops the node: starts no more events, waits for running functions, and closes the store.
    /// When the token is cancelled, the running functions are cancelled too. Events that have not
    /// run stay in the store.
    /// </summary>
    public async Task StopAsync(CancellationToken ct)
    {
        if (Interlocked.Exchange(ref _stops, 1) != 0)
        {
            await _stopped.Task;
            return;
        }

        try
        {
            await StopOnceAsync(ct);
        }
        finally
        {
            _stopped.TrySetResult();
        }
    }

    /// <summary>
    /// Stops the node if it is still running, and releases its resources. Cancels running functions
    /// immediately.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        CallerContext.Leave();
        if (Interlocked.Exchange(ref _disposals, 1) != 0)
        {
            return;
        }

        await StopAsync(new CancellationToken(canceled: true));
        _deadlines.Dispose();
        Clock.Dispose();
        Events.Dispose();
        Warming.Dispose();
        Member?.Dispose();
        Connection?.Dispose();
        _spans.Dispose();
        _stopping.Dispose();
    }

    private async Task StopOnceAsync(CancellationToken ct)
    {
        Readiness.Cancel();
        Invoker.Stop();
        _deadlines.Stop();
        _collector.Dispose();
        _tasks.Stop();
        Cascades.Stop();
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

        // CancelAsync would run the callbacks on the thread pool and not on the node's scheduler.
        _stopping.Cancel();
        await Events.FlushAsync();
        if (Member is not null)
        {
            await Member.StopAsync();
        }

        _parts.Closing.BeginClosing();
        if (History is { } history)
        {
            await history.FlushAsync();
            _parts.History?.Dispose();
        }

        await _parts.Engine.DisposeAsync();
    }

    /// <summary>
    /// Waits up to <see cref="NodeSettings.CancelTimeout"/> for cancelled functions to end. A function
    /// that blocks its thread and ignores its token cannot be stopped. The store then closes anyway and
    /// rejects the function's later writes.
    /// </summary>
    private async Task WaitForCancelledAsync(Task retiring)
    {
        var timeout = _parts.Settings.CancelTimeout;
        try
        {
            await retiring.WithinAsync(timeout, _parts.Time);
        }
        catch (TimeoutException)
        {
            Log.StopAbandoned(_parts.Loggers.CreateLogger<Node>(), timeout);
        }
    }

    /// <summary>Called when a partition has arrived from another node.</summary>
    private void OnPartitionArrived(PartitionId partition)
    {
        _collector.OnPartitionArrived(partition);
        OnAppChanged(partition.App);
    }

    private void CheckMissing()
    {
        // Skip the check during startup. It would report the functions of apps that are not deployed
        // yet as missing.
        if (Readiness.IsReady)
        {
            Missing.Check();
        }
    }

    private bool IsLocal(PartitionId partition) => Connection?.IsLocal(partition) ?? true;
}
