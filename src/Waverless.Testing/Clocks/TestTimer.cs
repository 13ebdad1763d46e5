using Waverless.Testing.Records;

namespace Waverless.Testing.Clocks;

/// <summary>A timer of the <see cref="TestClock"/>.</summary>
internal sealed class TestTimer : ITimer
{
    private readonly TestClock _clock;
    private readonly TimerCallback _callback;
    private readonly object? _state;
    private readonly long _number;
    private readonly ExecutionContext? _context = ExecutionContext.Capture();
    private ITimer? _systemTimer;
    private volatile bool _isDisposed;

    public TestTimer(TestClock clock, TimerCallback callback, object? state, long number)
    {
        (_clock, _callback, _state, _number) = (clock, callback, state, number);
        var assembly = callback.Method.DeclaringType?.Assembly.GetName().Name ?? "";
        IsNodeTimer =
            assembly == "Waverless" || assembly.StartsWith("Waverless.", StringComparison.Ordinal);
        IsFunctionTimer = !IsNodeTimer && FunctionThreads.IsInFunction;
    }

    /// <summary>Orders timers by due time, and those with the same time by their creation.</summary>
    public static IComparer<TestTimer> ByDueTime { get; } =
        Comparer<TestTimer>.Create(
            static (one, other) =>
                (one.DueTicks, one._number).CompareTo((other.DueTicks, other._number))
        );

    /// <summary>Whether the timer belongs to the node itself and not to the application.</summary>
    public bool IsNodeTimer { get; }

    /// <summary>Whether a function created the timer, for example to wait for a delay.</summary>
    public bool IsFunctionTimer { get; }

    /// <summary>
    /// Next due time in ticks. Changed only while the timer is not in a sorted set.
    /// </summary>
    public long DueTicks { get; set; }

    /// <summary>Time between two callbacks. Not positive if the timer fires once.</summary>
    public TimeSpan Period { get; set; }

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(dueTime, Timeout.InfiniteTimeSpan);
        ArgumentOutOfRangeException.ThrowIfLessThan(period, Timeout.InfiniteTimeSpan);
        if (_isDisposed)
        {
            return false;
        }

        if (!_clock.TrySet(this, dueTime, period))
        {
            Period = period;
            UseSystemTimer(dueTime);
        }

        return true;
    }

    /// <summary>Switches to a system timer, which runs in real time.</summary>
    public void UseSystemTimer(TimeSpan dueTime)
    {
        var timer = new Timer(static self => ((TestTimer)self!).Fire(), this, -1, -1);
        Interlocked.Exchange(ref _systemTimer, timer)?.Dispose();
        if (_isDisposed)
        {
            timer.Dispose();
            return;
        }

        // System timers support intervals of up to about 49 days. No test waits that long.
        var longest = TimeSpan.FromDays(40);
        var period = Period > TimeSpan.Zero && Period < longest ? Period : Timeout.InfiniteTimeSpan;
        timer.Change(dueTime < longest ? dueTime : longest, period);
    }

    public void Fire()
    {
        if (_isDisposed)
        {
            return;
        }

        if (_context is null)
        {
            _callback(_state);
        }
        else
        {
            ExecutionContext.Run(
                _context,
                static self => ((TestTimer)self!)._callback(((TestTimer)self)._state),
                this
            );
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        _clock.Remove(this);
        Volatile.Read(ref _systemTimer)?.Dispose();
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return default;
    }
}
