namespace Waverless.Flow;

/// <summary>Sets the values of a named limit. All values apply at once, to the whole cluster.</summary>
/// <remarks>Numbers are 1 to 1,000,000,000, and times are 1 ms to 24 hours. Not thread-safe.</remarks>
public sealed class LimitBuilder
{
    private LimitSettings _settings = new();
    private int? _ratePerKey;
    private TimeSpan? _periodPerKey;
    private string? _error;

    internal LimitBuilder() { }

    /// <summary>Limits the runs that start within any period of the given length.</summary>
    /// <param name="count">Total cost of the runs. By default, a run costs 1.</param>
    /// <param name="period">Length of the period.</param>
    public LimitBuilder Rate(int count, TimeSpan period)
    {
        _settings = _settings with { Rate = Once("rate", _settings.Rate, new(count, period)) };
        return this;
    }

    /// <summary>Limits the concurrent runs.</summary>
    /// <param name="count">Total cost of the runs. By default, a run costs 1.</param>
    public LimitBuilder Concurrency(int count)
    {
        _settings = _settings with
        {
            Concurrency = Once("concurrency", _settings.Concurrency, count),
        };
        return this;
    }

    /// <summary>Limits the runs of each fairness key. Runs without a key share one allowance.</summary>
    /// <param name="rate">Total cost of the runs that start within a period. Null for no limit.</param>
    /// <param name="concurrency">Total cost of the concurrent runs. Null for no limit.</param>
    /// <param name="period">Default: the period of <see cref="Rate"/>, or else one second.</param>
    public LimitBuilder PerKey(int? rate = null, int? concurrency = null, TimeSpan? period = null)
    {
        if (rate is null && (concurrency is null || period is not null))
        {
            _error ??= "PerKey has no rate. Pass a rate, or only a concurrency.";
        }

        _ratePerKey = Once("rate per key", _ratePerKey, rate);
        _periodPerKey ??= period;
        _settings = _settings with
        {
            ConcurrencyPerKey = Once(
                "concurrency per key",
                _settings.ConcurrencyPerKey,
                concurrency
            ),
        };
        return this;
    }

    /// <summary>Pauses the runs after repeated failures, until a probing run succeeds.</summary>
    /// <param name="failures">Number of consecutive failures that opens the circuit.</param>
    /// <param name="pause">Time until one run probes the open circuit.</param>
    /// <param name="perKey">Whether each fairness key has its own circuit.</param>
    public LimitBuilder CircuitBreaker(int failures, TimeSpan pause, bool perKey = false)
    {
        _settings = _settings with
        {
            CircuitBreaker = Once(
                "circuit breaker",
                _settings.CircuitBreaker,
                new(failures, pause, perKey)
            ),
        };
        return this;
    }

    /// <summary>Returns the values, and the first error. The error is null if they are valid.</summary>
    internal (LimitSettings Settings, string? Error) Build()
    {
        var period = _periodPerKey ?? _settings.Rate?.Period ?? LimitSettings.PeriodDefault;
        var settings = _settings with
        {
            RatePerKey = _ratePerKey is { } rate ? new(rate, period) : null,
        };
        return (settings, _error ?? settings.FindError());
    }

    private T Once<T>(string what, T current, T value)
    {
        if (current is not null && value is not null)
        {
            _error ??= $"The {what} is set twice. To apply both values, add a second limit.";
        }

        return value ?? current;
    }
}
