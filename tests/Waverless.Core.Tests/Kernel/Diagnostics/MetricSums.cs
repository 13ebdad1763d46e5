using System.Diagnostics.Metrics;
using Waverless.Simulation;

namespace Waverless.Diagnostics;

/// <summary>
/// Sums the measurements of a test's meters. The name of a series is the instrument's name, followed
/// by the values of its tags: <c>waverless.invocation.count app function Http Completed</c>.
/// </summary>
internal sealed class MetricSums : IDisposable
{
    private readonly MeterListener _listener = new();
    private readonly Dictionary<string, double> _sums = new(StringComparer.Ordinal);

    public MetricSums(TestMeters meters)
    {
        _listener.InstrumentPublished = (instrument, listening) =>
        {
            if (instrument.Meter.Scope == meters)
            {
                listening.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<int>((i, value, tags, _) => Add(i, value, tags));
        _listener.SetMeasurementEventCallback<long>((i, value, tags, _) => Add(i, value, tags));
        _listener.SetMeasurementEventCallback<double>((i, value, tags, _) => Add(i, value, tags));
        _listener.Start();
    }

    /// <summary>
    /// The sum of a counter, the latest value of a gauge, or the number of measurements of a
    /// histogram. 0 if there are none.
    /// </summary>
    public double this[string series] => _sums.GetValueOrDefault(series);

    /// <summary>The sums of the histograms, in seconds.</summary>
    public Dictionary<string, double> Seconds { get; } = new(StringComparer.Ordinal);

    /// <summary>Reads the current values of the gauges.</summary>
    public void ReadGauges() => _listener.RecordObservableInstruments();

    public void Dispose() => _listener.Dispose();

    private void Add(
        Instrument instrument,
        double value,
        ReadOnlySpan<KeyValuePair<string, object?>> tags
    )
    {
        var series = instrument.Name;
        foreach (var tag in tags)
        {
            series += $" {tag.Value}";
        }

        if (instrument.IsObservable)
        {
            _sums[series] = value;
        }
        else if (instrument is Histogram<double>)
        {
            Seconds[series] = Seconds.GetValueOrDefault(series) + value;
            _sums[series] = this[series] + 1;
        }
        else
        {
            _sums[series] = this[series] + value;
        }
    }
}
