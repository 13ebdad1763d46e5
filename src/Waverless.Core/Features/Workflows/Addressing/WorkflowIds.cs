using Waverless.Events;

namespace Waverless.Workflows;

/// <summary>Adds the tenant to the id of a workflow. Part of the disk format.</summary>
/// <remarks>
/// Records, messages and caches use the stored id, and only users see the local id. A workflow from before
/// its app had tenants keeps a stored id without a tenant.
/// </remarks>
internal static class WorkflowIds
{
    // No local id contains a control character, so the ids with a tenant sort before all others.
    private const char Separator = EventHeaders.ScopeSeparator;

    /// <summary>Returns the stored id for a tenant in normal form, or the id itself for null.</summary>
    public static string Stored(string? tenant, string id) =>
        tenant is null ? id : $"{Separator}{tenant}{Separator}{id}";

    /// <summary>Returns the tenant in a stored id. Null if it contains none.</summary>
    public static string? TenantOf(string stored) => EventHeaders.ScopeOf(stored);

    public static string Local(string stored) => EventHeaders.WithoutScope(stored);
}
