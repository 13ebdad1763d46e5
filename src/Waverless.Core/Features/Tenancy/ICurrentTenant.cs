using Waverless.Flow;

namespace Waverless.Tenancy;

/// <summary>The tenant of the running function, request or <see cref="TenantScope"/>.</summary>
/// <remarks>A singleton that <c>UseTenants</c> registers. Keep the service, and not its values.</remarks>
public interface ICurrentTenant
{
    /// <summary>Whether the calling code has a tenant. False across tenants.</summary>
    bool HasTenant { get; }

    /// <summary>Id of the tenant.</summary>
    /// <exception cref="InvalidOperationException">The calling code has no tenant.</exception>
    string Id { get; }
}

internal sealed class CurrentTenant(TenantSettings tenants) : ICurrentTenant
{
    public bool HasTenant => AmbientTenant.Current.Key is not null;

    public string Id =>
        FairnessKeys.Of(AmbientTenant.As(tenants.IdType).Key)
        ?? throw new InvalidOperationException(
            "The calling code has no tenant. Use TenantScope.Begin, or check HasTenant first."
        );
}
