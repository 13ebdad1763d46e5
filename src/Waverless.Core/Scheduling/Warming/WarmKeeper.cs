using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Scheduling.Characters;

namespace Waverless.Scheduling.Warming;

/// <summary>
/// Keeps apps warm according to their demand. Also warms an app in advance if a running function is
/// likely to trigger it. Instances start in the background on the node's scheduler.
/// </summary>
/// <remarks>Calls to <see cref="Update"/> must not overlap.</remarks>
internal sealed class WarmKeeper(
    AppCatalog catalog,
    FunctionStatisticsTable characters,
    TimeProvider time,
    TaskScheduler scheduler,
    ILogger logger
)
{
    private readonly ConditionalWeakTable<DeployedApp, AppDemand> _demands = [];
    private long _updatedAt = time.GetTimestamp();
    private int _warming;

    /// <summary>
    /// Whether any app is warm or in use. If true, <see cref="Update"/> must be called again.
    /// </summary>
    public bool HasWork { get; private set; }

    /// <summary>
    /// Number of apps and instances that should be warm according to the last plan.
    /// </summary>
    public (int Apps, int Instances) Planned { get; private set; }

    /// <summary>Number of warm instances on the node.</summary>
    public int Instances => catalog.Current.Apps.Values.Sum(app => app.Warmth.Instances);

    /// <summary>
    /// Measures the demand for each app and plans how many instances it needs. Then starts missing
    /// instances and stops idle ones.
    /// </summary>
    public void Update()
    {
        var now = time.GetTimestamp();
        var seconds = Math.Max(1e-3, time.GetElapsedTime(_updatedAt, now).TotalSeconds);
        _updatedAt = now;
        var apps = new List<(DeployedApp App, AppDemand Demand)>();
        foreach (var app in catalog.Current.Apps.Values)
        {
            var demand = _demands.GetOrCreateValue(app);
            demand.Update(app, seconds);
            apps.Add((app, demand));
        }

        apps.Sort(static (a, b) => ByDemand(a, b));
        var plan = new int[apps.Count];
        for (var i = 0; i < plan.Length; i++)
        {
            var (app, demand) = apps[i];
            var isUsed = app.Warmth.Instances > 0 || demand.Concurrency > 0;
            var idleMax = app.Loaded.Traits.IdleTimeout?.TotalSeconds ?? WarmLimits.IdleSeconds;
            plan[i] =
                isUsed && demand.IdleSeconds < idleMax
                    ? WarmPlan.InstancesOf(demand.Concurrency)
                    : 0;
        }

        WarmPlan.TrimToLimit(plan);
        for (var i = 0; i < plan.Length; i++)
        {
            ApplyPlan(apps[i].App, plan[i]);
        }

        Planned = (plan.Count(instances => instances > 0), plan.Sum());
        HasWork = Planned.Apps > 0;
    }

    /// <summary>
    /// Warms an app that a running function is likely to trigger, and keeps the app warm for a while.
    /// </summary>
    public void Prewarm(DeployedApp app)
    {
        _demands.GetOrCreateValue(app).ResetIdle();
        HasWork = true;
        if (app.Warmth.Instances == 0)
        {
            Warm(app, 1);
        }
    }

    private static int ByDemand(
        (DeployedApp App, AppDemand Demand) one,
        (DeployedApp App, AppDemand Demand) other
    )
    {
        var byDemand = other.Demand.Concurrency.CompareTo(one.Demand.Concurrency);
        return byDemand != 0
            ? byDemand
            : string.CompareOrdinal(one.App.Manifest.Name, other.App.Manifest.Name);
    }

    private void ApplyPlan(DeployedApp app, int planned)
    {
        var warm = app.Warmth.Instances;
        if (planned > warm)
        {
            Warm(app, planned);
        }
        else if (planned < warm && (planned == 0 || app.Active <= planned))
        {
            app.Warmth.TrimTo(planned);
            if (app.TryEnter())
            {
                Start(app, () => app.Loaded.TrimAsync(planned, CancellationToken.None));
            }
        }
    }

    private void Warm(DeployedApp app, int instances)
    {
        if (
            app.Warmth.IsWarming
            || Volatile.Read(ref _warming) >= WarmLimits.WarmingsMax
            || !app.TryEnter()
        )
        {
            return;
        }

        app.Warmth.IsWarming = true;
        Interlocked.Increment(ref _warming);
        Start(app, () => WarmAsync(app, instances));
    }

    private async ValueTask WarmAsync(DeployedApp app, int instances)
    {
        try
        {
            var began = time.GetTimestamp();
            var missing = Math.Max(1, instances - app.Warmth.Instances);
            await app.Loaded.WarmAsync(instances, CancellationToken.None);
            app.Warmth.OnPrewarmed(instances);
            characters.RecordColdStart(
                app.Manifest.Name,
                time.GetElapsedTime(began).TotalMicroseconds / missing
            );
        }
        finally
        {
            app.Warmth.IsWarming = false;
            Interlocked.Decrement(ref _warming);
        }
    }

    /// <summary>
    /// Runs work in the background. The caller must hold a reference to <paramref name="app"/>. This
    /// method releases the reference when the work has ended.
    /// </summary>
    private void Start(DeployedApp app, Func<ValueTask> work) =>
        _ = Task
            .Factory.StartNew(
                async () =>
                {
                    try
                    {
                        await work();
                    }
                    catch (Exception failure) when (failure is not OutOfMemoryException)
                    {
                        Log.WarmingFailed(logger, failure, app.Manifest.Name);
                    }
                    finally
                    {
                        app.Leave();
                    }
                },
                CancellationToken.None,
                TaskCreationOptions.DenyChildAttach,
                scheduler
            )
            .Unwrap();
}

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
