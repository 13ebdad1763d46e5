using System.Diagnostics.Metrics;
using System.Numerics;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>The collector behind <c>/metrics</c> aggregates like the SDK of OpenTelemetry.</summary>
public sealed class MetricCollectorTests
{
    private readonly string _name = $"collected-{Guid.NewGuid()}";

    [Theory]
    [InlineData(1, 3, 100)]
    [InlineData(2, 20, 500)]
    public void Random_measurements_produce_the_series_of_the_SDK(int seed, int values, int count)
    {
        var random = new Random(seed);
        using var meter = new Meter(_name);
        using var twin = new Meter(_name);
        var pattern = $"{_name.ToUpperInvariant()[..^3]}?*";
        using var collector = new MetricCollector([pattern], host: null);
        List<Metric> exported = [];
        using var sdk = Sdk.CreateMeterProviderBuilder()
            .AddMeter(pattern)
            .AddInMemoryExporter(exported)
            .Build();
        List<(double Value, Tag[] Tags)> observed = [];
        meter.CreateObservableGauge("faulty", long () => throw new InvalidOperationException());
        Action<double, Tag[]>[] instruments =
        [
            .. Create<byte>(meter, observed),
            .. Create<short>(meter, observed),
            .. Create<int>(meter, observed),
            .. Create<long>(meter, observed),
            .. Create<long>(twin, observed),
            .. Create<float>(meter, observed),
            .. Create<double>(meter, observed),
            .. Create<decimal>(meter, observed),
        ];
        var wide = meter.CreateCounter<long>("wide");

        for (var round = 0; round < 5; round++)
        {
            observed.Clear();
            for (var i = 0; i < count; i++)
            {
                Tag[] tags =
                [
                    new("a", random.Next(values)),
                    new("B", $"{random.Next(2)}"),
                    new("c", null),
                ];
                random.Shuffle(tags);
                tags = tags[..random.Next(4)];
                var value = random.Next(-4, 60) / 2.0;
                instruments[random.Next(instruments.Length)](value, tags);
                wide.Add(1, new Tag("id", random.Next()));
                if (i % 10 == 0)
                {
                    observed.Add((value, tags));
                }
            }

            exported.Clear();
            sdk.ForceFlush();
            Assert.Equal(exported.SelectMany(Describe), collector.Read().SelectMany(Describe));
        }
    }

    [Fact]
    public void Metrics_above_the_limit_are_ignored_and_disposed_metrics_are_read_once_more()
    {
        using var collector = new MetricCollector([_name], host: null);
        using (var meter = new Meter(_name))
        {
            for (var i = 0; i <= MetricCollector.MetricsMax; i++)
            {
                meter.CreateCounter<long>($"counter{i}").Add(1);
            }
        }

        Assert.Equal(MetricCollector.MetricsMax, collector.Read().Count);
        Assert.Empty(collector.Read());
    }

    [Fact]
    public void Concurrent_measurements_are_all_counted()
    {
        using var meter = new Meter(_name);
        using var collector = new MetricCollector([_name], host: null);
        var histogram = meter.CreateHistogram<double>("took");

        Parallel.For(0, 20_000, i => histogram.Record(1, new Tag("id", i % 100)));

        Assert.Equal(
            Enumerable.Repeat(200L, 100),
            collector.Read()[0].Series.Select(one => one.Counts.Sum())
        );
    }

    [Fact]
    public void A_metric_allocates_only_the_series_that_it_uses()
    {
        using var meter = new Meter(_name);
        using var collector = new MetricCollector([_name], host: null);

        Allocated("first");

        Assert.InRange(Allocated("second"), 0, 32 * 1024);

        long Allocated(string name)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            var histogram = meter.CreateHistogram<double>(name);
            for (var i = 0; i < 10_000; i++)
            {
                histogram.Record(i, new("b", "x"), new("a", "y"));
            }

            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static Action<double, Tag[]>[] Create<T>(
        Meter meter,
        List<(double Value, Tag[] Tags)> observed
    )
        where T : struct, INumber<T>
    {
        var type = typeof(T).Name;
        meter.CreateObservableCounter($"{type}.total", Observe);
        meter.CreateObservableUpDownCounter($"{type}.level", Observe);
        meter.CreateObservableGauge($"{type}.seen", Observe);
        var advice = new InstrumentAdvice<T> { HistogramBucketBoundaries = [Of(1.1), Of(7)] };
        Action<T, Tag[]>[] all =
        [
            meter.CreateCounter<T>($"{type}.counter").Add,
            meter.CreateCounter<T>($"{type} invalid").Add,
            meter.CreateUpDownCounter<T>($"{type}.balance").Add,
            meter.CreateGauge<T>($"{type}.gauge").Record,
            meter.CreateHistogram<T>($"{type}.plain").Record,
            meter.CreateHistogram($"{type}.advised", "s", null, null, advice).Record,
        ];
        return
        [
            .. all.Select(one => new Action<double, Tag[]>((value, tags) => one(Of(value), tags))),
        ];

        IEnumerable<Measurement<T>> Observe() =>
            observed.Select(one => new Measurement<T>(Of(one.Value), one.Tags));

        static T Of(double value) => T.CreateSaturating(value);
    }

    private static IEnumerable<string> Describe(MetricValue one) =>
        one.Series.Select(series =>
            $"{one.Metric.Instrument.Name} {string.Concat(series.Tags)} "
            + $"{(one.Metric.Kind, one.Metric.IsInteger ? series.Integer : series.Real)} "
            + string.Concat(one.Metric.Bounds.Zip(series.Counts))
        );

    private static List<string> Describe(Metric metric)
    {
        List<string> lines = [];
        foreach (var point in metric.GetMetricPoints())
        {
            List<Tag> tags = [.. point.Tags];
            List<HistogramBucket> buckets =
                metric.MetricType == MetricType.Histogram ? [.. point.GetHistogramBuckets()] : [];
            (string, double) value = metric.MetricType switch
            {
                MetricType.Histogram => ("histogram", point.GetHistogramSum()),
                MetricType.LongSum => ("counter", point.GetSumLong()),
                MetricType.DoubleSum => ("counter", point.GetSumDouble()),
                MetricType.LongSumNonMonotonic => ("gauge", point.GetSumLong()),
                MetricType.DoubleSumNonMonotonic => ("gauge", point.GetSumDouble()),
                MetricType.LongGauge => ("gauge", point.GetGaugeLastValueLong()),
                _ => ("gauge", point.GetGaugeLastValueDouble()),
            };
            lines.Add(
                $"{metric.Name} {string.Concat(tags)} {value} "
                    + string.Concat(
                        buckets.Select(bucket => (bucket.ExplicitBound, bucket.BucketCount))
                    )
            );
        }

        return lines;
    }
}
