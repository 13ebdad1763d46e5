using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using OpenTelemetry.Trace;
using Waverless.Hosting;
using Waverless.Hosting.Logs;
using Waverless.Telemetry.Loki;
using Waverless.Telemetry.Otlp;

namespace Waverless.Telemetry;

/// <summary>
/// Exports the telemetry of a host to the configured targets until the host stops.
/// </summary>
internal sealed class HostTelemetry : IDisposable
{
    private readonly List<IDisposable> _parts = [];

    private HostTelemetry(IServiceProvider services, Action<TracerProviderBuilder>? trace)
    {
        services.GetService<SettingsCheck>()?.MarkRead(Section.Name);
        if (DesignTime.IsOn(services))
        {
            return;
        }

        var options = OptionsOf(services);

        // An export is labelled with the node's id, for which the node connects to its database.
        if (services.GetService<DeferredStart>() is { HasDatabase: true } start)
        {
            start.WhenJoined(() => Export(services, options, trace));
        }
        else
        {
            Export(services, options, trace);
        }
    }

    public static PackageSection Section { get; } =
        new("Telemetry", () => SettingShape.Of<TelemetryOptions>());

    /// <summary>Starts the export. Further calls for the same host do nothing.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="trace">Adds the spans of the web server. Null if the host has none.</param>
    public static void Start(IServiceProvider services, Action<TracerProviderBuilder>? trace) =>
        services
            .GetRequiredService<HostResources>()
            .GetOrAdd(() => new HostTelemetry(services, trace));

    /// <summary>Returns the telemetry options from the host's configuration and code.</summary>
    public static TelemetryOptions OptionsOf(IServiceProvider services)
    {
        var options = new TelemetryOptions();
        services.GetService<IConfiguration>()?.GetSection(TelemetryOptions.Section).Bind(options);
        foreach (var change in services.GetServices<IConfigureOptions<TelemetryOptions>>())
        {
            change.Configure(options);
        }

        return options;
    }

    public void Dispose() => _parts.ForEach(part => part.Dispose());

    private void Export(
        IServiceProvider services,
        TelemetryOptions options,
        Action<TracerProviderBuilder>? trace
    )
    {
        var otlp = new OtlpExport(services, options);
        _parts.AddRange(otlp.Start(trace));
        var loki = LokiOf(services, options);
        if (loki is not null)
        {
            var target = new LokiTarget(loki, options.LokiTenant);
            var provider = LokiLoggerProvider.Create(target, services);
            services.GetRequiredService<NodeLoggers>().AddProvider(provider);
            _parts.Add(provider);
        }

        if (loki is not null || otlp.HasLogs || HasJsonConsole(services))
        {
            _parts.Add(TraceIdListener.Listen());
        }
    }

    private static Uri? LokiOf(IServiceProvider services, TelemetryOptions options) =>
        options.Loki
        ?? (ClusterSettings.LokiOf(services) is { } address ? LokiAddress.Parse(address) : null);

    /// <summary>Returns whether the console log is written as JSON.</summary>
    private static bool HasJsonConsole(IServiceProvider services) =>
        string.Equals(
            services.GetService<IConfiguration>()?["Logging:Console:FormatterName"],
            "json",
            StringComparison.OrdinalIgnoreCase
        );
}
