using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Tenancy;

/// <summary>Checks the ids of tenants, and converts them to the normal form of partition keys.</summary>
internal static class TenantIds
{
    /// <summary>Returns why a text cannot be the id of a tenant, or null.</summary>
    /// <remarks>Stored keys are the only record of a tenant, so its id must be readable from them.</remarks>
    public static string? FindError(string id) =>
        string.IsNullOrWhiteSpace(id)
        || FairnessKeys.FindError(id) is not null
        || PartitionKeyText.IsTruncated(PartitionKeyText.Encode(id))
            ? "The id of the tenant is not valid; expected 1 to 80 printable characters. Each byte other "
                + "than A-Z, a-z, 0-9 and '-' counts three times."
            : null;

    /// <summary>Returns the normal form of an id.</summary>
    /// <exception cref="ArgumentException">The id is not valid.</exception>
    public static string Encode(string tenant)
    {
        ArgumentNullException.ThrowIfNull(tenant);
        return FindError(tenant) is { } error
            ? throw new ArgumentException(error, nameof(tenant))
            : PartitionKeyText.Encode(tenant);
    }
}
