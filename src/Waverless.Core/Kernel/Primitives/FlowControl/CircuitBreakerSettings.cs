namespace Waverless.Flow;

/// <summary>Settings of the circuit breaker of a named limit.</summary>
/// <param name="Failures">Number of consecutive failures that opens the circuit.</param>
/// <param name="Pause">Time until one run probes the open circuit.</param>
/// <param name="IsPerKey">Whether each fairness key has its own circuit.</param>
public sealed record CircuitBreakerSettings(int Failures, TimeSpan Pause, bool IsPerKey = false);
