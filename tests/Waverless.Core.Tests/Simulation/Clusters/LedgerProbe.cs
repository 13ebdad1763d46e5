using Waverless.Apps;

namespace Waverless.Simulation.Clusters;

/// <summary>Checks the number of concurrent invocations per version and node.</summary>
internal sealed class LedgerProbe(ClusterSim sim)
{
    private readonly Dictionary<DeployedApp, int> _running = [];

    /// <summary>The numbers of the items, once for each run that has tried to add the item.</summary>
    public List<int> Added { get; } = [];

    /// <summary>
    /// Records the start of an invocation, and its end when the result is disposed.
    /// </summary>
    public async Task<IDisposable> EnterAsync(ScriptCall call)
    {
        var app = call.Invocation.App!;
        var running = _running[app] = _running.GetValueOrDefault(app) + 1;
        if (running > LedgerApp.ConcurrencyMax)
        {
            sim.Violations.Add(
                $"{running} calls of {call.Invocation.Address} run at once; at most "
                    + $"{LedgerApp.ConcurrencyMax} may"
            );
        }

        await sim.Loop.DelayAsync(sim.Loop.Random.NextDouble() * 0.02);
        return new Leaving(() => _running[app]--);
    }

    /// <summary>Waits for up to 5 seconds longer than the timeout of the function.</summary>
    public Task OutliveAsync(TimeSpan timeout) =>
        sim.Loop.DelayAsync(timeout.TotalSeconds + (sim.Loop.Random.NextDouble() * 5));

    private sealed class Leaving(Action leave) : IDisposable
    {
        public void Dispose() => leave();
    }
}
