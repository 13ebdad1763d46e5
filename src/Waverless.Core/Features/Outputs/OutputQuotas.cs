using System.Text;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Outputs;

/// <summary>Adds the output quota of an app to commits. The store checks the quota.</summary>
internal sealed class OutputQuotas(bool hasCustomEngine) : IDeploymentRule
{
    public static void AddTo(Commit commit, DeployedApp app, OutputAddress address)
    {
        if (app.Manifest.OutputQuota is not { } bytes)
        {
            return;
        }

        // The output of a tenant is in one partition. While the layout changes, so can be all output.
        var (hasTenants, tenant) = (app.Manifest.HasTenants, address.Tenant);
        var isWhole = (hasTenants && tenant is not null) || app.LayoutGate.IsChanging;
        commit.LimitRecords(
            Encoding.UTF8.GetBytes(OutputAddress.Prefix + (hasTenants ? $"{tenant}/" : "")),
            hasTenants && tenant is not null
                ? $"the output of the tenant '{PartitionKeyText.Display(tenant)}'"
                : "the app's output in this partition",
            isWhole ? bytes : bytes / app.Partitions.Count
        );
    }

    public bool AppliesTo(DeployedFunction function) => false;

    public AppVersion Adapt(AppVersion version) =>
        hasCustomEngine && version.Package.Manifest is { OutputQuota: not null } app
            ? throw new AppRejectedException(
                app.Name,
                AppRejectionCode.ManifestInvalid,
                ["A quota for output needs a built-in storage engine. Remove the quota."]
            )
            : version;
}
