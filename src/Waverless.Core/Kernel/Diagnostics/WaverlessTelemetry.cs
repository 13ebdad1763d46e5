namespace Waverless.Diagnostics;

/// <summary>
/// Names of the meters, metrics and the activity source of Waverless. These names are stable.
/// </summary>
public static class WaverlessTelemetry
{
    /// <summary>Meter for invocations, apps and the node.</summary>
    public const string MeterName = "Waverless.Core";

    /// <summary>Meter for the store.</summary>
    public const string StorageMeterName = "Waverless.Storage";

    /// <summary>Meter for the communication between nodes.</summary>
    public const string TransportMeterName = "Waverless.Transport";

    /// <summary>
    /// Histogram in seconds: time from a request between nodes to its reply, by outcome. The
    /// outcome is <c>answered</c> or an error, such as <c>connection_lost</c>.
    /// </summary>
    internal const string TransportRequestDuration = "waverless.transport.request.duration";

    /// <summary>Activity source for invocations.</summary>
    public const string ActivitySourceName = "Waverless.Core";

    /// <summary>
    /// Histogram in seconds: duration of invocations, by app, function, trigger and outcome.
    /// </summary>
    public const string InvocationDuration = "waverless.invocation.duration";

    /// <summary>Counter: ended invocations, by app, function, trigger and outcome.</summary>
    internal const string Invocations = "waverless.invocation.count";

    /// <summary>
    /// Counter: calls that were rejected before they started, by app, function and reason.
    /// </summary>
    internal const string InvocationsRefused = "waverless.invocation.refused";

    /// <summary>Gauge: running invocations, by app.</summary>
    internal const string InvocationsActive = "waverless.invocation.active";

    /// <summary>Gauge: invocations that wait to start, by app.</summary>
    internal const string InvocationsQueued = "waverless.invocation.queued";

    /// <summary>
    /// Histogram in seconds: duration of cold starts, by app and function. It is the time from the
    /// start of an invocation to the start of the function's own code.
    /// </summary>
    internal const string ColdStartDuration = "waverless.instance.cold_start.duration";

    /// <summary>Gauge: instances that are running an invocation, by app.</summary>
    internal const string InstancesActive = "waverless.instance.active";

    /// <summary>
    /// Histogram in seconds: duration of key-value operations, by app and operation.
    /// </summary>
    internal const string KvDuration = "waverless.kv.operation.duration";

    /// <summary>
    /// Counter in bytes: size of the keys and values accessed, by app and direction (read or written).
    /// </summary>
    internal const string KvBytes = "waverless.kv.bytes";

    /// <summary>Counter: deployments, by outcome (<c>deployed</c> or <c>rejected</c>).</summary>
    internal const string Deployments = "waverless.app.deployments";

    /// <summary>Counter: failed attempts of background work, by kind of work.</summary>
    internal const string BackgroundFailures = "waverless.background.failures";

    /// <summary>Gauge: background tasks that keep failing. 0 on a healthy node.</summary>
    internal const string BackgroundFailing = "waverless.background.failing";

    /// <summary>Counter: workflows that have ended, by app, function and state.</summary>
    internal const string WorkflowsEnded = "waverless.workflow.ended";

    /// <summary>Gauge: workflows that need attention, by app and function.</summary>
    internal const string WorkflowsStuck = "waverless.workflow.stuck";

    /// <summary>Counter: failed attempts of workflow steps, by app and function.</summary>
    internal const string WorkflowStepFailures = "waverless.workflow.step.failures";

    /// <summary>Counter of the events that no run of their workflow has read.</summary>
    internal const string WorkflowUnreadEvents = "waverless.workflow.events.unread";

    /// <summary>Gauge: deployed apps.</summary>
    internal const string Apps = "waverless.app.count";

    /// <summary>Counter in seconds: CPU time of the node's process.</summary>
    internal const string CpuTime = "waverless.node.cpu.time";

    /// <summary>Gauge: processors that the node can use.</summary>
    internal const string CpuCount = "waverless.node.cpu.count";

    /// <summary>Gauge in bytes: memory usage of the node's process.</summary>
    internal const string MemoryUsage = "waverless.node.memory.usage";

    /// <summary>Gauge in bytes: memory of the container or machine.</summary>
    internal const string MemoryLimit = "waverless.node.memory.limit";

    /// <summary>Gauge in bytes: request and response bodies of more than 64 KiB that are in memory.</summary>
    internal const string BufferedBytes = "waverless.node.memory.buffered";

