using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Globalization;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>The series of an instrument and of its duplicates. Thread-safe.</summary>
internal sealed class CollectedMetric
{
    /// <summary>The default buckets of OpenTelemetry.</summary>
    private static readonly double[] DefaultBounds =
    [
        0,
        5,
        10,
        25,
        50,
        75,
        100,
        250,
        500,
        750,
        1000,
        2500,
        5000,
        7500,
        10000,
    ];

    private readonly Lock _lock = new();
    private readonly List<MetricSeries> _tagged = [];
    private readonly MetricSeries _untagged;
    private readonly MetricSeries _overflow;
    private readonly int _seriesMax;
    private readonly bool _replaces;

    /// <summary>Contains each series under its sorted tags, and under each order that was recorded.</summary>
    private readonly ConcurrentDictionary<Tag[], MetricSeries>.AlternateLookup<
        ReadOnlySpan<Tag>
    > _byTags = new ConcurrentDictionary<Tag[], MetricSeries>(new TagComparer()).GetAlternateLookup<
        ReadOnlySpan<Tag>
    >();

    public CollectedMetric(Instrument instrument, int seriesMax)
    {
        Instrument = instrument;
        _seriesMax = seriesMax;
        var type = instrument.GetType().GetGenericTypeDefinition();
        var number = instrument.GetType().GenericTypeArguments[0];
        Kind =
            type == typeof(Histogram<>) ? MetricFamily.Histogram
            : type == typeof(Counter<>) || type == typeof(ObservableCounter<>)
                ? MetricFamily.Counter
            : MetricFamily.Gauge;
        IsInteger =
            Kind != MetricFamily.Histogram && number != typeof(double) && number != typeof(float);
        _replaces = instrument.IsObservable || type == typeof(Gauge<>);
        Bounds = Kind == MetricFamily.Histogram ? BoundsOf(instrument) : [];
        _untagged = new([], Bounds);
        _overflow = new([new("otel.metric.overflow", true)], Bounds);
    }

    public Instrument Instrument { get; }

    /// <summary>Prometheus type of the metric.</summary>
    public string Kind { get; }

    public bool IsInteger { get; }

    /// <summary>Upper bounds of a histogram's buckets. The last bound is infinite.</summary>
    public double[] Bounds { get; }

    public DateTimeOffset Created { get; } = TimeProvider.System.GetUtcNow();

    /// <summary>Number of instruments that are not disposed. The collector's lock guards it.</summary>
    public int Sources { get; set; }

    public void Record(long integer, double real, ReadOnlySpan<Tag> tags)
    {
        var series =
            tags.IsEmpty ? _untagged
            : _byTags.TryGetValue(tags, out var found) ? found
            : Add(tags);
        series.Record(integer, real, _replaces);
    }

    /// <summary>Returns the series. An observable instrument has only those of its last callback.</summary>
    public List<SeriesValue> Read()
    {
        MetricSeries[] all;
        lock (_lock)
        {
            all = [_untagged, _overflow, .. _tagged];
        }

        return
        [
            .. all.Select(series => series.Read(Instrument.IsObservable)).OfType<SeriesValue>(),
        ];
    }

    private static double[] BoundsOf(Instrument instrument)
    {
        System.Collections.IEnumerable? advised = instrument switch
        {
            Histogram<double> one => one.Advice?.HistogramBucketBoundaries,
            Histogram<float> one => one.Advice?.HistogramBucketBoundaries,
            Histogram<long> one => one.Advice?.HistogramBucketBoundaries,
            Histogram<int> one => one.Advice?.HistogramBucketBoundaries,
            Histogram<short> one => one.Advice?.HistogramBucketBoundaries,
            Histogram<byte> one => one.Advice?.HistogramBucketBoundaries,
            _ => null,
        };
        List<double> bounds = [];
        foreach (IConvertible item in advised ?? DefaultBounds)
        {
            // A cast would turn 0.1f into 0.10000000149.
            var culture = CultureInfo.InvariantCulture;
            var bound =
                item is float
                    ? double.Parse(item.ToString(culture), culture)
                    : item.ToDouble(culture);
            if (double.IsFinite(bound))
            {
                bounds.Add(bound);
            }
        }

        bounds.Add(double.PositiveInfinity);
        return [.. bounds];
    }

    private MetricSeries Add(ReadOnlySpan<Tag> tags)
    {
        var sorted = tags.ToArray();
        Array.Sort(sorted, static (left, right) => string.CompareOrdinal(left.Key, right.Key));
        lock (_lock)
        {
            if (!_byTags.TryGetValue(sorted, out var series))
            {
                if (_tagged.Count >= _seriesMax)
                {
                    return _overflow;
                }

                series = new(sorted, Bounds);
                _tagged.Add(series);
                _byTags.Dictionary[sorted] = series;
            }

            return _byTags.Dictionary[tags.ToArray()] = series;
        }
    }

    private sealed class TagComparer
        : IEqualityComparer<Tag[]>,
            IAlternateEqualityComparer<ReadOnlySpan<Tag>, Tag[]>
    {
        public Tag[] Create(ReadOnlySpan<Tag> alternate) => alternate.ToArray();

        public bool Equals(Tag[]? x, Tag[]? y) => Equals(new ReadOnlySpan<Tag>(x), y!);

        public bool Equals(ReadOnlySpan<Tag> alternate, Tag[] other)
        {
            var isEqual = alternate.Length == other.Length;
            for (var i = 0; isEqual && i < other.Length; i++)
            {
                isEqual =
                    alternate[i].Key == other[i].Key && Equals(alternate[i].Value, other[i].Value);
            }

            return isEqual;
        }

        public int GetHashCode(Tag[] obj) => GetHashCode(new ReadOnlySpan<Tag>(obj));

        // The series of a metric rarely differ in the names of their tags.
        public int GetHashCode(ReadOnlySpan<Tag> alternate)
        {
            var hash = 0;
            foreach (var tag in alternate)
            {
                hash = (hash * 8191) + (tag.Value?.GetHashCode() ?? 0);
            }

            return hash;
        }
    }
}
