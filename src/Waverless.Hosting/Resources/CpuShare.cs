namespace Waverless.Hosting;

/// <summary>
/// Measures the share of all processors that this process uses, from 0 to 1. Not thread-safe.
/// </summary>
internal sealed class CpuShare(TimeProvider time)
{
    private long _sampledAt = time.GetTimestamp();
    private TimeSpan _used = Environment.CpuUsage.TotalTime;

    /// <summary>Time since the last call of <see cref="Sample"/>.</summary>
    public TimeSpan Elapsed => time.GetElapsedTime(_sampledAt);

    /// <summary>
    /// Returns the mean CPU usage of this process since the previous call, from 0 to 1.
    /// </summary>
    public double Sample()
    {
        var (now, used) = (time.GetTimestamp(), Environment.CpuUsage.TotalTime);
        var passed = time.GetElapsedTime(_sampledAt, now) * Environment.ProcessorCount;
        var share = passed > TimeSpan.Zero ? (used - _used) / passed : 0;
        (_sampledAt, _used) = (now, used);
        return Math.Clamp(share, 0, 1);
    }
}
