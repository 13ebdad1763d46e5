using Waverless.Flow;
using Waverless.Invocations;

namespace Waverless.Events;

/// <summary>Applies the outcome of a run to an event's record and named limits.</summary>
internal static class EventOutcomes
{
    private const long OutageDelayMsMax = 15 * TimeSpan.MillisecondsPerMinute;
    private const int AgesPerDelay = 8;

    /// <summary>Reports the run of an event, or of the batch that begins with it, to its limits.</summary>
    public static void Report(
        this PendingEvent pending,
        EventBatch? batch,
        in FunctionOutcome? outcome,
        in EventTarget function
    )
    {
        if (pending.Permit is { } permit && outcome is { Result: var result })
        {
            permit.Report(batch?.Summarize(result) ?? result, function.Retry);
        }
    }

    /// <summary>Returns the due time after a failure in an outage. Null if it uses an attempt.</summary>
    /// <remarks>
    /// The delay outlasts the pause and grows with the event's age. Otherwise, events that always fail
    /// could be the only probes, and the circuit would never close.
    /// </remarks>
    public static long? DueAfterOutage(this PendingEvent pending, long nowMs, bool isLast) =>
        pending.Permit?.PauseAfter(
            pending.Id,
            pending.Record.Attempt + 1,
            isLast,
            pending.IsOrdered
        )
            is { } pause
            ? nowMs
                + (long)pause.TotalMilliseconds
                + Math.Clamp(
                    (nowMs - pending.Record.CreatedMs) / AgesPerDelay,
                    1,
                    Math.Max(
                        OutageDelayMsMax,
                        (long)pending.Permit.Outage.TotalMilliseconds / AgesPerDelay
                    )
                )
            : null;
}
