using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Concurrency;
using Waverless.Events;

namespace Waverless.Scheduling.Loads;

/// <summary>Measures the load of a node.</summary>
internal sealed class LoadGauge(AppCatalog catalog, Backlog backlog, IGuestThreads threads)
{
    /// <summary>Assumed run time in milliseconds of functions that have not run yet.</summary>
    private const float DefaultRunMs = 2;

    private float _meanRunMs = DefaultRunMs;

    /// <summary>Returns the CPU and memory usage of the process. Null if it is not measured.</summary>
    public Func<NodeUsage>? Usage { get; init; }

    public NodeLoad Last { get; private set; } = new();

    /// <summary>
    /// Expected time in milliseconds that a new invocation waits for a processor. It is computed
    /// from the current load, not from the last measurement.
    /// </summary>
    public float WaitMs
    {
        get
        {
            var slots = Math.Max(1, threads.Slots);
            var (active, queued) = (threads.Active, threads.Queued);
            return active < slots && queued == 0
                ? 0
                : (queued + (0.5f * Math.Min(active, slots))) * _meanRunMs / slots;
        }
    }

    /// <summary>Measures the running and waiting invocations.</summary>
    public NodeLoad Sample()
    {
        var (active, queued) = (0, 0);
        var (workMs, runs, runMs) = (0.0, 0.0, 0.0);
        var warm = new List<KeyValuePair<string, int>>();
        foreach (var app in catalog.Current.Apps.Values)
        {
            var mean = MeanRunMs(app, ref runs, ref runMs);
            var (inside, waiting) = app.Admitted;
            waiting += (int)Math.Clamp(backlog.Of(app.Manifest.Name) - inside, 0, int.MaxValue / 2);
            active += inside;
            queued += waiting;
            workMs += mean * ((inside / 2.0) + waiting);
            if (app.Warmth.Instances > 0)
            {
                warm.Add(KeyValuePair.Create(app.Manifest.Name, app.Warmth.Instances));
            }
        }

        _meanRunMs = runs > 0 ? (float)(runMs / runs) : DefaultRunMs;
        return Last = new NodeLoad
        {
            Slots = Math.Max(1, threads.Slots),
            Active = active,
            Queued = queued,
            BacklogMs = (float)workMs,
            Usage = Usage?.Invoke() ?? default,
            Warm = WarmApps.Create(warm),
        };
    }

    private static float MeanRunMs(DeployedApp app, ref double runs, ref double runMs)
    {
        var (ownRuns, ownMs) = (0.0, 0.0);
        foreach (var function in app.Functions.Values)
        {
            if (function.Profile?.Current is { Runs: > 0 } known)
            {
                ownRuns += known.Runs;
                ownMs += known.Runs * known.Means.RunMs;
            }
        }

        runs += ownRuns;
        runMs += ownMs;
        return ownRuns > 0 ? (float)(ownMs / ownRuns) : DefaultRunMs;
    }
}
