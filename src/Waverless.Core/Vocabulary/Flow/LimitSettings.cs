namespace Waverless.Flow;

/// <summary>The values of a named limit. All of them apply at once, to the whole cluster.</summary>
public sealed record LimitSettings
{
    /// <summary>Highest total cost of concurrent runs. Null for no limit.</summary>
    public int? Concurrency { get; init; }

    /// <summary>Rate of all runs. Null for no limit.</summary>
    public LimitRate? Rate { get; init; }

    /// <summary>Highest total cost of the concurrent runs of each fairness key. Null for no limit.</summary>
    public int? ConcurrencyPerKey { get; init; }

    /// <summary>Rate of the runs of each fairness key. Null for no limit.</summary>
    public LimitRate? RatePerKey { get; init; }

    /// <summary>Pauses runs after repeated failures. Null for no circuit breaker.</summary>
    public CircuitBreakerSettings? CircuitBreaker { get; init; }

    /// <summary>Returns the first invalid value and its fix. Null if all values are valid.</summary>
    internal string? FindError() =>
        this == new LimitSettings() ? "Set a rate or a concurrency." : null;
}
