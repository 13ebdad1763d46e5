using System.Text;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Tenancy;

/// <summary>Adds the storage quotas of tenants to commits. The store checks the quotas.</summary>
/// <param name="settings">The declared quotas.</param>
/// <param name="services">Services of the host.</param>
/// <param name="fallback">Quota that the host's settings give each app. Null if there is none.</param>
internal sealed class TenantQuotas(
    TenantSettings settings,
    IServiceProvider? services,
    AppQuota? fallback
) : IQuotaRule
{
    public bool Covers(DeployedApp app) => app.Manifest.HasTenants;

    /// <summary>Returns the quota of a tenant in normal form, or of the shared keys for "".</summary>
    public AppQuota? Of(DeployedApp app, string tenant) =>
        (
            tenant is ""
                ? app.Manifest.Quota
                : settings.FindQuota?.Invoke(services!, PartitionKeyText.Display(tenant))
                    ?? app.Manifest.Quota
                    ?? settings.Quota
        )
        ?? fallback
        ?? app.DefaultQuota;

    /// <summary>Adds the quotas of the tenants in a commit. Returns a rejection, or null.</summary>
    public CommitResult? AddTo(Commit commit, DeployedApp app, bool isFromFunction)
    {
        if (!settings.HasQuota && Of(app, "") is null)
        {
            return null;
        }

        var rules = TenantLayouts.Of(app);
        foreach (var tenant in TenantsIn(commit, rules, isFromFunction))
        {
            try
            {
                if (Of(app, tenant) is { } allowed)
                {
                    commit.LimitTenant(tenant, rules, allowed);
                }
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                return CommitResult.Rejected(
                    CommitRejection.Unavailable,
                    $"QuotaWith failed for the tenant '{PartitionKeyText.Display(tenant)}': {failure.Message}"
                );
            }
        }

        return null;
    }

    private static HashSet<string> TenantsIn(
        Commit commit,
        KeyPartitioner rules,
        bool isFromFunction
    )
    {
        var tenants = new HashSet<string>(StringComparer.Ordinal);
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            if (!o.Tag.IsPut())
            {
                continue;
            }

            // A commit with chunks also writes the owner record, which contains the blob's key.
            var key =
                o.Area == KeyArea.Data ? o.Key
                : BlobKeys.KindOf(o.Key) == BlobRecord.Owner ? o.Value
                : default;

            // The build of an index covers several tenants, and must not stop at a full tenant.
            var isExempt = isFromFunction
                ? DerivedKeys.IsPerPartition(key)
                : DerivedKeys.Contains(TenantKeys.Local(key));
            if (!key.IsEmpty && !isExempt)
            {
                tenants.Add(Encoding.UTF8.GetString(rules.ValueIn(key)));
            }
        }

        return tenants;
    }
}
