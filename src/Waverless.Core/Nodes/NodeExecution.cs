using Waverless.Events;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Transactions;

namespace Waverless.Nodes;

/// <summary>The components of a node that run functions.</summary>
internal sealed class NodeExecution
{
    /// <param name="node">Common components.</param>
    /// <param name="events">Queues of the events to run.</param>
    /// <param name="writes">Commits the writes of functions.</param>
    /// <param name="mayArrive">Returns whether the cluster may still deploy an app on this node.</param>
    public NodeExecution(
        NodeFoundation node,
        NodeEvents events,
        NodeWrites writes,
        Func<string, bool> mayArrive
    )
    {
        var (parts, router) = (node.Parts, node.Connection?.Router);
        Finder = new FunctionFinder(node.Catalog);
        Runner = new FunctionRunner(
            writes.Commits,
            writes.Locks,
            parts.Time,
            parts.Threads,
            Finder,
            router
        )
        {
            Blobs = writes.Blobs,
            Middleware = parts.Middleware,
            WatchThreads = parts.WatchThreads,
            Jobs = writes.Jobs,
            Limiter = node.Limiter,
            Rules = node.Rules,
            StepQueues = new(() =>
                new(node.Limiter, node.Limits, node.Rules, node.Tasks, events.Parts.Functions.Steps)
            ),
            Retries = events.Retries,
            Behaviors = parts.Settings.Behaviors,
            Transactions = new TransactionMetrics(parts.Meters, parts.Labels),
            Listeners = CreateListeners(node),
            Budget = new PayloadBudget(parts.Settings.BufferedBytesMax, parts.Meters),
            Loggers = parts.Loggers,
            DelayClock = parts.DelayClock ?? parts.Time,
            HotKeys = new HotKeys(parts.DelayClock ?? parts.Time),
            Stopping = node.Stopping,
        };
        Runner.Transactions.Observe(writes.Locks, Runner.Turns, Runner.HotKeys);
        var admission = new CallAdmission(Runner, node.Backlog, node.Cascades);
        Invoker = new FunctionInvoker(Finder, admission, node.Readiness, router)
        {
            Losses = parts.Settings.Behaviors.Losses,
            Activity = parts.Activity,
        };
        var settlement = new EventSettlement(
            events.Parts,
            events.Queues.Keeper,
            events.Retries,
            events.Jobs
        );
        var runner = new EventRunner(
            events.Parts,
            Runner,
            settlement,
            node.Connection?.Placer,
            mayArrive
        );
        var sets = new SetTracker(events.Parts, settlement, parts.Settings.Kv, node.BootId);
        Dispatcher = new LaneDispatcher(events.Parts, runner, sets, parts.Threads);
    }

    public FunctionFinder Finder { get; }

    public FunctionRunner Runner { get; }

    public FunctionInvoker Invoker { get; }

    public LaneDispatcher Dispatcher { get; }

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
                Erasures = new(() => Runner.NextId()),
                RecordsKeys = parts.Settings.Behaviors.EraseHistory,
            };
            history = new InvocationHistory(store, queue)
            {
                Removals = node.Catalog.Removals,
                Erasures = recorder.Erasures,
                Shared = shared,
            };
        }

        return new InvocationListeners(node.Warming, metrics, node.Spans, parts.Observer)
        {
            Runs = new RunStatistics(parts.Time)
            {
                Process = parts.ProcessLoad is { } measure
                    ? () => measure() with { Backlog = node.Backlog.All.Sum(app => app.Count) }
                    : null,
            },
            Workflows = new(parts.Meters, parts.Labels, parts.Loggers),
            Recorder = recorder,
            History = history,
            ShardMeter = node.Connection?.ShardMeter,
        };
    }
}
