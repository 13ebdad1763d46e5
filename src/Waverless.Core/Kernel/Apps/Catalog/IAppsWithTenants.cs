using Waverless.Kv;

namespace Waverless.Apps;

/// <summary>Selects the apps that have compartments.</summary>
internal interface ICompartmentRule : IPlugin
{
    /// <summary>Returns whether an app has compartments. The app need not be deployed.</summary>
    bool Divides(string app);
}

/// <summary>Finds the rules that assign stored keys to compartments.</summary>
internal static class CompartmentLayouts
{
    private static readonly KeyPartitioner PrefixedKeys = new(1, [PartitionRule.OfCompartments]);

    /// <summary>Prefers the stored rules, because all versions of the app have the same.</summary>
    public static KeyPartitioner Of(DeployedApp app) =>
        app.Partitions is var stored && stored.Rules.Contains(PartitionRule.OfCompartments)
            ? stored
            : app.Declared;

    /// <summary>Returns the rules of an app that need not be deployed. Null without compartments.</summary>
    public static KeyPartitioner? RulesOf(
        this ICompartmentRule compartments,
        CatalogSnapshot catalog,
        string app
    ) =>
        !compartments.Divides(app) || app == PartitionId.MetadataApp ? null
        : catalog.Apps.TryGetValue(app, out var deployed) ? Of(deployed)
        : PrefixedKeys;
}
