using System.Collections.Concurrent;
using System.Diagnostics.Tracing;
using Microsoft.Extensions.Logging;
using Waverless.Concurrency;

namespace Waverless.Telemetry.Otlp;

/// <summary>
/// Reports failed exports in the log and in health. OpenTelemetry shows the outcome of an export only in
/// its event sources. Thread-safe.
/// </summary>
/// <remarks>
/// The sources belong to the process. An event with an address concerns the hosts that export to that
/// server. An exception without an address concerns all hosts, which share the library.
/// </remarks>
internal sealed class OtlpFailures(BackgroundHealth health, TimeProvider time, ILogger logger)
    : EventListener
{
    private const string Exporter = "OpenTelemetry-Exporter-OpenTelemetryProtocol";
    private const string Sdk = "OpenTelemetry-Sdk";
    private const string AnyCollector = "a collector";
    private const int ValueCharsMax = 300;

    /// <summary>Shortest time between two warnings about one address. A warning is itself exported.</summary>
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, bool> _servers = [];
    private readonly ConcurrentDictionary<string, (long Time, bool HasRecovered)> _warnings = [];

    // Each signal has its own thread, so a success on this thread ends the exceptions.
    private volatile int _throwingThread;

    /// <summary>Includes the exports to the server of an address.</summary>
    public void Watch(Uri endpoint) => _servers[endpoint.Authority] = true;

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name is Exporter or Sdk)
        {
            EnableEvents(
                eventSource,
                eventSource.Name is Sdk ? EventLevel.Error : EventLevel.Informational
            );
        }
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        var values = eventData.Payload?.Select(value => $"{value}").ToList() ?? [];
        if (eventData.EventSource.Name is Sdk)
        {
            if (eventData.EventName is "MetricReaderException" or "SpanProcessorException")
            {
                OnThrown(values);
            }
        }
        else if (values is [var address, .. var rest] && ServerOf(address) is { } server)
        {
            OnRequest(eventData, address, server, rest);
        }
        else if (
            eventData.Level is EventLevel.Error or EventLevel.Critical
            && eventData.EventId > 0
        )
        {
            OnThrown([$"{eventData.EventName}", .. values]);
        }
    }

    private static string? ServerOf(string address) =>
        Uri.TryCreate(address, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"
            ? uri.Authority
            : null;

    // The further lines of an exception are its stack trace.
    private static string Shorten(string value) =>
        string.Concat(value.TakeWhile(c => c is not ('\r' or '\n')).Take(ValueCharsMax));

    private void OnRequest(
        EventWrittenEventArgs outcome,
        string address,
        string server,
        List<string> details
    )
    {
        if (outcome.EventName == "ExportSuccess")
        {
            Recover(address);
            if (_throwingThread == Environment.CurrentManagedThreadId)
            {
                Recover(AnyCollector);
            }
        }
        else if (outcome.Level <= EventLevel.Warning && _servers.ContainsKey(server))
        {
            Fail(address, details);
        }
    }

    private void OnThrown(List<string> details)
    {
        _throwingThread = Environment.CurrentManagedThreadId;
        Fail(AnyCollector, details);
    }

    private void Fail(string target, List<string> details)
    {
        var reason = string.Join(": ", details.Select(Shorten).Where(text => text.Length > 0));
        if (
            !_warnings.TryGetValue(target, out var last)
            || (last.HasRecovered && time.GetElapsedTime(last.Time) >= WarningInterval)
        )
        {
            _warnings[target] = (time.GetTimestamp(), HasRecovered: false);
            Log.ExportFailed(logger, target, reason);
        }

        health.Fail(TelemetryWork.Lost, target, reason);
    }

    private void Recover(string target)
    {
        if (_warnings.TryGetValue(target, out var last) && !last.HasRecovered)
        {
            _warnings[target] = (last.Time, HasRecovered: true);
            Log.ExportRecovered(logger, target);
        }

        health.Clear(TelemetryWork.Lost, target);
    }
}
