using System.Diagnostics;

namespace Waverless.Invocations;

/// <summary>
/// A clock whose timestamps and one-shot timers exclude the time for which a debugger has stopped the
/// process. The time of day and periodic timers are those of the source. Thread-safe.
/// </summary>
/// <remarks>
/// .NET does not report breakpoints. Under a debugger, a heartbeat reads the clock, so a gap between two
/// readings is a pause. The first reading after the gap subtracts it, on whichever thread resumes first.
/// </remarks>
internal sealed class PausableClock(TimeProvider source, Func<bool> isDebugging) : TimeProvider
{
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();

    // The shortest pause, and the interval between two checks for a debugger.
    private readonly long _step = source.TimestampFrequency / 10;

    // Timestamp of the source before which _paused does not change.
    private long _checkedUntil = source.GetTimestamp();
    private long _paused;
    private ITimer? _heartbeat;

    /// <summary>The clock that nodes use in place of the system clock.</summary>
    public static PausableClock OfProcess { get; } = new(System, static () => Debugger.IsAttached);

    public bool IsDebugging => isDebugging();

    /// <summary>Total duration of all pauses.</summary>
    public TimeSpan Paused
    {
        get
        {
            _ = GetTimestamp();
            return GetElapsedTime(0, Volatile.Read(ref _paused));
        }
    }

    public override long TimestampFrequency => source.TimestampFrequency;

    /// <summary>Returns the node's clock for the clock of a host. A custom clock is never paused.</summary>
    public static TimeProvider For(TimeProvider time) => time == System ? OfProcess : time;

    public override DateTimeOffset GetUtcNow() => source.GetUtcNow();

    public override long GetTimestamp()
    {
        // The source is read last, so a pause between these reads leads to the check.
        var (until, paused) = (Volatile.Read(ref _checkedUntil), Volatile.Read(ref _paused));
        var now = source.GetTimestamp();
        return now < until ? now - paused : Check();
    }

    public override ITimer CreateTimer(
        TimerCallback callback,
        object? state,
        TimeSpan dueTime,
        TimeSpan period
    )
    {
        var timer = new PausableTimer(this, source, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    private long Check()
    {
        lock (_lock)
        {
            var (now, isAttached) = (source.GetTimestamp(), isDebugging());
            // A debugger can also attach or detach during the pause.
            if ((isAttached || _heartbeat is not null) && now - _checkedUntil > _step)
            {
                Volatile.Write(ref _paused, _paused + now - _checkedUntil);
            }

            Volatile.Write(
                ref _checkedUntil,
                isAttached ? Math.Max(now, _checkedUntil) : now + _step
            );
            if (!isAttached)
            {
                _heartbeat?.Dispose();
                _heartbeat = null;
            }
            else if (_heartbeat is null)
            {
                using var detached = ExecutionContext.SuppressFlow();
                _heartbeat = source.CreateTimer(
                    _ => Check(),
                    null,
                    HeartbeatInterval,
                    HeartbeatInterval
                );
            }

            return now - _paused;
        }
    }

    private sealed class PausableTimer : ITimer
    {
        private readonly PausableClock _clock;
        private readonly TimerCallback _callback;
        private readonly object? _state;
        private readonly ITimer _timer;
        private long _setAt;
        private long _pausedBefore;

        // Infinite if the timer is periodic or not set.
        private TimeSpan _delay;

        public PausableTimer(
            PausableClock clock,
            TimeProvider source,
            TimerCallback callback,
            object? state
        )
        {
            (_clock, _callback, _state) = (clock, callback, state);
            var never = Timeout.InfiniteTimeSpan;
            _timer = source.CreateTimer(
                static self => ((PausableTimer)self!).Fire(),
                this,
                never,
                never
            );
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_timer)
            {
                (_pausedBefore, _setAt) = (
                    Volatile.Read(ref _clock._paused),
                    _clock.GetTimestamp()
                );
                _delay = period > TimeSpan.Zero ? Timeout.InfiniteTimeSpan : dueTime;
                return _timer.Change(dueTime, period);
            }
        }

        public void Dispose() => _timer.Dispose();

        public ValueTask DisposeAsync() => _timer.DisposeAsync();

        private void Fire()
        {
            lock (_timer)
            {
                var left = _delay - _clock.GetElapsedTime(_setAt);
                if (left > TimeSpan.Zero && Volatile.Read(ref _clock._paused) != _pausedBefore)
                {
                    Change(left, Timeout.InfiniteTimeSpan);
                    return;
                }
            }

            _callback(_state);
        }
    }
}
