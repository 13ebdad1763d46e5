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
    private bool _isUsed;

    /// <summary>Whether an invocation has run since the app was last cold.</summary>
    public bool HasRun => Volatile.Read(ref _used) > 0;

    /// <summary>Number of warm instances.</summary>
    public int Instances => Volatile.Read(ref _instances);

    /// <summary>
    /// Number of references to the app that are held to start or stop instances, not by invocations.
    /// </summary>
    public int Changes { get; set; }

    /// <summary>The app's measurements. Null if the node does not predict the app's calls.</summary>
    public AppUsage? Usage { get; set; }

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

        active = Math.Clamp(active - Changes, 1, WarmLimits.AppInstancesMax);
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
}
