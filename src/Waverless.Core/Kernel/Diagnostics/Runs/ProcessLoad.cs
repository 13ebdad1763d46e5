namespace Waverless.Diagnostics.Runs;

/// <summary>Load of the node's process.</summary>
/// <param name="Cpu">Used share of all processors since the last measurement, from 0 to 1.</param>
/// <param name="MemoryBytes">Current memory usage in bytes.</param>
/// <param name="Backlog">Number of waiting and running events.</param>
internal readonly record struct ProcessLoad(double Cpu, long MemoryBytes, long Backlog = 0);
