using System.Collections.Immutable;

namespace Waverless.Apps;

/// <summary>The settings of an app whose partition key is the tenant.</summary>
/// <param name="Shared">Patterns of the keys that belong to no tenant.</param>
internal sealed record AppTenancy(ImmutableArray<KeyPattern> Shared);

/// <summary>How a function in an app with tenants gets its tenant.</summary>
internal enum TenantMode
{
    /// <summary>The function runs for the tenant of its sender, and never without a tenant.</summary>
    Own,

    /// <summary>Like <see cref="Own"/>, and the function's timer fires once for each tenant.</summary>
    Each,

    /// <summary>The function runs without a tenant. It can write shared keys, and select tenants.</summary>
    Across,
}