    /// <summary>
    /// Counter: rejected commits, by app and reason, such as <c>quota_exceeded</c>.
    /// </summary>
    internal const string CommitsRefused = "waverless.commit.refused";

    /// <summary>
    /// Counter: runs of atomic functions that ended with a conflict, by app and function.
    /// </summary>
    internal const string TransactionConflicts = "waverless.transaction.conflicts";

    /// <summary>
    /// Gauge: partitions in which an atomic function holds or awaits the exclusive right to commit.
    /// </summary>
    internal const string TransactionTurns = "waverless.transaction.turns";

    /// <summary>Gauge: keys and ranges for which atomic functions queue after a conflict.</summary>
    internal const string TransactionHotKeys = "waverless.transaction.hot_keys";

    /// <summary>Gauge: locks on the node, by state (held or waiting).</summary>
    internal const string Locks = "waverless.lock.count";

    /// <summary>Counter: invocations that found no warm instance, by app.</summary>
    internal const string ColdStarts = "waverless.instance.cold_starts";

    /// <summary>
    /// Counter: invocations that found a warm instance because it was started in advance, by app.
    /// </summary>
    internal const string ColdStartsAvoided = "waverless.instance.cold_starts_avoided";

    /// <summary>Gauge: warm instances on the node.</summary>
    internal const string InstancesWarm = "waverless.instance.warm";

    /// <summary>Gauge: memory of the idle apps that count against the budget for warm apps.</summary>
    internal const string WarmMemory = "waverless.instance.idle_memory";

    /// <summary>Gauge: instances that the node plans to keep warm.</summary>
    internal const string InstancesPlanned = "waverless.instance.planned";

    /// <summary>
    /// Counter: apps that were warmed up in advance, because a chain of function calls was likely to
    /// reach them.
    /// </summary>
    internal const string ChainsAhead = "waverless.chain.ahead";

    /// <summary>Gauge: functions and apps for which the node has statistics.</summary>
    internal const string FunctionsKnown = "waverless.function.known";

    /// <summary>Counter: invocations that were written to the history.</summary>
    internal const string HistoryKept = "waverless.history.kept";

    /// <summary>
    /// Counter: invocations that could not be written to the history, by reason (<c>queue_full</c>
    /// or <c>store_failed</c>).
    /// </summary>
    internal const string HistoryDropped = "waverless.history.dropped";

    /// <summary>Gauge in bytes: size of the invocation history.</summary>
    internal const string HistorySize = "waverless.history.size";

    /// <summary>Meter for waiting and failed events.</summary>
    public const string EventsMeterName = "Waverless.Events";

    /// <summary>Gauge: waiting and running events, by app.</summary>
    internal const string EventBacklog = "waverless.event.backlog";

    /// <summary>Counter: commits that a backlog quota has refused, by app and function.</summary>
    internal const string QuotaRejections = "waverless.event.quota_rejections";

    /// <summary>
    /// Histogram in seconds: how long an event waits for its first run, by app and function. The wait
    /// starts when the event is committed or becomes due.
    /// </summary>
    internal const string EventLag = "waverless.event.lag";

    /// <summary>Gauge in seconds: waiting time of the oldest event in memory, by app.</summary>
    internal const string EventAge = "waverless.event.age";

    /// <summary>Gauge: waiting events of a function.</summary>
    internal const string QueueWaiting = "waverless.queue.waiting";

    /// <summary>Gauge in seconds: longest wait of a function's events.</summary>
    internal const string QueueAge = "waverless.queue.age";

    /// <summary>Gauge: 1 while a pause or a named limit holds back a function's events.</summary>
    internal const string QueueHeld = "waverless.queue.held";

    /// <summary>Gauge: waiting events of the node's 20 largest fairness keys.</summary>
    internal const string QueueKeyWaiting = "waverless.queue.key.waiting";

    /// <summary>Gauge in seconds: longest wait of the node's 20 largest fairness keys.</summary>
    internal const string QueueKeyAge = "waverless.queue.key.age";

    /// <summary>Gauge: paused apps, functions, timers and keys in the cluster.</summary>
    internal const string Pauses = "waverless.flow.pauses";

    /// <summary>
    /// Gauge in bytes: memory that the fullest event queue of an app uses for events, by app.
    /// </summary>
    internal const string LaneBytes = "waverless.event.lane.size";

    /// <summary>Gauge: delayed messages in an app's fullest partition, by app.</summary>
    internal const string Delayed = "waverless.event.delayed";

