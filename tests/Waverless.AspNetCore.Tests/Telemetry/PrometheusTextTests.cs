using System.Buffers;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text;
using System.Text.RegularExpressions;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>Metrics in the text format of Prometheus.</summary>
public sealed partial class PrometheusTextTests : IDisposable
{
    private readonly Meter _meter = new($"text-{Guid.NewGuid()}");
    private readonly Meter _other = new($"text-{Guid.NewGuid()}");
    private readonly MetricCollector _collector;

    public PrometheusTextTests() => _collector = new([_meter.Name, _other.Name], host: null);

    public void Dispose()
    {
        _collector.Dispose();
        _meter.Dispose();
        _other.Dispose();
    }

    [Fact]
    public void A_counter_has_its_unit_and_total_in_its_name()
    {
        var counter = _meter.CreateCounter<long>("odd.__x--count", "By", "A \"help\"\nwith \\");
        counter.Add(3, new("a.b", "x\"y\\z\nw"), new("9c", 5), new("on", true), new("none", null));

        Assert.Equal(
            """
            # TYPE odd_x_count_bytes_total counter
            # HELP odd_x_count_bytes_total A "help"\nwith \\
            odd_x_count_bytes_total{_9c="5",a_b="x\"y\\z\nw",none="",on="true",node="1"} 3

            """,
            Write(isOpenMetrics: false)
        );
        Assert.Equal(
            """
            # TYPE odd_x_count_bytes counter
            # UNIT odd_x_count_bytes bytes
            # HELP odd_x_count_bytes A \"help\"\nwith \\
            odd_x_count_bytes_total{_9c="5",a_b="x\"y\\z\nw",none="",on="true",node="1"} 3
            odd_x_count_bytes_created{_9c="5",a_b="x\"y\\z\nw",none="",on="true",node="1"} T
            # EOF

            """,
            Write(isOpenMetrics: true)
        );
    }

    [Fact]
    public void Histogram_buckets_are_cumulative()
    {
        var advice = new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries = [0.00001, 0.5, 1, 1_000_000],
        };
        var histogram = _meter.CreateHistogram("took", "s", null, null, advice);
        histogram.Record(0.25);
        histogram.Record(0.75);
        histogram.Record(2_000_000);

        Assert.Equal(
            """
            # TYPE took_seconds histogram
            took_seconds_bucket{node="1",le="1E-05"} 0
            took_seconds_bucket{node="1",le="0.5"} 1
            took_seconds_bucket{node="1",le="1"} 2
            took_seconds_bucket{node="1",le="1000000"} 2
            took_seconds_bucket{node="1",le="+Inf"} 3
            took_seconds_sum{node="1"} 2000001
            took_seconds_count{node="1"} 3

            """,
            Write(isOpenMetrics: false)
        );
        Assert.Contains("le=\"1e-05\"} 0\n", Write(isOpenMetrics: true), StringComparison.Ordinal);
        Assert.Contains("le=\"1.0\"} 2\n", Write(isOpenMetrics: true), StringComparison.Ordinal);
        Assert.Contains("le=\"1e+06\"} 2\n", Write(isOpenMetrics: true), StringComparison.Ordinal);
    }

    [Fact]
    public void OpenMetrics_names_the_trace_of_a_call()
    {
        using var trace = new Activity("call") { ActivityTraceFlags = ActivityTraceFlags.Recorded };
        trace.Start();
        _meter.CreateCounter<long>("calls").Add(1);
        trace.Stop();

        var exemplar = $"# {{trace_id=\"{trace.TraceId}\",span_id=\"{trace.SpanId}\"}} 1 T";
        Assert.Contains($"}} 1 {exemplar}\n", Write(isOpenMetrics: true), StringComparison.Ordinal);
        Assert.DoesNotContain("trace_id", Write(isOpenMetrics: false), StringComparison.Ordinal);
    }

    [Fact]
    public void Colliding_labels_and_metric_families_are_written_once()
    {
        _meter.CreateCounter<long>("same").Add(1, new("a.b", 1), new("a_b", 2), new("node", 7));
        _other.CreateCounter<long>("same").Add(4);
        _other.CreateUpDownCounter<long>("same.total").Add(5);

        Assert.Equal(
            """
            # TYPE same_total counter
            same_total{a_b="1;2",node="7;1"} 1
            same_total{node="1"} 4

            """,
            Write(isOpenMetrics: false)
        );
    }

    [Theory]
    [InlineData("s", "seconds")]
    [InlineData("{request}/s", "per_second")]
    [InlineData("By/s", "bytes_per_second")]
    [InlineData("km/h", "km_per_hour")]
    [InlineData("{call}", "")]
    [InlineData("1", "")]
    [InlineData("a b-c", "a_b_c")]
    [InlineData(null, "")]
    public void Unit_symbols_are_converted_to_Prometheus_unit_names(
        string? unit,
        string expected
    ) => Assert.Equal(expected, PrometheusNames.UnitOf(unit));

    [Theory]
    [InlineData(double.NaN, "NaN")]
    [InlineData(double.NegativeInfinity, "-Inf")]
    [InlineData(1e21, "1E+21")]
    [InlineData(0.1 + 0.2, "0.30000000000000004")]
    public void Numbers_are_written_without_loss_of_precision(double value, string expected) =>
        Assert.Equal(expected, PrometheusNumbers.Of(value));

    /// <summary>
    /// Writes the metrics without the line about the process, and replaces timestamps by T.
    /// </summary>
    private string Write(bool isOpenMetrics)
    {
        var output = new ArrayBufferWriter<byte>();
        var text = new PrometheusText(output, isOpenMetrics, new("node", "1"));
        text.Write([new("service.name", "shop")], _collector.Read());
        var lines = Encoding.UTF8.GetString(output.WrittenSpan).Split('\n');
        Assert.StartsWith("target_info{service_name=\"shop\"", lines[2], StringComparison.Ordinal);
        return Moment().Replace(string.Join('\n', lines[3..]), " T");
    }

    [GeneratedRegex(@" 1\d{9}\.\d+(?=\n)")]
    private static partial Regex Moment();
}
