using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Tenancy;

/// <summary>Keeps a tenant from using the fair share of another key.</summary>
internal sealed class TenantFairness : ICommitAdmission
{
    /// <summary>Rejects the writes of a tenant that name another fairness key for their events.</summary>
    public CommitResult? Refuse(CatalogSnapshot catalog, string app, in CommitOrigin origin)
    {
        if (
            (origin.Context.HasNamedKey || origin.NamedKeys is not null)
            && catalog.Apps.GetValueOrDefault(app)?.Manifest.Tenancy is not null
        )
        {
            foreach (
                var named in (origin.NamedKeys?.Values ?? Enumerable.Empty<string?>()).Append(
                    origin.Context.FairnessKey
                )
            )
            {
                if (TenantRule.FindFairnessError(origin.Context.Baggage.Tenant, named) is { } error)
                {
                    return CommitResult.Rejected(
                        CommitRejection.NotDeliverable,
                        $"The tenant in the app '{app}' {error}."
                    );
                }
            }
        }

        return null;
    }
}
