namespace Waverless.Experiments.Costs;

/// <summary>Resources used by nodes at one point in time.</summary>
/// <param name="CpuSeconds">Total processor time since a fixed point in time.</param>
/// <param name="MemoryBytes">Current resident memory.</param>
internal readonly record struct Usage(double CpuSeconds, double MemoryBytes);
