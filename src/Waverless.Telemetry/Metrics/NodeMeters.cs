using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Waverless.Diagnostics;

namespace Waverless.Telemetry.Metrics;

/// <summary>
/// Collects the metrics of one node with a meter provider of its own. The host's own use of
/// OpenTelemetry is not affected, and several hosts in one process have separate metrics.
/// </summary>
internal static class NodeMeters
{
    /// <summary>Maximum number of series per metric. Further series are combined in one.</summary>
    public const int SeriesMax = 10_000;

    /// <summary>
    /// Maximum number of series for metrics without the labels <c>app</c> and <c>function</c>. These
    /// metrics need few series. A low limit saves memory, because OpenTelemetry allocates all series
    /// in advance.
    /// </summary>
    private const int NodeSeriesMax = 100;

    /// <summary>Maximum number of series for all other metrics, as in OpenTelemetry.</summary>
    private const int OtherSeriesMax = 2000;

    private const string MeterPattern = "Waverless.*";

    /// <summary>
    /// Creates a builder for a meter provider. The caller adds the resource, and an exporter or a reader.
    /// </summary>
    public static MeterProviderBuilder CreateBuilder(
        IServiceProvider services,
        TelemetryOptions options
    )
    {
        var host = services.GetRequiredService<IMeterFactory>();
        return Sdk.CreateMeterProviderBuilder()
            .SetExemplarFilter(ExemplarFilterType.TraceBased)
            .AddMeter(NamesOf(options))
            .AddView(instrument => ViewOf(instrument, host));
    }

    /// <summary>Returns the names of the collected meters, with wildcards.</summary>
    public static string[] NamesOf(TelemetryOptions options) => [MeterPattern, .. options.Meters];

    /// <summary>Returns false for the instruments of another host in the process.</summary>
    public static bool BelongsTo(Instrument instrument, IMeterFactory? host) =>
        instrument.Meter.Scope is not { } scope || ReferenceEquals(scope, host);

    public static int SeriesMaxOf(Instrument instrument) =>
        IsPerFunction(instrument) ? SeriesMax
        : IsNodeWide(instrument.Meter) ? NodeSeriesMax
        : OtherSeriesMax;

    private static MetricStreamConfiguration ViewOf(Instrument instrument, IMeterFactory host) =>
        BelongsTo(instrument, host)
            ? new() { CardinalityLimit = SeriesMaxOf(instrument) }
            : MetricStreamConfiguration.Drop;

    /// <summary>
    /// Returns whether an instrument has a series for each function, trigger and outcome.
    /// </summary>
    private static bool IsPerFunction(Instrument instrument) =>
        instrument.Name is WaverlessTelemetry.InvocationDuration or WaverlessTelemetry.Invocations;

    /// <summary>
    /// Returns whether a meter has only node-wide metrics, without the labels <c>app</c> and
    /// <c>function</c>.
    /// </summary>
    private static bool IsNodeWide(Meter meter) =>
        meter.Name is WaverlessTelemetry.StorageMeterName or WaverlessTelemetry.TransportMeterName;
}
