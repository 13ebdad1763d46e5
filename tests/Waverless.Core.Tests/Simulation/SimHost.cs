using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Storage;

namespace Waverless.Simulation;

/// <summary>Gives a simulated node the limits and the context of a real host.</summary>
internal static class SimHost
{
    public static StorageLimits StorageLimits { get; } = new() { Kv = NodeLimits.OfBatches };

    /// <summary>Adds the limits that the test has not set.</summary>
    public static NodeSettings Complete(NodeSettings settings) =>
        settings with
        {
            ChangeLogRetention = settings.ChangeLogRetention ?? NodeLimits.ChangeLogRetention,
            Kv = settings.Kv == new KvLimits() ? NodeLimits.OfBuiltInEngines : settings.Kv,
        };

    /// <param name="tenants">Null if the node has no tenants.</param>
    public static ContextRule CreateContexts(ITenantSource? tenants = null)
    {
        var services = new ServiceCollection().BuildServiceProvider();
        return new()
        {
            Services = services,
            TenantSource = tenants,
            Sources = [new CallerSource(), new JobOwnerSource(services), new CultureSource()],
        };
    }
}
