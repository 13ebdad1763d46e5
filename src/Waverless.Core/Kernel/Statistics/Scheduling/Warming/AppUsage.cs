namespace Waverless.Scheduling.Warming;

/// <summary>
/// The measurements and the state of an app from which <see cref="WarmPolicy"/> decides. Not
/// thread-safe.
/// </summary>
internal sealed class AppUsage
{
    public IdleHistogram IdleTimes { get; } = new();

    /// <summary>Time of the last use in Unix milliseconds. 0 if the app was never used.</summary>
    public long LastUsedMs { get; set; }

    /// <summary>Memory of the warm app. An assumption until the memory has been measured.</summary>
    public long Bytes { get; set; } = 64L << 20;

    /// <summary>Duration of a start. An assumption until a start has been measured.</summary>
    public long StartMs { get; set; } = 3_000;

    /// <summary>Time before an expected call at which the app starts.</summary>
    public long LeadMs => 1_000 + (3 * StartMs);

    public bool IsWarm { get; set; }

    /// <summary>
    /// Time since the last use or the deployment. Null if the app has been cold since then.
    /// </summary>
    public long? RecentMs { get; set; }

    /// <summary>Whether the deployment has started the app, and no call has arrived yet.</summary>
    public bool IsNew { get; set; }

    /// <summary>The configured idle timeout. Null if the idle times decide.</summary>
    public long? IdleTimeoutMs { get; set; }

    /// <summary>
    /// Number of hops from a running function to the app. 0 for a due timer or message, and null if no
    /// call is announced.
    /// </summary>
    public int? Hops { get; set; }

    /// <summary>Whether the app may be started in advance.</summary>
    public bool CanStart { get; set; } = true;

    /// <summary>Whether the app should be warm according to the last plan.</summary>
    public bool IsWanted { get; set; }

    /// <summary>Records that the app is in use.</summary>
    /// <param name="nowMs">Current time in Unix milliseconds.</param>
    /// <param name="noticeMs">Time since the call was announced. 0 if it was not announced.</param>
    public void RecordUse(long nowMs, long noticeMs)
    {
        var idleMs = nowMs - LastUsedMs;
        if (LastUsedMs > 0 && idleMs >= WarmLimits.IdleMsMin)
        {
            IdleTimes.Add(idleMs, noticeMs > StartMs && idleMs > WarmLimits.UnloadMsMin);
        }

        (LastUsedMs, IsNew) = (nowMs, false);
    }
}
