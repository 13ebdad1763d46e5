using System.Buffers;
using System.Text;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>
/// Writes metrics in the Prometheus text format (version 0.0.4) or in OpenMetrics 1.0, which adds
/// units, exemplars and the start time of each series.
/// </summary>
internal sealed class PrometheusText(
    IBufferWriter<byte> output,
    bool isOpenMetrics,
    KeyValuePair<string, string> node
)
{
    /// <summary>Writes a complete response.</summary>
    /// <param name="resource">Attributes of the process, written as <c>target_info</c>.</param>
    /// <param name="metrics">Metrics to write.</param>
    public void Write(
        IEnumerable<KeyValuePair<string, object>> resource,
        IReadOnlyList<MetricValue> metrics
    )
    {
        Line(isOpenMetrics ? "# TYPE target info" : "# TYPE target_info gauge");
        Line($"# HELP {(isOpenMetrics ? "target" : "target_info")} Target metadata");
        var labels = resource.Select(pair =>
            KeyValuePair.Create(PrometheusNames.LabelName(pair.Key), $"{pair.Value}")
        );
        Line($"target_info{{{SeriesLabels.Join(labels)}}} 1");
        foreach (var family in MetricFamily.Of(metrics, isOpenMetrics))
        {
            Write(family);
        }

        if (isOpenMetrics)
        {
            Line("# EOF");
        }
    }

    private void Write(MetricFamily family)
    {
        Line($"# TYPE {family.Name} {family.Kind}");
        if (isOpenMetrics && family.Unit.Length > 0)
        {
            Line($"# UNIT {family.Name} {family.Unit}");
        }

        if (family.Metrics[0].Metric.Instrument.Description is { Length: > 0 } help)
        {
            Line($"# HELP {family.Name} {SeriesLabels.Escape(help, isQuoted: isOpenMetrics)}");
        }

        foreach (var (metric, all) in family.Metrics)
        {
            foreach (var series in all)
            {
                Write(family.Name, metric, series);
            }
        }
    }

    private void Write(string name, CollectedMetric metric, SeriesValue series)
    {
        var labels = SeriesLabels.Of(series.Tags, node);
        var value = NumberOf(metric, series.Integer, series.Real);
        switch (metric.Kind)
        {
            case MetricFamily.Histogram:
                WriteBuckets(name, labels, metric, series);
                Line($"{name}_sum{{{labels}}} {value}");
                Line($"{name}_count{{{labels}}} {PrometheusNumbers.Of(series.Counts.Sum())}");
                break;
            case MetricFamily.Counter:
                var suffix = isOpenMetrics ? "_total" : "";
                Line($"{name}{suffix}{{{labels}}} {value}{ExemplarOf(metric, series, 0)}");
                break;
            default:
                Line($"{name}{{{labels}}} {value}");
                return;
        }

        if (isOpenMetrics)
        {
            Line($"{name}_created{{{labels}}} {PrometheusNumbers.Of(metric.Created)}");
        }
    }

    private void WriteBuckets(
        string name,
        string labels,
        CollectedMetric metric,
        SeriesValue series
    )
    {
        var count = 0L;
        foreach (var (bucket, bound) in metric.Bounds.Index())
        {
            count += series.Counts[bucket];
            var le = isOpenMetrics
                ? PrometheusNumbers.Canonical(bound)
                : PrometheusNumbers.Of(bound);
            var exemplar = ExemplarOf(metric, series, bucket);
            Line($"{name}_bucket{{{labels},le=\"{le}\"}} {PrometheusNumbers.Of(count)}{exemplar}");
        }
    }

    private static string NumberOf(CollectedMetric metric, long integer, double real) =>
        metric.IsInteger ? PrometheusNumbers.Of(integer) : PrometheusNumbers.Of(real);

    /// <summary>Returns the exemplar of a bucket or a counter. Empty if there is none.</summary>
    private string ExemplarOf(CollectedMetric metric, SeriesValue series, int bucket)
    {
        var one = series.Exemplars.ElementAtOrDefault(bucket);
        return !isOpenMetrics || one.TraceId == default
            ? ""
            : $" # {{trace_id=\"{one.TraceId}\",span_id=\"{one.SpanId}\"}} "
                + $"{NumberOf(metric, one.Integer, one.Real)} {PrometheusNumbers.Of(one.Time)}";
    }

    private void Line(string text)
    {
        Encoding.UTF8.GetBytes(text, output);
        output.Write("\n"u8);
    }
}
