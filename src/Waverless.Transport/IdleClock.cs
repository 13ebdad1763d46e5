namespace Waverless.Transport;

/// <summary>
/// Measures the time since data last arrived from another node. The class counts timer ticks
/// instead of reading a clock. Otherwise, a pause of this process would make all other nodes appear
/// to have failed. Only one thread may call <see cref="Tick"/>. Any thread may call
/// <see cref="Reset"/>.
/// </summary>
internal sealed class IdleClock
{
    private bool _hasReceived;
    private int _ticks;

    /// <summary>Whether data has arrived since the last tick.</summary>
    public bool HasReceived => Volatile.Read(ref _hasReceived);

    /// <summary>Resets the idle time. Called when data has arrived.</summary>
    public void Reset() => Volatile.Write(ref _hasReceived, true);

    /// <summary>Counts a tick and returns the idle time.</summary>
    public TimeSpan Tick()
    {
        if (Volatile.Read(ref _hasReceived))
        {
            Volatile.Write(ref _hasReceived, false);
            _ticks = 0;
        }
        else
        {
            _ticks++;
        }

        return TransportNode.TickInterval * _ticks;
    }
}
