namespace Waverless.Scheduling.Warming;

/// <summary>Computes how many instances of each app a node keeps warm.</summary>
internal static class WarmPlan
{
    /// <summary>
    /// Returns how many instances an app needs, given its mean concurrency. The result is the mean
    /// plus one standard deviation, rounded up and limited to the range from 1 to
    /// <c>WarmLimits.AppInstancesMax</c>. The method assumes a Poisson distribution.
    /// </summary>
    public static int InstancesOf(double concurrency)
    {
        var wanted = Math.Ceiling(concurrency + Math.Sqrt(concurrency));
        return (int)Math.Clamp(wanted, 1, WarmLimits.AppInstancesMax);
    }

    /// <summary>
    /// Reduces the wanted instance counts to fit the node's limit for warm instances. Each app first gets
    /// one instance, in the given order. The remaining instances are then distributed in the same order.
    /// </summary>
    /// <param name="wanted">
    /// The number of instances of each app, highest demand first. It is changed in place.
    /// </param>
    public static void TrimToLimit(Span<int> wanted)
    {
        var left = WarmLimits.NodeInstancesMax;
        foreach (ref var app in wanted)
        {
            app = left > 0 ? app : 0;
            left -= app > 0 ? 1 : 0;
        }

        foreach (ref var app in wanted)
        {
            var more = Math.Min(Math.Max(0, app - 1), left);
            app = app > 0 ? 1 + more : 0;
            left -= more;
        }
    }
}
