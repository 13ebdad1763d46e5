namespace Waverless.Experiments.Load;

/// <summary>The time window of a load test in which calls are measured.</summary>
/// <param name="From">Timestamp of the beginning. Calls before it are the warm-up.</param>
/// <param name="Duration">Length of the window.</param>
internal readonly record struct LoadWindow(long From, TimeSpan Duration);
