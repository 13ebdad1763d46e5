namespace Waverless.Cluster.Routing;

/// <summary>
/// Limits how long a call keeps trying to reach a node. If an attempt fails after reaching a node, the
/// time limit starts again.
/// </summary>
internal sealed class ReachBudget(TimeProvider time)
{
    private long _since = time.GetTimestamp();

    /// <summary>Timeout for connecting in the next attempt.</summary>
    public TimeSpan ConnectTimeout =>
        Remaining < OwnerRequestLimits.ConnectTimeout
            ? Remaining
            : OwnerRequestLimits.ConnectTimeout;

    private TimeSpan Remaining
    {
        get
        {
            var left = OwnerRequestLimits.ReachTimeout - time.GetElapsedTime(_since);
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }

    /// <summary>Returns whether there is time for another attempt after a failed one.</summary>
    /// <param name="wasSent">Whether a node has received the call and may have started it.</param>
    /// <param name="pause">The delay before the next attempt.</param>
    public bool CanRetry(bool wasSent, TimeSpan pause)
    {
        if (wasSent)
        {
            _since = time.GetTimestamp();
        }

        return Remaining > pause;
    }
}
