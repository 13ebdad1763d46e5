using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Scheduling.Characters;
using Waverless.Scheduling.Loads;

namespace Waverless.Scheduling.Warming;

/// <summary>
/// Contains the function statistics, the load measurement and the warm instances of a node.
/// </summary>
internal sealed class AppWarming : IDisposable
{
    private readonly WarmMetrics _metrics;

    public AppWarming(
        AppCatalog catalog,
        LoadGauge gauge,
        WarmMetrics metrics,
        TimeProvider time,
        TaskScheduler scheduler,
        BackgroundHealth health,
        ILogger logger
    )
    {
        Statistics = new FunctionStatisticsTable(time);
        Keeper = new WarmKeeper(catalog, Statistics, time, scheduler, logger);
        Chains = new ChainWarmer(catalog, Keeper, time);
        Gauge = gauge;
        Monitor = new LoadMonitor(Statistics, Keeper, gauge, time, scheduler, health);
        _metrics = metrics;
        _metrics.Observe(Keeper, Chains, Statistics);
    }

    public FunctionStatisticsTable Statistics { get; }

    public WarmKeeper Keeper { get; }

    public ChainWarmer Chains { get; }

    public LoadGauge Gauge { get; }

    public LoadMonitor Monitor { get; }

    /// <summary>
    /// Called when a function starts. Must be fast, because it runs for each invocation.
    /// </summary>
    /// <returns>Whether the invocation is a cold start.</returns>
    public bool OnStarted(DeployedFunction function)
    {
        if (function.Profile is not { IsRemoved: false })
        {
            function.Profile = Statistics.Of(function.Address);
        }

        Monitor.Wake();
        var start = function.App.Warmth.OnStarted(function.App.Active);
        if (start != WarmStart.Warm)
        {
            _metrics.Started(start, function.Address.App);
        }

        if (function.Profile is { NextApps.IsEmpty: false } profile)
        {
            Chains.OnStarted(profile);
        }

        return start == WarmStart.Cold;
    }

    public void Dispose() => Monitor.Dispose();
}
