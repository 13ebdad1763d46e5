using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Diagnostics;
using Waverless.Invocations;

namespace Waverless.Cli.Dev.Logs;

/// <summary>
/// Logs successful calls that were started by keys, messages, timers or other functions. Failed
/// calls are in the node's own log, with the reason.
/// </summary>
internal sealed class CallListener : IDisposable
{
    private static readonly string Completed = nameof(InvocationStatus.Completed);
    private static readonly string Http = nameof(TriggerKind.Http);

    private readonly MeterListener _listener = new();
    private readonly ILogSink _sink;
    private readonly TimeProvider _time;

    public CallListener(IServiceProvider services, ILogSink sink)
    {
        _sink = sink;
        _time = services.GetRequiredService<TimeProvider>();
        var host = services.GetRequiredService<IMeterFactory>();
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            // Listen only to this host's meter. Other hosts in this process have meters with the same
            // names.
            if (
                instrument.Name == WaverlessTelemetry.InvocationDuration
                && instrument.Meter.Scope == host
            )
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<double>(OnMeasurement);
    }

    public void Begin() => _listener.Start();

    public void Dispose() => _listener.Dispose();

    private void OnMeasurement(
        Instrument instrument,
        double seconds,
        ReadOnlySpan<KeyValuePair<string, object?>> tags,
        object? state
    )
    {
        var (app, function, trigger, outcome) = ("", "", "", "");
        foreach (var (name, value) in tags)
        {
            _ = name switch
            {
                "app" => app = value as string,
                "function" => function = value as string,
                "trigger" => trigger = value as string,
                "outcome" => outcome = value as string,
                _ => null,
            };
        }

        if (trigger != Http && outcome == Completed)
        {
            _sink.Add(
                new LogEntry(
                    _time.GetUtcNow(),
                    LogKind.Call,
                    $"{app}/{function}",
                    $"by {trigger?.ToLowerInvariant()}",
                    seconds * 1_000
                )
            );
        }
    }
}
