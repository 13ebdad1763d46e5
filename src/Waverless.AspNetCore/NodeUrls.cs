using System.Net;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Waverless.Cluster;
using Waverless.Hosting.Cluster;

namespace Waverless.AspNetCore;

/// <summary>
/// Configures the HTTP address of a cluster node from the cluster file. An address that the host
/// has configured takes precedence. The default HTTP port is the cluster port plus one.
/// </summary>
internal static class NodeUrls
{
    private static readonly string[] HostKeys =
    [
        WebHostDefaults.ServerUrlsKey,
        WebHostDefaults.HttpPortsKey,
        WebHostDefaults.HttpsPortsKey,
    ];

    /// <summary>Adds the node's HTTP address to the host's server before the server starts.</summary>
    public static void Apply(IServiceProvider services)
    {
        var server = services.GetService<IServer>();
        var listening = server?.Features.Get<IServerAddressesFeature>()?.Addresses;
        if (
            listening is { Count: 0, IsReadOnly: false }
            && !IsConfigured(services.GetService<IConfiguration>())
            && services.GetService<ISharedDatabase>() is null
            && FindSelf(services) is { } self
            && UrlOf(self) is { } url
        )
        {
            listening.Add(url);
        }
    }

    private static bool IsConfigured(IConfiguration? configuration) =>
        configuration is not null
        && (
            HostKeys.Any(key => !string.IsNullOrEmpty(configuration[key]))
            || configuration.GetSection("Kestrel:Endpoints").GetChildren().Any()
        );

    private static ClusterNode? FindSelf(IServiceProvider services)
    {
        try
        {
            return services.GetRequiredService<ClusterSetup>().FindSelf();
        }
        catch (Exception e) when (e is InvalidOperationException or OptionsValidationException)
        {
            // Ignore the configuration error here. The node reports it at startup.
            return null;
        }
    }

    /// <summary>
    /// Returns the URL to listen on. A loopback URL is used as it is. For any other URL, the node
    /// listens on all addresses, so that local tools can connect too. Null for HTTPS.
    /// </summary>
    private static string? UrlOf(ClusterNode self)
    {
        var url = new Uri(self.HttpUrl);
        if (url.Scheme != Uri.UriSchemeHttp)
        {
            // HTTPS requires a certificate, which only the host can configure.
            return null;
        }

        var isLocal =
            url.Host == "localhost"
            || (IPAddress.TryParse(url.Host, out var ip) && IPAddress.IsLoopback(ip));
        return isLocal ? $"http://{url.Authority}" : $"http://*:{url.Port}";
    }
}
