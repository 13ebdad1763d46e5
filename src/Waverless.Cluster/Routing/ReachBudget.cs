namespace Waverless.Cluster.Routing;

/// <summary>
/// Limits how long a call keeps trying to reach a node. If an attempt fails after reaching a node, the
/// time limit starts again. It also does so once after a pause of this process, which is not the fault of
/// the other node.
/// </summary>
internal sealed class ReachBudget(TimeProvider time, ClusterDeadlines deadlines)
{
    private long _since = time.GetTimestamp();
    private bool _hasPaused;

    /// <summary>Timeout for connecting in the next attempt.</summary>
    public TimeSpan ConnectTimeout =>
        Remaining < deadlines.ConnectTimeout ? Remaining : deadlines.ConnectTimeout;

    private TimeSpan Remaining
    {
        get
        {
            var left = deadlines.ReachTimeout - time.GetElapsedTime(_since);
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }

    /// <summary>Returns whether there is time for another attempt after a failed one.</summary>
    /// <param name="wasSent">Whether a node has received the call and may have started it.</param>
    /// <param name="pause">The delay before the next attempt.</param>
    public bool CanRetry(bool wasSent, TimeSpan pause)
    {
        // No attempt to connect outlasts the limit unless its timer is late.
        var isLate =
            !_hasPaused
            && time.GetElapsedTime(_since)
                > deadlines.ReachTimeout + (deadlines.ConnectTimeout / 2);
        if (wasSent || isLate)
        {
            _hasPaused |= !wasSent;
            _since = time.GetTimestamp();
        }

        return Remaining > pause;
    }
}
