namespace Waverless.Kv;

/// <summary>Computes the store time of a partition from the system clock.</summary>
internal static class StoreClock
{
    /// <summary>
    /// Maximum time in milliseconds that the system clock may lag behind the latest commit.
    /// </summary>
    /// <remarks>
    /// Up to this limit, store time pauses until the system clock catches up. Beyond this limit,
    /// store time is set back to the system clock.
    /// </remarks>
    public const long SkewMaxMs = 10_000;

    /// <summary>Returns the store time of a commit or a read in Unix milliseconds.</summary>
    /// <param name="newestMs">Store time of the latest commit in Unix milliseconds.</param>
    /// <param name="clockMs">Clock time in Unix milliseconds. 0 if the clock was not read.</param>
    public static long Next(long newestMs, long clockMs) =>
        clockMs != 0 && newestMs - clockMs > SkewMaxMs ? clockMs : Math.Max(newestMs, clockMs);
}
