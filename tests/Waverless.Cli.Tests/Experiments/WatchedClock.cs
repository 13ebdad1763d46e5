using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;

namespace Waverless.Cli.Experiments;

/// <summary>A fake clock that reports the timers that are created.</summary>
internal sealed class WatchedClock : FakeTimeProvider
{
    private readonly Channel<DateTimeOffset> _due = Channel.CreateUnbounded<DateTimeOffset>();

    public TimeSpan Elapsed => GetUtcNow() - Start;

    public override ITimer CreateTimer(
        TimerCallback callback,
        object? state,
        TimeSpan dueTime,
        TimeSpan period
    )
    {
        var timer = base.CreateTimer(callback, state, dueTime, period);
        _due.Writer.TryWrite(GetUtcNow() + dueTime);
        return timer;
    }

    /// <summary>Waits until a timer is created, and returns the time until it fires.</summary>
    public async Task<TimeSpan> NextTimerAsync() =>
        await _due.Reader.ReadAsync(TestContext.Current.CancellationToken) - GetUtcNow();

    /// <summary>Moves the clock from timer to timer until a task has ended.</summary>
    public async Task RunAsync(Task task)
    {
        while (await Task.WhenAny(task, _due.Reader.WaitToReadAsync().AsTask()) != task)
        {
            if (await NextTimerAsync() is { Ticks: > 0 } left)
            {
                Advance(left);
            }
        }

        await task;
    }
}
