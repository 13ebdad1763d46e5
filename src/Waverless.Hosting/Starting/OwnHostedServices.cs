using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Waverless.Hosting;

/// <summary>Records the node's hosted services, because tests often remove all hosted services.</summary>
internal static class OwnHostedServices
{
    /// <summary>Records the hosted service that was registered last.</summary>
    public static void KeepInTests(this IServiceCollection services)
    {
        if (services[^1].ServiceType == typeof(IHostedService))
        {
            services.AddSingleton(new Kept(services[^1]));
        }
    }

    /// <summary>Registers the node's hosted services again, if a test has removed the node.</summary>
    public static void Restore(IServiceCollection services)
    {
        var kept = services
            .Select(one => one.ImplementationInstance)
            .OfType<Kept>()
            .Select(one => one.Service)
            .ToList();
        if (kept.Count > 0 && !kept.Exists(services.Contains))
        {
            HostStop.AddTo(services);
            services.Add(kept);
        }
    }

    private sealed record Kept(ServiceDescriptor Service);
}
