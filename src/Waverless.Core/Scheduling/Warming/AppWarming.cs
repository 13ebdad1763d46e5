using Microsoft.Extensions.Logging;
using Waverless.Apps;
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
        ILogger logger
    )
    {
        Characters = new FunctionStatisticsTable(time);
        Keeper = new WarmKeeper(catalog, Characters, time, scheduler, logger);
        Chains = new ChainWarmer(catalog, Keeper, time);
        Gauge = gauge;
        Pulse = new LoadMonitor(Characters, Keeper, gauge, time, scheduler);
        _metrics = metrics;
        _metrics.Observe(Keeper, Chains, Characters);
    }

    public FunctionStatisticsTable Characters { get; }

    public WarmKeeper Keeper { get; }

    public ChainWarmer Chains { get; }

    public LoadGauge Gauge { get; }

    public LoadMonitor Pulse { get; }

    /// <summary>
    /// Called when a function starts. Must be fast, because it runs for each invocation.
    /// </summary>
    /// <returns>Whether the invocation is a cold start.</returns>
    public bool Began(DeployedFunction function)
    {
        if (function.Profile is not { IsForgotten: false })
        {
            function.Profile = Characters.Of(function.Address);
        }

        Pulse.Wake();
        var start = function.App.Warmth.Began(function.App.Active);
        if (start != WarmStart.Warm)
        {
            _metrics.Started(start, function.Address.App);
        }

        if (function.Profile is { NextApps.IsEmpty: false } profile)
        {
            Chains.Began(profile);
        }

        return start == WarmStart.Cold;
    }

    public void Dispose() => Pulse.Dispose();
}
