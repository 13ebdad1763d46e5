using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Diagnostics.Runs;
using Waverless.Entities.Maintenance;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Middleware;
using Waverless.Scheduling;
using Waverless.Scheduling.Loads;
using Waverless.Sql;

namespace Waverless.Nodes;

/// <summary>
/// External dependencies of a node. Tests replace them to make the core deterministic.
/// </summary>
internal sealed record NodeParts
{
    public required IStorageEngine Engine { get; init; }

    /// <summary>Files for the intermediate data of functions.</summary>
    public IScratchFiles Scratch { get; init; } = new MemoryScratchFiles();

    /// <summary>Keeps the bytes of large blobs in place of the engine. Null if there is no bucket.</summary>
    public IObjectStore? Bucket { get; init; }

    /// <summary>Returns a named bucket that runs can read. Null if the host has no such bucket.</summary>
    public Func<string, IObjectStore?> FindBucket { get; init; } = _ => null;

    public required IReadOnlyList<IFunctionRuntime> Runtimes { get; init; }

    public ConfinementRules Confinements { get; init; } = new([]);

    /// <summary>Null if the host has no middleware.</summary>
    public MiddlewarePipeline? Middleware { get; init; }

    public required IGuestThreads Threads { get; init; }

    /// <summary>
    /// Creates the tracker of a function's pool threads from the function's timeout. Null if the node does
    /// not use the thread pool.
    /// </summary>
    public Func<TimeSpan, IFunctionThreads>? WatchThreads { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>
    /// The same clock as <see cref="Time"/>, but with more precise timers. Used for timers that are
    /// due at an exact time. Null to use <see cref="Time"/>.
    /// </summary>
    public TimeProvider? AlarmTime { get; init; }

    /// <summary>
    /// Clock for short retry delays, such as the delay after a commit conflict. Null to use
    /// <see cref="Time"/>. Tests that freeze <see cref="Time"/> set this clock so that the delays
    /// still elapse.
    /// </summary>
    public TimeProvider? DelayClock { get; init; }

    /// <summary>The clock that short retry delays use.</summary>
    public TimeProvider Delays => DelayClock ?? Time;

    /// <summary>Answers all calls of a node that must run no functions. Null for other nodes.</summary>
    public Func<InvocationRequest, InvocationResult>? AnswerCall { get; init; }

    /// <summary>Tracks the node's work in progress. Used by tests. Null if the work is not tracked.</summary>
    public NodeActivity? Activity { get; init; }

    /// <summary>Parts of features that are not in Core.</summary>
    public IReadOnlyList<IPlugin> Plugins { get; init; } = [];

    /// <summary>Null unless services can join the database transactions of host code.</summary>
    public IWorkOutbox? Outbox { get; init; }

    /// <summary>Observes the node's invocations. Used by tests. Null if there is no observer.</summary>
    public IInvocationObserver? Observer { get; init; }

    public required TaskScheduler Scheduler { get; init; }

    /// <summary>
    /// A seeded random generator. Not thread-safe: lock the object to use it after the node has
    /// started.
    /// </summary>
    public required Random Random { get; init; }

    public required IMeterFactory Meters { get; init; }

    /// <summary>Limits how many apps and functions get their own label in the node's metrics.</summary>
    public MetricLabels Labels { get; } = new();

    public required ILoggerFactory Loggers
    {
        get => Closing;
        init => Closing = new ClosingLoggers(value);
    }

    /// <summary>The same object as <see cref="Loggers"/>.</summary>
    public ClosingLoggers Closing { get; private init; } = null!;

    /// <summary>
    /// Returns the CPU and memory usage that schedulers see. Null if it is not measured.
    /// </summary>
    public Func<NodeUsage>? Usage { get; init; }

    /// <summary>
    /// Returns the CPU and memory usage for the node's time series. Null if it is not measured.
    /// </summary>
    public Func<ProcessLoad>? ProcessLoad { get; init; }

    /// <summary>
    /// Initializes the node if it is used before its host has started. Null if only the host
    /// initializes the node.
    /// </summary>
    public Func<Task>? OpenOnDemand { get; init; }

    /// <summary>
    /// Tracks failing background work, also of components outside the node. Null to let the node
    /// create its own tracker.
    /// </summary>
    public BackgroundHealth? Health { get; init; }

    /// <summary>Stores the history of invocations. Null if no history is kept.</summary>
    public IHistoryStore? History { get; init; }

    /// <inheritdoc cref="HistoryRecorder.KeepsAllRequests"/>
    public bool KeepsAllRequests { get; init; } = true;

    /// <summary>Keeps failures beyond the life of the node. Null without a database.</summary>
    public SharedHistorySettings? SharedHistory { get; init; }

    /// <inheritdoc cref="KeyEraser.EraseHistories"/>
    public Func<string, KvKey, CancellationToken, Task<string?>>? EraseHistories { get; init; }

    /// <summary>Stores the partition layout of each app's data.</summary>
    public IPartitionLayouts Layouts { get; init; } = new MemoryPartitionLayouts();

    /// <summary>Returns whether the stored version of an app could not be loaded.</summary>
    public Func<string, bool> HasFailedToLoad { get; init; } = _ => false;

    public NodeSettings Settings { get; init; } = new();

    /// <summary>The schedulers that apps can name. Null if the names are not checked.</summary>
    public SchedulerCatalog? Schedulers { get; init; }

    /// <summary>The cluster of the node. Null for a single node.</summary>
    public IClusterConnector? Cluster { get; init; }

    /// <summary>The entity types of the apps.</summary>
    public EntityCatalog Entities { get; init; } = new();

    /// <summary>Decides which context new work gets.</summary>
    public ContextRule Contexts { get; init; } = new();
}
