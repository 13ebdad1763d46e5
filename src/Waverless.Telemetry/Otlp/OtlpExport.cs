using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Hosting.Logs;
using Waverless.Telemetry.Metrics;

namespace Waverless.Telemetry.Otlp;

/// <summary>
/// Sends metrics, traces and logs to an OpenTelemetry collector. If the host uses OpenTelemetry
/// itself, the <c>OTEL_*</c> variables apply only to the host, so that nothing is sent twice.
/// </summary>
internal sealed class OtlpExport(IServiceProvider services, TelemetryOptions options)
{
    private readonly OtlpSettings _settings = new(
        services.GetService<IConfiguration>(),
        options.Otlp
    );

    /// <summary>Whether logs are sent.</summary>
    public bool HasLogs => Exports("LOGS", typeof(LoggerProvider));

    /// <summary>
    /// Starts the export. Disposing the returned objects sends the remaining data and ends the
    /// export.
    /// </summary>
    /// <param name="trace">Adds the spans of the web server. Null if the host has none.</param>
    public IEnumerable<IDisposable> Start(Action<TracerProviderBuilder>? trace)
    {
        var hasMetrics = Exports("METRICS", typeof(MeterProvider));
        var hasTraces = Exports("TRACES", typeof(TracerProvider));
        if (!hasMetrics && !hasTraces && !HasLogs)
        {
            yield break;
        }

        // Disposed first, because the host's loggers can be disposed before the last export.
        var failures = new OtlpFailures(
            services.GetRequiredService<BackgroundHealth>(),
            services.GetRequiredService<TimeProvider>(),
            services.GetRequiredService<NodeLoggers>().CreateLogger<OtlpExport>()
        );
        yield return failures;

        if (hasMetrics)
        {
            yield return NodeMeters
                .CreateBuilder(services, options)
                .ConfigureResource(Describe)
                .ConfigureServices(UseSettings)
                .AddOtlpExporter(exporter => Configure(exporter, "METRICS", failures))
                .Build();
        }

        if (hasTraces)
        {
            var spans = Sdk.CreateTracerProviderBuilder()
                .ConfigureServices(UseSettings)
                .ConfigureResource(Describe)
                .AddSource([WaverlessTelemetry.ActivitySourceName, .. options.Sources])
                .AddOtlpExporter(exporter => Configure(exporter, "TRACES", failures));
            trace?.Invoke(spans);
            yield return spans.Build();
        }

        if (HasLogs)
        {
            yield return StartLogs(failures);
        }
    }

    private bool Exports(string signal, Type provider) =>
        _settings.Exports(signal)
        && (
            _settings.HasOwnEndpoint
            || services.GetService<IServiceProviderIsService>()?.IsService(provider) != true
        );

    private ServiceProvider StartLogs(OtlpFailures failures)
    {
        var inner = new ServiceCollection();
        UseSettings(inner);
        inner.AddLogging(logging =>
            logging.AddOpenTelemetry(logs =>
            {
                logs.IncludeFormattedMessage = true;
                logs.IncludeScopes = true;
                var resource = ResourceBuilder.CreateEmpty();
                Describe(resource);
                logs.SetResourceBuilder(resource);
                logs.AddOtlpExporter(exporter => Configure(exporter, "LOGS", failures));
            })
        );
        var built = inner.BuildServiceProvider();
        var loggers = services.GetRequiredService<NodeLoggers>();
        foreach (var provider in built.GetServices<ILoggerProvider>())
        {
            loggers.AddProvider(provider);
        }

        return built;
    }

    private void Configure(OtlpExporterOptions exporter, string signal, OtlpFailures failures)
    {
        _settings.Apply(exporter, signal);
        failures.Watch(exporter.Endpoint);
    }

    private void UseSettings(IServiceCollection inner) => inner.AddSingleton(_settings.Values);

    private void Describe(ResourceBuilder resource) => NodeResource.Describe(resource, services);
}
