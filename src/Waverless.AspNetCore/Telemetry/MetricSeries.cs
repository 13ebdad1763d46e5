using System.Diagnostics;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>The aggregated measurements of a metric that have the same tags. Thread-safe.</summary>
/// <param name="tags">The tags, sorted by name.</param>
/// <param name="bounds">Upper bounds of the buckets. Empty unless the metric is a histogram.</param>
internal sealed class MetricSeries(KeyValuePair<string, object?>[] tags, double[] bounds)
{
    private readonly Lock _lock = new();
    private readonly long[] _counts = new long[bounds.Length];
    private Exemplar[]? _exemplars;
    private long _integer;
    private double _real;
    private bool _hasValue;

    /// <summary>Records a measurement.</summary>
    /// <param name="integer">The exact value, if the instrument measures integers.</param>
    /// <param name="real">The value.</param>
    /// <param name="replaces">Whether the value replaces the previous one instead of adding to it.</param>
    public void Record(long integer, double real, bool replaces)
    {
        // NaN belongs to the last bucket.
        var bucket = 0;
        while (bucket < bounds.Length - 1 && !(real <= bounds[bucket]))
        {
            bucket++;
        }

        var span = Activity.Current;
        lock (_lock)
        {
            _hasValue = true;
            _integer = replaces ? integer : _integer + integer;
            _real = replaces ? real : _real + real;
            if (_counts.Length > 0)
            {
                _counts[bucket]++;
            }

            if (span is { Recorded: true })
            {
                _exemplars ??= new Exemplar[Math.Max(bounds.Length, 1)];
                _exemplars[bucket] = new(
                    span.TraceId,
                    span.SpanId,
                    integer,
                    real,
                    TimeProvider.System.GetUtcNow()
                );
            }
        }
    }

    /// <summary>Returns a consistent copy. Null if the series has no value.</summary>
    /// <param name="clears">Whether the series has no value until its next measurement.</param>
    public SeriesValue? Read(bool clears)
    {
        lock (_lock)
        {
            if (!_hasValue)
            {
                return null;
            }

            _hasValue = !clears;
            return new(tags, _integer, _real, [.. _counts], [.. _exemplars ?? []]);
        }
    }
}

/// <summary>The state of a series at a scrape.</summary>
/// <param name="Tags">The tags, sorted by name.</param>
/// <param name="Integer">The exact sum or last value, if the instrument measures integers.</param>
/// <param name="Real">The sum or last value.</param>
/// <param name="Counts">Number of measurements in each bucket.</param>
/// <param name="Exemplars">One for each bucket, or one for a counter. Empty if nothing was traced.</param>
internal sealed record SeriesValue(
    KeyValuePair<string, object?>[] Tags,
    long Integer,
    double Real,
    long[] Counts,
    Exemplar[] Exemplars
);

/// <summary>The latest measurement that belongs to a recorded trace.</summary>
internal readonly record struct Exemplar(
    ActivityTraceId TraceId,
    ActivitySpanId SpanId,
    long Integer,
    double Real,
    DateTimeOffset Time
);
