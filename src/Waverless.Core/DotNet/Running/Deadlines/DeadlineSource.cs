using Microsoft.Extensions.Logging;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>
/// A reusable cancellation source that is cancelled at a deadline or by the caller's token.
/// </summary>
/// <remarks>
/// A <see cref="CancellationTokenSource"/> with a timer would be unsafe: an exception in a user's
/// callback would end the process, and a late timer could cancel the next invocation.
/// </remarks>
internal sealed class DeadlineSource : IDisposable
{
    // Timers support at most about 49 days. For later deadlines, the timer is started again after
    // this time.
    private static readonly TimeSpan _maxDelay = TimeSpan.FromDays(40);

    private readonly CancellationTokenSource _source = new();
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly ITimer _timer;
    private CancellationTokenRegistration _callerRegistration;
    private Deadline _deadline;

    // Odd while an invocation uses this object. Each state change increments the value, so that a
    // late callback of one invocation cannot affect the next invocation.
    private long _state;

    // Time at which the timer fires, or MaxValue if the timer is not set. The timer stays set after
    // an invocation. The next deadline is usually later, so the next invocation rarely has to change
    // the timer.
    private long _alarm = long.MaxValue;

    public DeadlineSource(TimeProvider time, ILogger log)
    {
        _time = time;
        _log = log;

        // The pooled timer would keep the first invocation in memory, with its payload and history.
        using var detached = ExecutionContext.SuppressFlow();
        _timer = time.CreateTimer(
            static self => ((DeadlineSource)self!).OnTimer(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    public CancellationToken Token => _source.Token;

    /// <summary>
    /// Sets the deadline and the caller's token for an invocation. The object must be new or
    /// successfully reset with <see cref="TryReset"/>.
    /// </summary>
    public void Arm(Deadline due, CancellationToken caller)
    {
        _deadline = due;
        Interlocked.Increment(ref _state);
        _callerRegistration = caller.UnsafeRegister(
            static self => ((DeadlineSource)self!).Fire(),
            this
        );
        if (Volatile.Read(ref _alarm) > due.Timestamp)
        {
            SetTimer(due);
        }
    }

    /// <summary>Removes the deadline and the caller's token after an invocation.</summary>
    /// <returns>
    /// Whether the object can be used again. False if the token was cancelled or is being
    /// cancelled.
    /// </returns>
    public bool TryReset()
    {
        var armed = Volatile.Read(ref _state);
        if ((armed & 1) == 0 || !Disarm(armed))
        {
            _callerRegistration.Unregister();
            return false;
        }

        // Dispose waits for a running callback. The wait is short, because the callback sees the
        // changed state and returns.
        _callerRegistration.Dispose();
        return _source.TryReset();
    }

    /// <summary>
    /// Releases the timer. The token stays valid, because a function may still refer to it.
    /// </summary>
    public void Dispose()
    {
        _callerRegistration.Unregister();
        _timer.Dispose();
    }

    private void OnTimer()
    {
        long armed;
        do
        {
            // Clear _alarm before reading _state, so that an invocation that starts later sets the timer
            // again.
            Interlocked.Exchange(ref _alarm, long.MaxValue);
            armed = Volatile.Read(ref _state);
            if ((armed & 1) == 0)
            {
                return;
            }

            var due = _deadline;
            if (due.Remaining(_time) > TimeSpan.Zero)
            {
                SetTimer(due);
            }
            else if (Disarm(armed))
            {
                Cancel();
                return;
            }

            // If another invocation has started in the meantime, this loop may have set the timer to
            // an outdated deadline. Repeat with the new deadline.
        } while (Volatile.Read(ref _state) != armed);
    }

    private void Fire()
    {
        var armed = Volatile.Read(ref _state);
        if ((armed & 1) == 1 && Disarm(armed))
        {
            Cancel();
        }
    }

    private bool Disarm(long armed) =>
        Interlocked.CompareExchange(ref _state, armed + 1, armed) == armed;

    private void Cancel()
    {
        try
        {
            _source.Cancel();
        }
        catch (AggregateException e)
        {
            _log.CancellationCallbackFailed(e);
        }
    }

    private void SetTimer(Deadline due)
    {
        Interlocked.Exchange(ref _alarm, due.Timestamp);
        var left = due.Remaining(_time);

        // Timers have a resolution of one millisecond. Rounding up avoids a timer that fires too
        // early and has to be set again.
        _timer.Change(
            left >= _maxDelay
                ? _maxDelay
                : TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)),
            Timeout.InfiniteTimeSpan
        );
    }
}
