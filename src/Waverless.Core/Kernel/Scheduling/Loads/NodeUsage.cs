namespace Waverless.Scheduling.Loads;

/// <summary>The CPU and memory usage of a process.</summary>
/// <param name="Cpu">The used share of the machine's processors, from 0 to 1.</param>
/// <param name="Memory">
/// The used share of the memory that is available to the process, from 0 to 1.
/// </param>
internal readonly record struct NodeUsage(float Cpu, float Memory);