    /// <summary>Gauge: stored idempotency keys in an app's fullest partition, by app.</summary>
    internal const string IdempotencyKeys = "waverless.idempotency.count";

    /// <summary>Gauge: active watches.</summary>
    internal const string Watches = "waverless.watch.count";

    /// <summary>Gauge: threads in the pool that runs synchronous functions.</summary>
    internal const string GuestThreads = "waverless.thread.count";

    /// <summary>Histogram of the durations of guests' HTTP requests, by app and outcome.</summary>
    internal const string OutboundDuration = "waverless.outbound.duration";

    /// <summary>Gauge of the bytes in the temporary files of running WebAssembly functions.</summary>
    internal const string WasmTempSize = "waverless.wasm.temp.size";

    /// <summary>Gauge of the memory of the lists in calls through Wasmtime's component API.</summary>
    internal const string WasmListsSize = "waverless.wasm.lists.size";

    /// <summary>Gauge: work items queued in the thread pool that runs synchronous functions.</summary>
    internal const string GuestQueue = "waverless.thread.queue";

    /// <summary>Gauge: threads of the .NET thread pool that events occupy, by state.</summary>
    internal const string EventThreads = "waverless.event.threads";

    /// <summary>Gauge: timers in an app's fullest partition, by app.</summary>
    internal const string Timers = "waverless.timer.count";

    /// <summary>Counter: occurrences of timers that have started no run, by app and function.</summary>
    internal const string TimersMissed = "waverless.timer.missed";

    /// <summary>Counter: failed attempts to process an event, by app, function and error.</summary>
    internal const string EventFailures = "waverless.event.failures";

    /// <summary>Counter: runs of events that used no attempt, by app, function and reason.</summary>
    internal const string EventReruns = "waverless.event.reruns";

    /// <summary>Gauge in bytes: the node's memory for events, by state (waiting or running).</summary>
    internal const string EventBytes = "waverless.event.memory.size";

    /// <summary>Counter: events that a later event with the same debounce key has replaced.</summary>
    internal const string EventsAbsorbed = "waverless.event.absorbed";

    /// <summary>Counter: messages with an ordering key that later messages can overtake.</summary>
    internal const string EventsUnordered = "waverless.event.unordered";

    /// <summary>Gauge: dead letters, by app.</summary>
    internal const string DeadLetterCount = "waverless.deadletter.count";

    /// <summary>Gauge in seconds: age of the oldest dead letter, by app.</summary>
    internal const string DeadLetterAge = "waverless.deadletter.age";

    /// <summary>Gauge in bytes: size of the dead letters, by app.</summary>
    internal const string DeadLetterBytes = "waverless.deadletter.bytes";

    /// <summary>
    /// Gauge: functions that are suspended because there is no room for more dead letters, by app.
    /// </summary>
    internal const string SuspendedFunctions = "waverless.event.suspended";

    /// <summary>
    /// Gauge: event-triggered invocations that are still running after their time limit, by app.
    /// </summary>
    internal const string OverdueRuns = "waverless.event.overdue";

    /// <summary>Counter: new dead letters, by app, function and error.</summary>
    internal const string DeadLettersAdded = "waverless.deadletter.added";

    /// <summary>
    /// Counter: removed dead letters, by app and <c>how</c> (replayed, dropped or expired).
    /// </summary>
    internal const string DeadLettersRemoved = "waverless.deadletter.removed";

    /// <summary>Counter: cost of the started runs, by named limit.</summary>
    internal const string LimitStarted = "waverless.limit.started";

    /// <summary>Counter: refused attempts to start a run, by named limit.</summary>
    internal const string LimitRefusals = "waverless.limit.refusals";

    /// <summary>Gauge: cost of the current runs, by named limit.</summary>
    internal const string LimitRunning = "waverless.limit.running";

    /// <summary>Gauge: keys in memory, by named limit.</summary>
    internal const string LimitKeys = "waverless.limit.keys";

    /// <summary>Gauge: open circuits, by named limit.</summary>
    internal const string LimitOpenCircuits = "waverless.limit.open_circuits";

    /// <summary>
    /// Gauge: queued events that are held in memory, by app and state (ready, postponed or delayed).
    /// </summary>
    internal const string EventMemory = "waverless.event.memory";

    /// <summary>
    /// Gauge: event queues of long-running functions, by state (running, or waiting for a thread).
    /// </summary>
    internal const string LongDrains = "waverless.event.long_drains";

    /// <summary>Gauge: parked events, by app.</summary>
    internal const string ParkedCount = "waverless.event.parked";
}
