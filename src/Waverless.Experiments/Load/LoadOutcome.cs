using Waverless.Experiments.Costs;

namespace Waverless.Experiments.Load;

/// <summary>The results of a load test.</summary>
/// <param name="Settings">Settings of the test.</param>
/// <param name="Started">Time at which the measurement began, after the warm-up.</param>
/// <param name="Recorded">Results of the calls.</param>
/// <param name="Usage">Resources that the nodes used. Null if not available.</param>
internal sealed record LoadOutcome(
    LoadSettings Settings,
    DateTimeOffset Started,
    LatencyRecorder Recorded,
    UsageSum? Usage
);
