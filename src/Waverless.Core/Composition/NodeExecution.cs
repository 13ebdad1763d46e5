using Waverless.Apps;
using Waverless.Entities.Storing;
using Waverless.Events;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Invocations.Idempotency;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Splitting;
using Waverless.Tenancy;
using Waverless.Transactions;
using Waverless.Workflows;

namespace Waverless.Nodes;

/// <summary>The components of a node that run functions.</summary>
internal sealed class NodeExecution
{
    private readonly IEnumerable<IOverdueSource> _runtimes;

    /// <param name="node">Common components.</param>
    /// <param name="events">Queues of the events to run.</param>
    /// <param name="writes">Commits the writes of functions.</param>
    /// <param name="splits">Starts the runs of functions that split their input.</param>
    /// <param name="mayArrive">Returns whether the cluster may still deploy an app on this node.</param>
    public NodeExecution(
        NodeFoundation node,
        NodeEvents events,
        NodeWrites writes,
        NodeSplitRuns splits,
        Func<string, bool> mayArrive
    )
    {
        var parts = node.Parts;
        _runtimes = parts.Runtimes.OfType<IOverdueSource>();
        var router = node.Connection?.Router;
        Finder = new FunctionFinder(node.Catalog);
        node.Catalog.Plugins.Add(new DryRunCalls());
        var time = parts.Time;
        var threads = parts.Threads;
        var deadlocks = writes.Locks.Deadlocks;
        var metrics = new TransactionMetrics(parts.Meters, parts.Labels);
        Listeners = CreateListeners(node);
        Workflows = new(parts.Meters, parts.Labels, parts.Loggers);
        Budget = new PayloadBudget(parts.Settings.BufferedBytesMax, parts.Meters);
        var sandboxes = SandboxBudget.Of(parts.Settings.Memory);
        Contention = new Contention(writes.Locks, Ids, metrics, time, parts.Delays, sandboxes);
        metrics.Observe(writes.Locks, Contention.CommitRights, Contention.Hot);
        Hosts = CreateHosts(node, events, writes, splits);
        var limiter = new CallLimiter(node.Limiter, deadlocks, node.Catalog, time);
        Runner = new FunctionRunner(
            Hosts,
            Listeners,
            Contention,
            limiter,
            threads,
            time,
            () => new(writes.Payloads, Budget)
        );

        var attempts = new AttemptFactory(Ids, time);
        var once = new IdempotentCalls(writes.Commits, writes.FormerRecords, time);
        var starter = new CallStarter(Runner, limiter, Listeners, time, threads, node.Stopping);
        Calls = new(
            attempts,
            starter,
            once,
            deadlocks,
            Budget,
            time,
            Finder,
            threads,
            router,
            node.BootId
        );
        Replays = new ReplayCalls(attempts, starter, time, Finder, node.Readiness);
        var admission = new CallAdmission(
            attempts,
            starter,
            once,
            Listeners,
            Budget,
            time,
            node.Backlog,
            node.Cascades
        );
        Invoker = new FunctionInvoker(Finder, admission, node.Readiness, router)
        {
            Time = node.Parts.Delays,
            Contexts = parts.Contexts,
            AnswerCall = parts.AnswerCall,
            Activity = parts.Activity,
        };
        var settlement = new EventSettlement(
            events.Parts,
            events.Queues.Keeper,
            events.Functions.Parked,
            events.Retries,
            writes.Owners
        );
        Jobs = writes.Jobs;
        var owners = new OwnerStage(writes.Owners, settlement);
        var starts = new StartStage(writes.Owners);
        var suspects = new SuspectStage(events.Parts, events.Retries, writes.Owners, settlement);
        var marks = new MarkStage(events.Parts);
        node.Catalog.Plugins.Add(
            new SplitStage(events.Parts, node.Connection?.Placer),
            new JobStatusStage(writes.Jobs),
            new WorkflowStatusStage(writes.Jobs),
            new ConsumedStage(),
            suspects,
            new EachTenantStage(events.Parts, writes.Tenants, owners, marks, parts.Settings.Kv),
            new RenameStage(events.Queues),
            new ForwardStage(events.Parts),
            new FlushStage(),
            new DurabilityStage(parts.Engine, parts.Middleware is not null),
            new ExpiryStage(events.Parts),
            new RoomStage(node.LocalEngine.As<IStoreRoom>(), node.Tasks),
            new EveryNodeStage(events.Parts, node.Connection?.Placer),
            new RemoteStage(events.Parts, owners, starts, node.Connection?.Placer),
            new SlotStage(),
            // An event can also expire while it waits for its slot.
            new ExpiryStage(events.Parts),
            owners,
            new LimitStage(),
            starts,
            new ErasureStage(writes.Jobs, events.Parts),
            // The end of a marked run clears its suspicion, so no stage may refuse the run afterwards.
            marks
        );
        var undeployed = new UndeployedEvents(
            events.Parts,
            starts,
            suspects,
            settlement,
            mayArrive,
            parts.HasFailedToLoad
        );
        var runner = new EventRunner(Runner, Ids, settlement, undeployed, events.Parts);
        var sets = new SetTracker(events.Parts, settlement, parts.Settings.Kv, node.BootId);
        Stalls = new StallWatch(events.Parts, events.Functions, () => Overdue);
        Dispatcher = new LaneDispatcher(
            events.Parts,
            Stalls,
            runner,
            sets,
            parts.Threads,
            node.Connection?.Placer
        );
    }

