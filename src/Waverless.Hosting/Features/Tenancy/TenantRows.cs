using System.Text;
using Waverless.Apps;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Hosting.Views;

/// <summary>Finds the tenants of the rows in lists. Tenants are in normal form, or null for none.</summary>
internal static class TenantRows
{
    /// <summary>The tenant as which the request runs. Null for all tenants.</summary>
    public static string? Selected => AmbientTenant.Current.Key;

    public static bool Includes(string? tenant) => (Selected ?? tenant) == tenant;

    /// <summary>Returns the id that users know.</summary>
    public static string? IdOf(string? tenant) => FairnessKeys.Of(tenant);

    public static string? OfKey(DeployedApp? app, KvKey stored) =>
        app is { Manifest.Tenancy: not null }
        && app.Declared.ValueIn(stored.Span) is { IsEmpty: false } value
            ? Encoding.UTF8.GetString(value)
            : null;

    /// <remarks>A workflow from before the tenants can have a key that is no tenant.</remarks>
    public static string? Of(Workflow workflow, TenantSettings? tenants) =>
        tenants?.Excluded.Contains(workflow.Function.App) == false
        && TenantSettings.Parse(workflow.PartitionKey ?? "", tenants.IdType).Key == workflow.Key
            ? workflow.Key
            : null;

    /// <summary>Returns whether the fairness keys of a function are the ids of tenants.</summary>
    public static bool AreKeysOf(FunctionAddress function, CatalogSnapshot catalog) =>
        catalog.TryFind(function.App, function.Function, out var found) && found.NeedsTenant();
}
