namespace Waverless.AspNetCore.Telemetry;

/// <summary>All metrics that have the same name in Prometheus.</summary>
/// <param name="Name">Name of the family.</param>
/// <param name="Kind">Prometheus type of the metrics.</param>
/// <param name="Unit">Unit in the name. Empty if there is none.</param>
/// <param name="Metrics">The metrics, at least one.</param>
internal sealed record MetricFamily(
    string Name,
    string Kind,
    string Unit,
    IReadOnlyList<MetricValue> Metrics
)
{
    public const string Counter = "counter";
    public const string Gauge = "gauge";
    public const string Histogram = "histogram";

    /// <summary>
    /// Groups metrics into families and sorts the families by name. If metrics with the same name
    /// have different types, only those with the first type are kept, because Prometheus rejects a
    /// response with both.
    /// </summary>
    public static List<MetricFamily> Of(IReadOnlyList<MetricValue> metrics, bool isOpenMetrics) =>
        [
            .. metrics
                .Select(metric => Describe(metric, isOpenMetrics))
                .GroupBy(one => one.Name, StringComparer.Ordinal)
                .OrderBy(family => family.Key, StringComparer.Ordinal)
                .Select(family => Merge([.. family])),
        ];

    private static MetricFamily Merge(MetricFamily[] parts) =>
        parts[0] with
        {
            Metrics =
            [
                .. parts.Where(part => part.Kind == parts[0].Kind).Select(part => part.Metrics[0]),
            ],
        };

    private static MetricFamily Describe(MetricValue metric, bool isOpenMetrics)
    {
        var (kind, instrument) = (metric.Metric.Kind, metric.Metric.Instrument);
        var unit = PrometheusNames.UnitOf(instrument.Unit);
        var name = isOpenMetrics
            ? PrometheusNames.OpenMetricsName(instrument.Name, unit, kind == Counter)
            : PrometheusNames.TextName(instrument.Name, unit, kind == Counter);
        return new MetricFamily(name, kind, unit, [metric]);
    }
}
