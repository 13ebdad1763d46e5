using Waverless.Kv;

namespace Waverless.Apps;

/// <summary>Selects the apps that have tenants.</summary>
internal interface IAppsWithTenants : IPlugin
{
    /// <summary>Returns whether an app has tenants. The app need not be deployed.</summary>
    bool Divides(string app);
}

/// <summary>Finds the rules that assign stored keys to tenants.</summary>
internal static class TenantLayouts
{
    private static readonly KeyPartitioner PrefixedKeys = new(1, [PartitionRule.OfTenants]);

    /// <summary>Prefers the stored rules, because all versions of the app have the same.</summary>
    public static KeyPartitioner Of(DeployedApp app) =>
        app.Partitions is var stored && stored.Rules.Contains(PartitionRule.OfTenants)
            ? stored
            : app.Declared;

    /// <summary>Returns the rules of an app that need not be deployed. Null without tenants.</summary>
    public static KeyPartitioner? RulesOf(
        this IAppsWithTenants tenants,
        CatalogSnapshot catalog,
        string app
    ) =>
        !tenants.Divides(app) || app == PartitionId.MetadataApp ? null
        : catalog.Apps.TryGetValue(app, out var deployed) ? Of(deployed)
        : PrefixedKeys;
}
