namespace Waverless.Cli.Hosts;

/// <summary>Counts its timers, which fire after a hundredth of their time.</summary>
internal sealed class HastyTime : TimeProvider
{
    private int _timers;

    public int Timers => Volatile.Read(ref _timers);

    public override ITimer CreateTimer(
        TimerCallback callback,
        object? state,
        TimeSpan dueTime,
        TimeSpan period
    )
    {
        Interlocked.Increment(ref _timers);
        return base.CreateTimer(callback, state, dueTime / 100, period);
    }
}
