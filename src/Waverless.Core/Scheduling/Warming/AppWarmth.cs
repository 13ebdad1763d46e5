using Waverless.Apps;

namespace Waverless.Scheduling.Warming;

/// <summary>
/// Estimates how many warm instances an app has on this node. The estimate is based on the number of
/// concurrent invocations and on the number of instances that were started in advance. Thread-safe,
/// but concurrent calls can make the estimate slightly inaccurate.
/// </summary>
internal sealed class AppWarmth
{
    private int _instances;
    private int _used;
    private long _prewarmedAt;
    private bool _isUsed;

    /// <summary>Number of warm instances.</summary>
    public int Instances => Volatile.Read(ref _instances);

    /// <summary>Whether instances are being started in advance.</summary>
    public bool IsWarming { get; set; }

    /// <summary>
    /// Called when an invocation starts. <paramref name="active"/> is the number of running
    /// invocations.
    /// </summary>
    public WarmStart OnStarted(int active)
    {
        if (!Volatile.Read(ref _isUsed))
        {
            Volatile.Write(ref _isUsed, true);
        }

        active = Math.Min(active, WarmLimits.AppInstancesMax);
        if (active <= Volatile.Read(ref _used))
        {
            return WarmStart.Warm;
        }

        var isCold = active > Volatile.Read(ref _instances);
        Volatile.Write(ref _used, active);
        if (isCold)
        {
            Volatile.Write(ref _instances, active);
        }

        return isCold ? WarmStart.Cold : WarmStart.Ahead;
    }

    /// <summary>
    /// Returns whether an invocation has started since the last call of this method.
    /// </summary>
    public bool TakeUse() => Interlocked.Exchange(ref _isUsed, false);

    /// <summary>Called after instances were started in advance.</summary>
    public void OnPrewarmed(int instances)
    {
        if (instances > Volatile.Read(ref _instances))
        {
            Volatile.Write(ref _instances, instances);
        }
    }

    /// <summary>Called when the number of warm instances is reduced.</summary>
    public void TrimTo(int instances)
    {
        if (instances < Volatile.Read(ref _instances))
        {
            Volatile.Write(ref _instances, instances);
            Volatile.Write(ref _used, Math.Min(_used, instances));
        }
    }

    /// <summary>
    /// Returns whether instances of the app may be started in advance now. Returns true at most once
    /// every <paramref name="ticks"/> timestamp ticks, even for concurrent callers.
    /// </summary>
    public bool TryBeginPrewarm(long now, long ticks)
    {
        var before = Volatile.Read(ref _prewarmedAt);
        return (before == 0 || now - before >= ticks)
            && Interlocked.CompareExchange(ref _prewarmedAt, Math.Max(now, 1), before) == before;
    }
}

internal static class AppWarmthAttachment
{
    private static readonly Attachment<AppWarmth> Slot = new();

    extension(DeployedApp app)
    {
        /// <summary>Tracks the app's warm instances on this node.</summary>
        public AppWarmth Warmth =>
            Slot.Find(ref app.Attachments) ?? Slot.Add(ref app.Attachments, new());
    }
}
