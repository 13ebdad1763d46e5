using System.Diagnostics;
using Waverless.Apps;
using Waverless.History;
using Waverless.Nodes;
using Waverless.Scheduling.Warming;

namespace Waverless.Invocations;

/// <summary>
/// Notifies all components that track invocations: scheduling, warming, metrics, traces, statistics
/// and the history. Disabled components cost almost nothing.
/// </summary>
internal sealed class InvocationListeners
{
    private readonly AppWarming _warming;
    private readonly InvocationMetrics _metrics;
    private readonly InvocationSpans _spans;
    private readonly IInvocationObserver? _observer;

    public InvocationListeners(
        NodeParts parts,
        AppCatalog catalog,
        AppWarming warming,
        InvocationSpans spans,
        ulong bootId
    )
    {
        _warming = warming;
        _spans = spans;
        _observer = parts.Observer;
        _metrics = new InvocationMetrics(parts.Meters, parts.Time, parts.Labels);
        _metrics.Observe(catalog);
        Runs = new RunStatistics(parts.Time);
        if (parts.History is { } store)
        {
            var metrics = new HistoryMetrics(parts.Meters, store);
            var queue = new HistoryQueue(store, parts.Scheduler, metrics);
            Recorder = new HistoryRecorder(queue, parts.Settings.NodeId, parts.Time, bootId);
            History = new InvocationHistory(store, queue);
        }
    }

    /// <summary>Statistics of completed invocations, by function and time.</summary>
    public RunStatistics Runs { get; }

    /// <summary>
    /// Selects and records invocations for the history. Null if the history is disabled.
    /// </summary>
    public HistoryRecorder? Recorder { get; }

    /// <summary>The recorded invocations. Null if the history is disabled.</summary>
    public InvocationHistory? History { get; }

    /// <summary>Returns the fault that a test injects into an invocation.</summary>
    public InvocationFault FaultOf(Invocation call) =>
        _observer?.FaultOf(call) ?? InvocationFault.None;

    /// <summary>
    /// Records a call that was refused before it started. Returns the given result.
    /// </summary>
    public InvocationResult Refused(DeployedFunction function, in InvocationResult answer)
    {
        _metrics.Refused(function, answer.Status);
        return answer;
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
            _metrics.Began(function, call);
        }

        _observer?.Began(call.Invocation);
        var isCold = _warming.Began(function);
        activity = _spans.Begin(call.Invocation, isCold);
        return isCold;
    }

    /// <summary>Records the duration of a cold start, up to the start of the function's own code.</summary>
    public void StartedCold(DeployedFunction function, long ticks) =>
        _metrics.StartedCold(function, ticks);

    /// <summary>Records the end of an invocation.</summary>
    public void Ended(in InvocationEnd end)
    {
        _observer?.Ended(end);
        end.Function.Statistics.Ended(end);
        _warming.Characters.Ended(end);
        if (!end.IsConflict)
        {
            _metrics.Ended(end);
        }

        if (end.Activity is { } activity)
        {
            // End the span after the metrics, because their exemplars refer to the current span.
            InvocationSpans.End(activity, end.Result.Status);
        }

        if (end.IsConflict)
        {
            // The function runs again. Statistics and history count only the last run.
            return;
        }

        Runs.Ended(end);
        Recorder?.Ended(end);
    }
}
