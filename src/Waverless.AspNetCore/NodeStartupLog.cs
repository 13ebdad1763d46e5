using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.AspNetCore.Dashboard;
using Waverless.Hosting;
using Waverless.Hosting.Logs;

namespace Waverless.AspNetCore;

/// <summary>Logs the addresses of functions and of the dashboard once the host listens.</summary>
internal sealed class NodeStartupLog : IDisposable
{
    private readonly IServiceProvider _services;
    private readonly CancellationTokenRegistration? _started;

    private NodeStartupLog(IServiceProvider services)
    {
        _services = services;
        _started = services
            .GetService<IHostApplicationLifetime>()
            ?.ApplicationStarted.Register(Write);
    }

    /// <summary>
    /// Logs the addresses when the host has started. Further calls for the same host do nothing.
    /// </summary>
    public static void Register(IServiceProvider services) =>
        services.GetRequiredService<HostResources>().GetOrAdd(() => new NodeStartupLog(services));

    public void Dispose() => _started?.Dispose();

    /// <summary>Returns an address that a browser on this machine can open.</summary>
    /// <param name="address">An address of the server, such as <c>http://[::]:5000</c>.</param>
    public static string ToBrowserUrl(string address)
    {
        var url = BindingAddress.Parse(address);
        return url.Host is "*" or "+" or "0.0.0.0" or "[::]"
            ? $"{url.Scheme}://localhost:{url.Port}{url.PathBase}"
            : address.TrimEnd('/');
    }

    private void Write()
    {
        var addresses = _services
            .GetService<IServer>()
            ?.Features.Get<IServerAddressesFeature>()
            ?.Addresses;
        if (addresses?.FirstOrDefault(IsWeb) is not { } first)
        {
            return;
        }

        var address = ToBrowserUrl(first);
        var logger = _services.GetRequiredService<NodeLoggers>().CreateLogger("Waverless.Http");
        if (DashboardPath() is { } path)
        {
            Log.ListensWithDashboard(logger, address, address + path);
        }
        else
        {
            Log.Listens(logger, address);
        }
    }

    private static bool IsWeb(string address) =>
        address.StartsWith("http", StringComparison.OrdinalIgnoreCase)
        && !address.Contains("unix:", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Returns the path of the dashboard, including the prefix of a route group. Null if the
    /// dashboard is not mapped.
    /// </summary>
    private string? DashboardPath() =>
        _services
            .GetService<EndpointDataSource>()
            ?.Endpoints.OfType<RouteEndpoint>()
            .Select(endpoint => endpoint.RoutePattern.RawText)
            .FirstOrDefault(path =>
                path?.EndsWith(DashboardRoutes.Path, StringComparison.Ordinal) == true
            );
}
