using Waverless.Events;
using Waverless.Flow;

namespace Waverless.Tenancy;

/// <summary>Selects the tenant whose data and work the calling code and its tasks use.</summary>
/// <remarks>Requests and functions already have their tenant. A function cannot leave its tenant.</remarks>
public sealed class TenantScope : IDisposable
{
    private readonly AmbientContext _ambient;

    private TenantScope(AmbientTenant tenant) => _ambient = AmbientContext.BeginTenant(tenant);

    /// <summary>Begins a scope for one tenant, which lasts until it is disposed.</summary>
    /// <param name="tenant">Id of the tenant.</param>
    /// <exception cref="ArgumentException">The id is not valid.</exception>
    /// <exception cref="InvalidOperationException">The caller is a function of another tenant.</exception>
    public static TenantScope Begin(string tenant) => new(new(TenantIds.Encode(tenant)));

    /// <summary>Begins a scope without a tenant, in which lists and stores cover all tenants.</summary>
    /// <remarks>Keys have their stored names, such as <c>~tenant/acme/invoice_1</c>.</remarks>
    /// <exception cref="InvalidOperationException">The caller is a function of a tenant.</exception>
    public static TenantScope BeginAcross() => new(new(null, TenantAccess.Across));

    /// <summary>Restores the previous tenant, and ends the scopes inside this scope.</summary>
    public void Dispose() => _ambient.EndWithInner();
}
