namespace Waverless.Hosting.Threads;

/// <summary>
/// System time with timers that fire at most about one millisecond late. The timers of the .NET
/// runtime can be 4 ms late, because they use the kernel's coarse clock.
/// </summary>
/// <remarks>
/// One thread waits for the earliest timer and runs the callbacks, which must return quickly and
/// must not throw. The class is designed for a few timers per partition, not for one timer per
/// call. Thread-safe.
/// </remarks>
internal sealed class PreciseTimeProvider : TimeProvider, IDisposable
{
    private readonly object _lock = new();
    private readonly SortedSet<Alarm> _armed = new(Alarm.ByDueTime);
    private Thread? _thread;
    private long _lastId;
    private bool _disposed;

    /// <summary>Number of timers that are scheduled to fire.</summary>
    public int ArmedCount
    {
        get
        {
            lock (_lock)
            {
                return _armed.Count;
            }
        }
    }

    /// <inheritdoc />
    public override ITimer CreateTimer(
        TimerCallback callback,
        object? state,
        TimeSpan dueTime,
        TimeSpan period
    )
    {
        ArgumentNullException.ThrowIfNull(callback);
        var alarm = new Alarm(this, () => callback(state), Interlocked.Increment(ref _lastId));
        alarm.Change(dueTime, period);
        return alarm;
    }

    /// <summary>Cancels all timers and ends the thread.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _disposed = true;
            _armed.Clear();
            Monitor.PulseAll(_lock);
        }
    }

    private bool Set(Alarm alarm, TimeSpan? wait, TimeSpan? period)
    {
        lock (_lock)
        {
            _armed.Remove(alarm);
            if (_disposed || alarm.IsDisposed)
            {
                return false;
            }

            alarm.Period = period;
            if (wait is { } until)
            {
                Arm(alarm, GetTimestamp() + Ticks(until));
            }

            return true;
        }
    }

    private void Arm(Alarm alarm, long moment)
    {
        alarm.DueTimestamp = moment;
        _armed.Add(alarm);
        if (_thread is null)
        {
            _thread = new Thread(Run) { IsBackground = true, Name = "Waverless alarms" };
            _thread.Start();
        }
        else if (_armed.Min == alarm)
        {
            Monitor.Pulse(_lock);
        }
    }

    private void Run()
    {
        while (Next() is { } due)
        {
            due.Fire();
        }
    }

    /// <summary>
    /// Waits for the next timer that is due and returns it. Returns null after the clock has been
    /// disposed.
    /// </summary>
    private Alarm? Next()
    {
        lock (_lock)
        {
            while (!_disposed)
            {
                if (_armed.Min is not { } next)
                {
                    Monitor.Wait(_lock);
                    continue;
                }

                var now = GetTimestamp();
                var rest = next.DueTimestamp - now;
                if (rest > 0)
                {
                    var wait = Math.Ceiling(rest * 1_000.0 / TimestampFrequency);
                    Monitor.Wait(_lock, (int)Math.Min(wait, int.MaxValue));
                    continue;
                }

                _armed.Remove(next);
                if (next.Period is { } period)
                {
                    Arm(next, now + Ticks(period));
                }

                return next;
            }

            return null;
        }
    }

    private long Ticks(TimeSpan time) => (long)(time.TotalSeconds * TimestampFrequency);

    private sealed class Alarm(PreciseTimeProvider clock, Action fire, long id) : ITimer
    {
        public static readonly Comparer<Alarm> ByDueTime = Comparer<Alarm>.Create(
            static (one, other) =>
                (one.DueTimestamp, one.Id).CompareTo((other.DueTimestamp, other.Id))
        );

        public long DueTimestamp { get; set; }

        public TimeSpan? Period { get; set; }

        public bool IsDisposed { get; private set; }

        private long Id { get; } = id;

        public void Fire() => fire();

        public bool Change(TimeSpan dueTime, TimeSpan period) =>
            clock.Set(this, Finite(dueTime), period == TimeSpan.Zero ? null : Finite(period));

        public void Dispose()
        {
            lock (clock._lock)
            {
                IsDisposed = true;
                clock._armed.Remove(this);
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        private static TimeSpan? Finite(TimeSpan time)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(time, Timeout.InfiniteTimeSpan);
            return time == Timeout.InfiniteTimeSpan ? null : time;
        }
    }
}
