using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Waverless.Hosting.Cluster;

namespace Waverless.Telemetry;

/// <summary>Reads the settings of the cluster that telemetry needs.</summary>
internal static class ClusterSettings
{
    /// <summary>Returns the id of the node. 1 if the node is not in a cluster.</summary>
    public static uint NodeOf(IServiceProvider services) =>
        ReadSetting(services, cluster => cluster.FindSelf()?.Id.Value) ?? 1;

    /// <summary>
    /// Returns the address of the cluster's Loki. Null if the cluster file does not contain one.
    /// </summary>
    public static string? LokiOf(IServiceProvider services) =>
        ReadSetting(services, cluster => cluster.FindLoki());

    private static T? ReadSetting<T>(IServiceProvider services, Func<ClusterSetup, T?> question)
    {
        try
        {
            return question(services.GetRequiredService<ClusterSetup>());
        }
        catch (Exception e) when (e is InvalidOperationException or OptionsValidationException)
        {
            // Ignore the invalid cluster configuration here. The node reports it when it starts.
            return default;
        }
    }
}
