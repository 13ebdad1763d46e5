using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.History;
using Waverless.Kv.Transfer;
using Waverless.Scheduling.Warming;

namespace Waverless.Invocations;

/// <summary>
/// Notifies all components that track invocations: scheduling, warming, metrics, traces, statistics
/// and the history. Disabled components cost almost nothing.
/// </summary>
internal sealed class InvocationListeners(
    AppWarming warming,
    InvocationMetrics metrics,
    InvocationSpans spans,
    IInvocationObserver? observer,
    ILoggerFactory loggers,
    TimeProvider time
)
{
    private readonly ConcurrentDictionary<FunctionAddress, ILogger> _loggers = new();
    private readonly double _microsPerTick = 1e6 / time.TimestampFrequency;

    /// <summary>Statistics of completed invocations, by function and time.</summary>
    public required RunStatistics Runs { get; init; }

    /// <summary>
    /// Selects and records invocations for the history. Null if the history is disabled.
    /// </summary>
    public HistoryRecorder? Recorder { get; init; }

    /// <summary>The recorded invocations. Null if the history is disabled.</summary>
    public InvocationHistory? History { get; init; }

    /// <summary>Measures the load of shards. Null unless shards move by load.</summary>
    public ShardMeter? ShardMeter { get; init; }

    /// <summary>Explains where calls run. Null on a single node.</summary>
    public ICallRouter? Router { get; init; }

    private ILogger Logger => field ??= loggers.CreateLogger("Waverless.Invocations");

    /// <summary>Converts ticks of the node's clock to microseconds.</summary>
    public double MicrosOf(long ticks) => ticks * _microsPerTick;

    public ILogger LoggerOf(FunctionAddress function) =>
        _loggers.GetOrAdd(
            function,
            static (address, factory) => factory.CreateLogger($"Waverless.Functions.{address}"),
            loggers
        );

    /// <summary>Releases the loggers and statistics of a removed app.</summary>
    public void Remove(string app)
    {
        Runs.Remove(app);
        foreach (var function in _loggers.Keys.Where(function => function.App == app))
        {
            _loggers.TryRemove(function, out _);
        }
    }

    /// <summary>Returns the fault that a test injects into an invocation.</summary>
    public InvocationFault FaultOf(Invocation call) =>
        observer?.FaultOf(call) ?? InvocationFault.None;

    /// <summary>Records a call that was rejected before it started. Returns the given result.</summary>
    public InvocationResult Rejected(DeployedFunction function, in InvocationResult response)
    {
        metrics.Rejected(function, response.Status);
        return response;
    }

    /// <summary>Records the start of an invocation.</summary>
    /// <param name="function">Function that runs.</param>
    /// <param name="call">The invocation.</param>
    /// <param name="activity">
    /// The invocation's span, which becomes the current activity. Null if the invocation is not
    /// traced.
    /// </param>
    /// <returns>True if the invocation is a cold start.</returns>
    public bool Began(DeployedFunction function, in FunctionCall call, out Activity? activity)
    {
        if (call.Rerun is null)
        {
            metrics.Began(function, call);
        }

        observer?.Began(call.Invocation);
        call.Invocation.IsMetered =
            ShardMeter is not null && FollowsPartition(function, call.Invocation);
        if (call.Invocation.IsMetered)
        {
            ShardMeter!.Began(call.Invocation.Home);
        }

        var isCold = warming.OnStarted(function, call.Invocation);
        activity = spans.Begin(call.Invocation, isCold);
        return isCold;
    }

    /// <summary>Records the duration of a cold start, up to the start of the function's own code.</summary>
    public void StartedCold(DeployedFunction function, long ticks) =>
        metrics.StartedCold(function, ticks);

    /// <summary>Records the end of an invocation.</summary>
    public void Ended(in InvocationEnd end)
    {
        observer?.Ended(end);
        if (end.Call.IsMetered)
        {
            ShardMeter!.Ended(end.Call.Home, end.At - end.Ticks, end.Micros);
        }

        // Under load, the wait for a thread would keep a short function from ever running inline.
        end.Function.Statistics.RecordRun(end.Ticks - end.Call.QueuedTicks);
        if (end.HasWaited)
        {
            end.Function.Statistics.RecordBlocked();
        }

        if (!end.Function.IsStateless)
        {
            var app = end.Function.App;
            app.Loads.Record(end.Call.Home.Number, app.Partitions.Count, end.At, end.Ticks);
        }

        warming.Statistics.RecordRun(end);
        end.Function.Relations?.OnEnded(end.Micros);
        if (!end.IsConflict)
        {
            metrics.Ended(end);
        }

        if (end.Activity is { } activity)
        {
            if (Router is not null && activity.IsAllDataRequested)
            {
                activity.SetTag(
                    "waverless.placement",
                    PlacementReasons.NameOf(end.PlacementBy(Router))
                );
                activity.SetTag("waverless.fetched.bytes", end.FetchedBytes);
            }

            // End the span after the metrics, because their exemplars refer to the current span.
            InvocationSpans.End(activity, end.Result.Status);
        }

        if (end.IsConflict)
        {
            // The function runs again after a commit conflict. Statistics and history count only the
            // last run.
            end.Function.Statistics.RecordConflict();
            return;
        }

        Runs.Ended(end);
        Recorder?.Ended(end, Router);

        // Work with checkpoints takes several runs, and reports its own outcome.
        if (!end.IsHandled && !end.Call.IsDryRun && !end.Call.Function.Traits.HasCheckpoints)
        {
            end.Function.Failures.Record(end.Result, end.Call.Trigger);
        }

        if (
            end is { Result.IsCompleted: false, IsHandled: false }
            && end.Call is { Trigger: TriggerKind.Http or TriggerKind.Host, IsDryRun: false }
            && !end.Call.Function.Traits.IsHostCode
            && NeedsLog(end.Result)
        )
        {
            Logger.CallFailed(end.Call.Address, end.Call.Id, end.Result.Status, end.Result.Error);
        }
    }

    /// <summary>
    /// Returns whether the function has caused a failure whose reason an HTTP response can hide. An
    /// exception of the function's own code has a stack trace, and is logged by its runtime.
    /// </summary>
    private static bool NeedsLog(in InvocationResult result) =>
        result.Status switch
        {
            InvocationStatus.PermissionDenied => result is { HttpStatus: not 403, IsDenied: false },
            InvocationStatus.Failed => result.StackTrace is null,
            InvocationStatus.TooLarge
            or InvocationStatus.TooManyReads
            or InvocationStatus.Diverged
            or InvocationStatus.Trapped
            or InvocationStatus.StackExhausted
            or InvocationStatus.OutOfMemory => true,
            _ => false,
        };

    /// <summary>Returns whether a run would follow its partition to another node.</summary>
    private static bool FollowsPartition(DeployedFunction function, Invocation call) =>
        !function.IsStateless
        && call.Request
            is not ({ Exchange: not null } or { Sink.IsNeeded: true } or { Code: not null });
}
