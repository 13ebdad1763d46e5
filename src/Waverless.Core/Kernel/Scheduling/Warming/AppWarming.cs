using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Scheduling.Characters;
using Waverless.Scheduling.Loads;

namespace Waverless.Scheduling.Warming;

/// <summary>
/// Contains the function statistics, the load measurement and the warm instances of a node.
/// </summary>
internal sealed class AppWarming : IDisposable
{
    private readonly WarmMetrics _metrics;
    private readonly BackgroundHealth _health;

    public AppWarming(
        AppCatalog catalog,
        LoadGauge gauge,
        WarmMetrics metrics,
        WarmSettings settings,
        TimeProvider time,
        TaskScheduler scheduler,
        BackgroundHealth health,
        ILogger logger
    )
    {
        Statistics = new FunctionStatisticsTable(time);
        Keeper = new WarmKeeper(catalog, Statistics, settings, time, scheduler, health, logger);
        Chains = new ChainWarmer(catalog, Keeper);
        Gauge = gauge;
        Monitor = new LoadMonitor(Statistics, Keeper, gauge, time, scheduler, health);
        (_metrics, _health) = (metrics, health);
        _metrics.Observe(Keeper, Statistics);
        Keeper.WorkArrived += Monitor.Wake;
        catalog.Changed += name =>
        {
            if (
                settings.IsEnabled
                && (
                    Keeper.Usage is not null
                    || (
                        catalog.Current.Apps.TryGetValue(name, out var app)
                        && WarmKeeper.HasInstances(app)
                    )
                )
            )
            {
                (Keeper.Usage ??= new(catalog, settings.Store, health, logger)).OnAppChanged(name);
                WakeIfNeeded();
            }
        };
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
    public bool OnStarted(DeployedFunction function, Invocation call)
    {
        if (function.Profile is not { IsRemoved: false })
        {
            function.Profile = Statistics.Of(function.Address);
        }

        Monitor.Wake();
        var (app, warmth) = (function.App, function.App.Warmth);
        var hasRun = warmth.HasRun;
        var start = warmth.OnStarted(app.Active);
        if (start != WarmStart.Warm)
        {
            if (app.Loaded is IWarmableApp shared && app.Traits.Kind == InstanceKind.Shared)
            {
                // One instance serves any number of invocations.
                start =
                    !shared.IsWarm ? WarmStart.Cold
                    : hasRun ? WarmStart.Warm
                    : WarmStart.Ahead;
            }

            _metrics.Started(start, function.Address.App);
        }

        if (function.Relations?.OnStarted() == true)
        {
            LookAhead(function, call);
        }

        return start == WarmStart.Cold;
    }

    /// <summary>Starts to predict calls from due times and idle times.</summary>
    /// <param name="findDue">Announces the timers and delayed messages that are due soon.</param>
    public void Start(Action findDue)
    {
        Keeper.FindDue = findDue;
        WakeIfNeeded();
    }

    public void Dispose() => Monitor.Dispose();

    private void WakeIfNeeded()
    {
        if (Keeper is { FindDue: not null, HasWork: true })
        {
            Monitor.Wake();
        }
    }

    private void LookAhead(DeployedFunction function, Invocation call)
    {
        try
        {
            Chains.OnStarted(function, call);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // A custom scheduler that throws for a successor must not fail this invocation.
            _health.Crash("warm instances", failure);
        }
    }
}
