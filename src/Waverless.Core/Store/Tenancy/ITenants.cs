using Waverless.Apps;

namespace Waverless.Tenancy;

/// <summary>Lists the tenants of a host with <c>UseTenants</c>, and measures their data.</summary>
public interface ITenants
{
    /// <summary>Returns the ids of the tenants that have keys in any app, in ordinal order.</summary>
    /// <remarks>With <c>ListWith</c>, returns the ids that the host supplies instead.</remarks>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="InvalidOperationException">The caller does not work across tenants.</exception>
    Task<IReadOnlyList<string>> ListAsync(CancellationToken ct = default);

    /// <summary>Returns the storage that a tenant uses in each app with tenants, ordered by app.</summary>
    /// <remarks>Reads all keys of the tenant, but not the content of blobs.</remarks>
    /// <param name="tenant">Id of the tenant.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="InvalidOperationException">
    /// The caller works neither for that tenant nor across tenants.
    /// </exception>
    Task<IReadOnlyList<TenantStorageUsage>> GetUsageAsync(
        string tenant,
        CancellationToken ct = default
    );
}

/// <summary>The storage that a tenant uses in one app.</summary>
public sealed class TenantStorageUsage
{
    /// <summary>Name of the app.</summary>
    public required string App { get; init; }

    /// <summary>Number of keys, including the keys of indexes.</summary>
    public long Keys { get; init; }

    /// <summary>Size of the stored keys, values and blobs, before compression.</summary>
    public long Bytes { get; init; }

    /// <summary>The tenant's quota in the app. Null if unlimited.</summary>
    public AppQuota? Quota { get; init; }
}
