using System.Diagnostics.Metrics;
using System.IO.Enumeration;
using Waverless.Telemetry.Metrics;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>Aggregates the measurements of a host's meters by the rules of OpenTelemetry.</summary>
/// <remarks>
/// OpenTelemetry's SDK allocates all series in advance, and is compiled at each start of a host.
/// </remarks>
internal sealed class MetricCollector : IDisposable
{
    /// <summary>Maximum number of metrics. Further instruments are not collected.</summary>
    public const int MetricsMax = 1000;

    private readonly MeterListener _listener = new();
    private readonly Lock _lock = new();
    private readonly List<CollectedMetric> _metrics = [];

    /// <summary>Starts collecting.</summary>
    /// <param name="meters">Names of meters, with the wildcards <c>*</c> and <c>?</c>.</param>
    /// <param name="host">The host's factory. Meters of other factories are ignored.</param>
    public MetricCollector(string[] meters, IMeterFactory? host)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (
                Array.Exists(
                    meters,
                    name => FileSystemName.MatchesSimpleExpression(name, instrument.Meter.Name)
                )
                && NodeMeters.BelongsTo(instrument, host)
                && IsValid(instrument)
                && Add(instrument) is { } metric
            )
            {
                listener.EnableMeasurementEvents(instrument, metric);
            }
        };
        _listener.MeasurementsCompleted = (_, metric) =>
        {
            lock (_lock)
            {
                Of(metric).Sources--;
            }
        };
        _listener.SetMeasurementEventCallback<byte>(
            static (_, value, tags, metric) => Of(metric).Record(value, value, tags)
        );
        _listener.SetMeasurementEventCallback<short>(
            static (_, value, tags, metric) => Of(metric).Record(value, value, tags)
        );
        _listener.SetMeasurementEventCallback<int>(
            static (_, value, tags, metric) => Of(metric).Record(value, value, tags)
        );
        _listener.SetMeasurementEventCallback<long>(
            static (_, value, tags, metric) => Of(metric).Record(value, value, tags)
        );
        _listener.SetMeasurementEventCallback<float>(
            static (_, value, tags, metric) => Of(metric).Record(0, value, tags)
        );
        _listener.SetMeasurementEventCallback<double>(
            static (_, value, tags, metric) => Of(metric).Record(0, value, tags)
        );
        _listener.Start();
    }

    /// <summary>
    /// Returns the metrics that have series. Those of a disposed meter are returned for the last time.
    /// </summary>
    /// <remarks>Calls must not overlap.</remarks>
    public List<MetricValue> Read()
    {
        try
        {
            _listener.RecordObservableInstruments();
        }
        catch (AggregateException)
        {
            // The other callbacks have run, and one faulty instrument must not hide their metrics.
        }

        CollectedMetric[] all;
        lock (_lock)
        {
            all = [.. _metrics];
            _metrics.RemoveAll(metric => metric.Sources == 0);
        }

        return
        [
            .. all.Select(metric => new MetricValue(metric, metric.Read()))
                .Where(one => one.Series.Count > 0),
        ];
    }

    public void Dispose() => _listener.Dispose();

    private static CollectedMetric Of(object? state) => (CollectedMetric)state!;

    /// <summary>Returns whether OpenTelemetry accepts the type and the name of an instrument.</summary>
    private static bool IsValid(Instrument instrument) =>
        instrument.GetType().Assembly == typeof(Instrument).Assembly
        && instrument.Name is { Length: > 0 and <= 255 } name
        && char.IsAsciiLetter(name[0])
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.' or '_' or '/');

    private static bool AreDuplicates(Instrument left, Instrument right) =>
        left.Name.Equals(right.Name, StringComparison.OrdinalIgnoreCase)
        && left.GetType() == right.GetType()
        && left.Meter.Name == right.Meter.Name
        && (left.Meter.Version ?? "") == (right.Meter.Version ?? "")
        && (left.Unit ?? "") == (right.Unit ?? "")
        && (left.Description ?? "") == (right.Description ?? "");

    private CollectedMetric? Add(Instrument instrument)
    {
        lock (_lock)
        {
            var metric = _metrics.Find(one => AreDuplicates(one.Instrument, instrument));
            if (metric is null)
            {
                if (_metrics.Count >= MetricsMax)
                {
                    return null;
                }

                metric = new(instrument, NodeMeters.SeriesMaxOf(instrument));
                _metrics.Add(metric);
            }

            metric.Sources++;
            return metric;
        }
    }
}

/// <summary>The series of a metric at a scrape.</summary>
internal sealed record MetricValue(CollectedMetric Metric, List<SeriesValue> Series);
