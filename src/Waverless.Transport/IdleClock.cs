namespace Waverless.Transport;

/// <summary>
/// Measures the time since data last arrived from another node. The class counts timer ticks
/// instead of reading a clock. Otherwise, a pause of this process would make all other nodes appear
/// to have failed. Only one thread may call <see cref="Tick"/>. Any thread may call
/// <see cref="End"/>.
/// </summary>
internal sealed class IdleClock
{
    private bool _hasHeard;
    private int _ticks;

    /// <summary>Resets the idle time. Called when data has arrived.</summary>
    public void End() => Volatile.Write(ref _hasHeard, true);

    /// <summary>Counts a tick and returns the idle time.</summary>
    public TimeSpan Tick()
    {
        if (Volatile.Read(ref _hasHeard))
        {
            Volatile.Write(ref _hasHeard, false);
            _ticks = 0;
        }
        else
        {
            _ticks++;
        }

        return TransportNode.TickEvery * _ticks;
    }
}
