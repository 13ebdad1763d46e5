namespace Waverless.Experiments.Costs;

/// <summary>Resources used by nodes over a period.</summary>
/// <param name="CpuSeconds">Processor time.</param>
/// <param name="GigabyteSeconds">
/// Resident memory in gigabytes (10^9 bytes) multiplied by the time in seconds.
/// </param>
internal sealed record UsageSum(double CpuSeconds, double GigabyteSeconds);
