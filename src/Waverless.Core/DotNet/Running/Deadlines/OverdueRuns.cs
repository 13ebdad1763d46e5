using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Functions that were started by an event and are still running after their deadline. Their events
/// are retried only after the functions have ended. Thread-safe.
/// </summary>
/// <param name="time">Clock of the node.</param>
/// <param name="log">Receives a warning for each of these functions.</param>
internal sealed class OverdueRuns(TimeProvider time, ILogger log)
{
    /// <summary>
    /// Grace period after a function's token was cancelled. A warning is logged if the function runs
    /// longer.
    /// </summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<ulong, FunctionAddress> _runs = new();

    /// <summary>Addresses of the overdue functions, with one entry per invocation.</summary>
    public IReadOnlyCollection<FunctionAddress> Functions => [.. _runs.Values];

    /// <summary>Returns whether the deadline of an invocation and its grace period have passed.</summary>
    public bool IsOverdue(Invocation call) =>
        time.GetElapsedTime(call.Deadline.Timestamp, PausableClock.For(time).GetTimestamp())
        >= GracePeriod;

    /// <summary>Lists an invocation and logs it, unless it is listed.</summary>
    public void Add(Invocation call)
    {
        if (_runs.TryAdd(call.Id, call.Address))
        {
            log.FunctionOverdue(call.Address, call.Id, call.Function.Limits.Timeout);
        }
    }

    public void Remove(Invocation call) => _runs.TryRemove(call.Id, out _);

    /// <summary>
    /// Waits for a function whose token was cancelled. Reports the function as overdue if
    /// it is still running <see cref="GracePeriod"/> after its deadline.
    /// </summary>
    /// <param name="running">Completes when the function has ended or failed.</param>
    /// <param name="call">Invocation of the function.</param>
    /// <param name="ct">Stops waiting.</param>
    public async ValueTask WaitAsync(Task running, Invocation call, CancellationToken ct)
    {
        if (
            call.Run is { IsCancelled: true }
            && call.Deadline.Remaining(time) is { Ticks: > 0 } left
        )
        {
            try
            {
                await running.WithinAsync(left, time, ct);
            }
            catch (Exception)
            {
                // The checks below distinguish a stop, a failure and the deadline.
            }
        }

        if (ct.IsCancellationRequested || await TryWaitForEndAsync(running))
        {
            return;
        }

        Add(call);
        try
        {
            await running.OrCancelledAsync(ct);
        }
        catch (Exception)
        {
            // Either the node is stopping, or the function threw. The caller gets the exception
            // when it awaits the function.
        }

        Remove(call);
    }

    /// <summary>
    /// Waits for a function to end, and returns whether it ended within <see cref="GracePeriod"/>.
    /// </summary>
    /// <param name="running">Completes when the function has ended or failed.</param>
    /// <param name="delay">Time until the grace period starts.</param>
    public async ValueTask<bool> TryWaitForEndAsync(Task running, TimeSpan delay = default)
    {
        try
        {
            await running.WithinAsync(delay + GracePeriod, time);
        }
        catch (Exception)
        {
            // Either the wait timed out, or the function threw. The caller gets the function's
            // exception when it awaits the function.
        }

        return running.IsCompleted;
    }
}
