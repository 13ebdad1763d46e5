using System.Collections.Concurrent;
using System.Diagnostics;

namespace Waverless.ReleaseNode.Recording;

/// <summary>Starts on a fixed day, so that the recorded data does not expire.</summary>
internal sealed class Clock(DateTimeOffset start) : TimeProvider
{
    private readonly Stopwatch _watch = Stopwatch.StartNew();
    private readonly ConcurrentDictionary<ITimer, Action> _hourly = new();

    public static DateTimeOffset At(int minute) => new(2026, 1, 1, 0, minute, 0, TimeSpan.Zero);

    public override DateTimeOffset GetUtcNow() => start + _watch.Elapsed;

    public override ITimer CreateTimer(
        TimerCallback callback,
        object? state,
        TimeSpan dueTime,
        TimeSpan period
    )
    {
        var inner = base.CreateTimer(
            callback,
            state,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        var timer = new ListedTimer(inner, () => callback(state), _hourly);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Starts the maintenance whose timers have a period of an hour or more.</summary>
    public void FireHourlyTimers() => _hourly.Values.ToList().ForEach(fire => fire());

    private sealed class ListedTimer(
        ITimer inner,
        Action fire,
        ConcurrentDictionary<ITimer, Action> hourly
    ) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            hourly.TryRemove(this, out _);
            if (period >= TimeSpan.FromHours(1))
            {
                hourly[this] = fire;
            }

            return inner.Change(dueTime, period);
        }

        public void Dispose()
        {
            hourly.TryRemove(this, out _);
            inner.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            hourly.TryRemove(this, out _);
            return inner.DisposeAsync();
        }
    }
}
