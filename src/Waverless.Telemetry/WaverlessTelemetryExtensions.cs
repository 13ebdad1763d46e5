using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Waverless.Hosting;
using Waverless.Telemetry;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods that export a node's telemetry to OpenTelemetry and Loki.</summary>
public static class WaverlessTelemetryExtensions
{
    /// <summary>
    /// Exports metrics, traces and logs as configured in the section <c>Waverless:Telemetry</c> or
    /// with <c>OTEL_*</c> settings. Hosts that call <c>MapWaverless()</c> do not need this method.
    /// </summary>
    /// <param name="builder">The builder of the node.</param>
    /// <param name="configure">
    /// Sets options. It runs after the host's configuration was applied.
    /// </param>
    public static IWaverlessBuilder AddTelemetry(
        this IWaverlessBuilder builder,
        Action<TelemetryOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (configure is not null)
        {
            builder.Services.Configure(configure);
        }

        builder.Services.AddSingleton(HostTelemetry.Section);
        builder.Services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IHostedService, TelemetryLifetime>()
        );
        return builder;
    }
}

/// <summary>Starts the telemetry of a host before all other services.</summary>
internal sealed class TelemetryLifetime(IServiceProvider services) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        HostTelemetry.Start(services, trace: null);
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
