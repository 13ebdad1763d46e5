using Microsoft.Extensions.Options;

namespace Waverless.Hosting;

/// <summary>Reads and changes the public properties of the host's <c>HostOptions</c>.</summary>
/// <remarks>
/// Uses reflection, because a reference to Microsoft.Extensions.Hosting would add all its logging
/// and configuration providers to the dependencies of every host.
/// </remarks>
internal static class HostSettings
{
    private const string OptionsType =
        "Microsoft.Extensions.Hosting.HostOptions, Microsoft.Extensions.Hosting";

    private const string OptionsService =
        $"Microsoft.Extensions.Options.IOptions`1[[{OptionsType}]], Microsoft.Extensions.Options";

    private static readonly TimeSpan ShutdownTimeoutDefault = TimeSpan.FromSeconds(30);

    public static bool StopsConcurrently(IServiceProvider services) =>
        Find(services) is { } host
        && Type.GetType(OptionsType)?.GetProperty("ServicesStopConcurrently")?.GetValue(host)
            is true;

    /// <summary>Returns the shutdown timeout. Null if the host has none.</summary>
    public static TimeSpan? FindShutdownTimeout(IServiceProvider services) =>
        Find(services) is { } host
        && Type.GetType(OptionsType)?.GetProperty("ShutdownTimeout")?.GetValue(host)
            is TimeSpan timeout
        && timeout != Timeout.InfiniteTimeSpan
            ? timeout
            : null;

    /// <summary>Raises the shutdown timeout, unless the application has changed its default.</summary>
    public static void RaiseShutdownTimeout(IServiceProvider services, TimeSpan needed)
    {
        if (
            needed > ShutdownTimeoutDefault
            && Find(services) is { } host
            && Type.GetType(OptionsType)?.GetProperty("ShutdownTimeout") is { } timeout
            && ShutdownTimeoutDefault.Equals(timeout.GetValue(host))
        )
        {
            timeout.SetValue(host, needed);
        }
    }

    private static object? Find(IServiceProvider services) =>
        Type.GetType(OptionsService) is { } service
            ? (services.GetService(service) as IOptions<object>)?.Value
            : null;
}
