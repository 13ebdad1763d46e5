namespace Waverless.Flow;

/// <summary>The values of a named limit. All of them apply at once, to the whole cluster.</summary>
public sealed record LimitSettings
{
    /// <summary>Largest rate, concurrency, cost and number of failures.</summary>
    internal const int CountMax = 1_000_000_000;

    /// <summary>Maximum number of limits that the host or one app declares.</summary>
    internal const int DeclaredMax = 256;

    internal static readonly TimeSpan PeriodMin = TimeSpan.FromMilliseconds(1);
    internal static readonly TimeSpan PeriodDefault = TimeSpan.FromSeconds(1);
    internal static readonly TimeSpan PeriodMax = TimeSpan.FromHours(24);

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

    /// <summary>Highest cost with which a run can ever start.</summary>
    internal int CostMax =>
        Math.Min(
            Math.Min(Concurrency ?? CountMax, ConcurrencyPerKey ?? CountMax),
            Math.Min(Rate?.Count ?? CountMax, RatePerKey?.Count ?? CountMax)
        );

    /// <summary>Returns the first invalid value and its fix. Null if all values are valid.</summary>
    internal string? FindError() =>
        this == new LimitSettings()
            ? "Set a rate, a concurrency or a circuit breaker."
            : Check("concurrency", Concurrency)
                ?? Check("rate", Rate?.Count)
                ?? Check("period", Rate?.Period)
                ?? Check("concurrency per key", ConcurrencyPerKey)
                ?? Check("rate per key", RatePerKey?.Count)
                ?? Check("period per key", RatePerKey?.Period)
                ?? Check("circuit breaker's number of failures", CircuitBreaker?.Failures)
                ?? Check("circuit breaker's pause", CircuitBreaker?.Pause);

    private static string? Check(string what, int? value) =>
        value is < 1 or > CountMax ? $"The {what} is {value}; expected 1 to {CountMax}." : null;

    private static string? Check(string what, TimeSpan? value) =>
        value < PeriodMin || value > PeriodMax
            ? $"The {what} is {value}; expected 1 ms to 24 h."
            : null;
}
