using Waverless.Concurrency;

namespace Waverless.Testing.Clocks;

/// <summary>
/// A clock that stands still until it is moved. Timers fire when the clock reaches their due time.
/// After <see cref="Release"/>, the clock runs at normal speed, so that a host can stop. Thread-safe.
/// </summary>
internal sealed class TestClock(DateTimeOffset start, NodeActivity activity) : TimeProvider
{
    private readonly Lock _lock = new();
    private readonly SortedSet<TestTimer> _waiting = new(TestTimer.ByDueTime);
    private readonly List<TestTimer> _ticking = [];
    private long _now = start.UtcTicks;
    private long _lastNumber;
    private long _releasedAt;
    private bool _isReleased;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <summary>Always UTC, so that tests have the same result on every machine.</summary>
    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    /// <summary>Whether a running function has set a timer.</summary>
    public bool HasFunctionTimer
    {
        get
        {
            lock (_lock)
            {
                return _waiting.Any(timer => timer.IsFunctionTimer);
            }
        }
    }

    private long Now =>
        Volatile.Read(ref _isReleased)
            ? _now + System.GetElapsedTime(_releasedAt).Ticks
            : Volatile.Read(ref _now);

    public override DateTimeOffset GetUtcNow() => new(Now, TimeSpan.Zero);

    public override long GetTimestamp() => Now;

    public override ITimer CreateTimer(
        TimerCallback callback,
        object? state,
        TimeSpan dueTime,
        TimeSpan period
    )
    {
        ArgumentNullException.ThrowIfNull(callback);
        var timer = new TestTimer(this, callback, state, Interlocked.Increment(ref _lastNumber));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>
    /// Moves the clock to the next time at which a timer is due. Returns false, without moving the
    /// clock, if no timer is due at or before <paramref name="limit"/>.
    /// </summary>
    public bool TryMoveToNext(DateTimeOffset limit)
    {
        lock (_lock)
        {
            if (_isReleased || _waiting.Min is not { } next || next.DueTicks > limit.UtcTicks)
            {
                return false;
            }

            _now = Math.Max(_now, next.DueTicks);
            return true;
        }
    }

    /// <summary>
    /// Moves the clock forward and fires the node's periodic timers that are due. Each timer fires
    /// once, even if several periods have passed.
    /// </summary>
    public void MoveTo(DateTimeOffset time)
    {
        TestTimer[] ticking;
        lock (_lock)
        {
            if (_isReleased)
            {
                return;
            }

            _now = Math.Max(_now, time.UtcTicks);
            ticking = [.. _ticking.Where(timer => timer.DueTicks <= _now)];
            foreach (var timer in ticking)
            {
                timer.DueTicks = _now + timer.Period.Ticks;
            }
        }

        foreach (var timer in ticking)
        {
            timer.Fire();
        }
    }

    /// <summary>
    /// Fires the timers that are due, in the order of their due times. Returns whether any of these
    /// timers belongs to the application.
    /// </summary>
    public bool FireDue()
    {
        var isOfApplication = false;
        while (TakeDue() is { } timer)
        {
            if (timer.IsNodeTimer)
            {
                timer.Fire();
            }
            else
            {
                isOfApplication = true;

                // Application callbacks run on another thread, because they may block.
                QueueWork(timer.Fire);
            }
        }

        return isOfApplication;
    }

    /// <summary>Lets the clock run at normal speed from now on.</summary>
    public void Release()
    {
        TestTimer[] timers;
        lock (_lock)
        {
            if (_isReleased)
            {
                return;
            }

            _releasedAt = System.GetTimestamp();
            Volatile.Write(ref _isReleased, true);
            timers = [.. _waiting, .. _ticking];
            _waiting.Clear();
            _ticking.Clear();
        }

        foreach (var timer in timers)
        {
            var left = Math.Max(0, timer.DueTicks - _now);
            timer.UseSystemTimer(TimeSpan.FromTicks(left));
        }
    }

    /// <summary>Sets or stops a timer. Returns false if the clock runs at normal speed.</summary>
    public bool TrySet(TestTimer timer, TimeSpan dueTime, TimeSpan period)
    {
        if (timer.IsFunctionTimer)
        {
            activity.Progress();
        }

        bool isDue;
        lock (_lock)
        {
            if (_isReleased)
            {
                return false;
            }

            _waiting.Remove(timer);
            _ticking.Remove(timer);
            timer.Period = period;
            if (dueTime == Timeout.InfiniteTimeSpan)
            {
                return true;
            }

            timer.DueTicks = _now + dueTime.Ticks;
            if (timer.IsNodeTimer && period > TimeSpan.Zero)
            {
                _ticking.Add(timer);
                return true;
            }

            _waiting.Add(timer);
            isDue = dueTime <= TimeSpan.Zero;
        }

        if (isDue)
        {
            QueueWork(() => FireDue());
        }

        return true;
    }

    public void Remove(TestTimer timer)
    {
        if (timer.IsFunctionTimer)
        {
            // The function continues, also if a timer of the node has cancelled its wait.
            activity.Progress();
        }

        lock (_lock)
        {
            _waiting.Remove(timer);
            _ticking.Remove(timer);
        }
    }

    /// <summary>
    /// Runs work on the thread pool. The node counts as busy until the work has ended.
    /// </summary>
    private void QueueWork(Action work)
    {
        activity.Enter();
        ThreadPool.UnsafeQueueUserWorkItem(
            static item =>
            {
                try
                {
                    item.work();
                }
                finally
                {
                    item.activity.Exit();
                }
            },
            (work, activity),
            preferLocal: false
        );
    }

    private TestTimer? TakeDue()
    {
        lock (_lock)
        {
            if (_waiting.Min is not { } timer || timer.DueTicks > _now)
            {
                return null;
            }

            _waiting.Remove(timer);
            if (timer.Period > TimeSpan.Zero)
            {
                timer.DueTicks += timer.Period.Ticks;
                _waiting.Add(timer);
            }

            return timer;
        }
    }
}
