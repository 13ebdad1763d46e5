using Waverless.Events;

namespace Waverless.Apps;

/// <summary>Finds the tenant of work: its partition key, or in other apps that of its sender.</summary>
internal static class WorkTenants
{
    /// <summary>Returns the tenant in which an event runs, or else that of its sender.</summary>
    public static string? TenantOf(this CatalogSnapshot catalog, string app, EventRecord record) =>
        record.PartitionKey is { } key
        && catalog.Apps.GetValueOrDefault(app) is { Manifest.HasTenants: true }
            ? key
            : record.Context.Baggage.Tenant;

    /// <summary>Returns the context of work whose partition key is known.</summary>
    public static WorkContext ContextFor(
        this DeployedFunction function,
        in WorkContext sender,
        string? key
    ) => function.App.Manifest.HasTenants ? sender.InTenant(key) : sender;
}