    /// <summary>Functions whose events still run after their timeout, once for each run.</summary>
    public IEnumerable<FunctionAddress> Overdue =>
        _runtimes.SelectMany(runtime => runtime.Overdue.Functions);

    public StallWatch Stalls { get; }

    public FunctionFinder Finder { get; }

    public WorkflowReports Workflows { get; }

    public JobRuns Jobs { get; }

    public InvocationIds Ids { get; } = new();

    public InvocationListeners Listeners { get; }

    public PayloadBudget Budget { get; }

    public Contention Contention { get; }

    public InvocationHosts Hosts { get; }

    public NestedCalls Calls { get; }

    public ReplayCalls Replays { get; }

    public FunctionRunner Runner { get; }

    public FunctionInvoker Invoker { get; }

    public LaneDispatcher Dispatcher { get; }

    private InvocationHosts CreateHosts(
        NodeFoundation node,
        NodeEvents events,
        NodeWrites writes,
        NodeSplitRuns splits
    )
    {
        var parts = node.Parts;
        var steps = new Lazy<StepQueues>(() =>
            new(node.Limiter, node.Limits, node.Rules, node.Tasks, events.Steps)
        );

        var plugins = node.Catalog.Plugins;
        plugins.Add(
            new JobResults(writes.Jobs, events.Jobs) { Queue = writes.JobQueue },
            new KeptScopes(node.Tasks),
            new InferredRuns(),
            new WorkflowCache(parts.Settings.Memory.WorkflowBytes),
            new WorkflowHosts(
                (run, hosts) =>
                    new WorkflowHost(run, hosts)
                    {
                        Records = events.Jobs,
                        Middleware = parts.Middleware,
                        Retries = events.Retries,
                        Reports = Workflows,
                        Rules = node.Rules,
                        StepQueues = steps,
                        Waits = writes.Jobs,
                    }
            )
        );

        // The first interceptor is the outermost one.
        plugins.Add(new TenantRunCheck());
        if (parts.Contexts.Tenants is not null)
        {
            plugins.Add(new SeenTenants(writes.Commits, node.Tasks));
        }

        plugins.Add(new EvictableRuns());
        plugins.Add(new TaskWatch(splits));
        plugins.Add(new SplitExpansion(parts.Threads.Slots), new SplitInterceptor(splits), splits);
        plugins.Add(new Splitting.Pairs.PairInterceptor(parts.Scratch));
        plugins.Add(splits.Inputs);
        plugins.Add(
            new ManagedBatches(),
            new BlobReads(),
            new MergingScanRouter(),
            new FormerKeyMarker()
        );
        if (parts.Middleware is { } middleware)
        {
            plugins.Add(middleware);
        }

        var services = new RunServices
        {
            Commits = writes.Commits,
            Contention = Contention,
            Listeners = Listeners,
            Waiter = new(parts.Threads),
        };

        // Functions call functions, so the calls are created after the hosts.
        return new(services, Budget, writes.Blobs, new(() => Calls), parts.WatchThreads)
        {
            HasMiddleware = parts.Middleware is not null,
            Stopping = node.Stopping,
        };
    }

    private InvocationListeners CreateListeners(NodeFoundation node)
    {
        var parts = node.Parts;
        var metrics = new InvocationMetrics(parts.Meters, parts.Time, parts.Labels);
        metrics.Observe(node.Catalog);
        HistoryRecorder? recorder = null;
        InvocationHistory? history = null;
        if (parts.History is { } store)
        {
            var counts = new HistoryMetrics(parts.Meters, store);
            var shared = parts.SharedHistory is { } settings
                ? new SharedHistory(settings, node.Catalog, node.Tasks, counts)
                : null;
            var queue = new HistoryQueue(store, parts.Scheduler, counts) { Health = node.Health };
            recorder = new HistoryRecorder(
                queue,
                node.Catalog,
                parts.Settings.NodeId,
                parts.Time,
                node.BootId
            )
            {
                Shared = shared,
                KeepsAllRequests = parts.KeepsAllRequests,
                Erasures = new(Ids.Next),
                Lockouts = node.Rules.Lockouts,
            };
            history = new InvocationHistory(store, queue)
            {
                Removals = node.Catalog.Removals,
                Erasures = recorder.Erasures,
                Catalog = node.Catalog,
                Tenants = parts.Contexts.Tenants,
                Shared = shared,
            };
        }

        return new InvocationListeners(
            node.Warming,
            metrics,
            node.Spans,
            parts.Observer,
            parts.Loggers,
            parts.Time
        )
        {
            Runs = new RunStatistics(parts.Time)
            {
                Process = parts.ProcessLoad is { } measure
                    ? () => measure() with { Backlog = node.Backlog.All.Sum(app => app.Count) }
                    : null,
            },
            Recorder = recorder,
            History = history,
            ShardMeter = node.Connection?.ShardMeter,
            Router = node.Connection?.Router,
        };
    }
}
