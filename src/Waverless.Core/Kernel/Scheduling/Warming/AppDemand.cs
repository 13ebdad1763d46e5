using Waverless.Apps;

namespace Waverless.Scheduling.Warming;

/// <summary>
/// Measures the demand for an app on this node. The number of busy instances is the sum over all
/// functions of runs per second times run time (Little's law).
/// </summary>
internal sealed class AppDemand
{
    /// <summary>Half-life in seconds of earlier measurements in the moving average.</summary>
    private const double HalfLifeSeconds = 5;

    private readonly Dictionary<string, uint> _seen = new(StringComparer.Ordinal);

    /// <summary>
    /// Number of instances that are busy at the same time, based on the 95th percentile of the run
    /// times.
    /// </summary>
    public double Concurrency { get; private set; }

    /// <summary>Updates the demand from the app's runs since the previous update.</summary>
    public void Update(DeployedApp app, double seconds)
    {
        var busy = 0.0;
        foreach (var function in app.Functions.Values)
        {
            if (function.Profile is not { } profile)
            {
                continue;
            }

            _seen.TryGetValue(function.Manifest.Name, out var before);
            var runs = profile.LocalRuns - before;
            _seen[function.Manifest.Name] = profile.LocalRuns;
            busy += runs / seconds * (profile.Current.RunMsP95 / 1000);
        }

        var old = Math.Pow(0.5, seconds / HalfLifeSeconds);
        Concurrency = (Concurrency * old) + (busy * (1 - old));
    }
}
