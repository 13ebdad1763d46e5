using Waverless.Experiments.Costs;

namespace Waverless.Experiments.Results;

/// <summary>The resources that nodes used during a run.</summary>
/// <param name="CpuSeconds">Processor time.</param>
/// <param name="GigabyteSeconds">
/// Resident memory in gigabytes multiplied by the time in seconds.
/// </param>
/// <param name="PerThousand">Sum of both values per 1,000 successful calls.</param>
internal sealed record RunCost(double CpuSeconds, double GigabyteSeconds, double PerThousand)
{
    /// <summary>Returns the cost. Null if the usage is unknown or no call succeeded.</summary>
    public static RunCost? Of(UsageSum? usage, long responses) =>
        usage is null || responses == 0
            ? null
            : new RunCost(
                Math.Round(usage.CpuSeconds, 4),
                Math.Round(usage.GigabyteSeconds, 4),
                (usage.CpuSeconds + usage.GigabyteSeconds) / responses * 1_000
            );

    /// <summary>
    /// Returns the cost-performance ratio: 1 / (cost per 1,000 calls * mean latency in seconds).
    /// Higher is better. Null if the cost or the latency is 0.
    /// </summary>
    public double? PerformanceAt(double meanMs) =>
        PerThousand * meanMs is > 0 and var product ? 1_000 / product : null;
}
