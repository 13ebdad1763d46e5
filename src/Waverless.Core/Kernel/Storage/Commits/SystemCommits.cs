using Waverless.Apps;
using Waverless.Kv.Transfer;

namespace Waverless.Kv;

/// <summary>
/// Commits records of the platform in the system area. These commits trigger no functions.
/// </summary>
/// <param name="engine">The store.</param>
/// <param name="catalog">Deployed apps and their quotas.</param>
/// <param name="time">Clock of the node.</param>
/// <param name="quota">
/// Quota of apps that do not declare one. Null if these apps have no limit.
/// </param>
internal sealed class SystemCommits(
    IStorageEngine engine,
    AppCatalog catalog,
    TimeProvider time,
    AppQuota? quota
)
{
    /// <summary>Null if the host has no tenants, or a custom storage engine.</summary>
    public IAppsWithTenants? Tenants { get; init; }

    /// <summary>Null if each quota applies to a whole app.</summary>
    public IQuotaRule? Quotas { get; init; }

    public required Lockouts Lockouts { get; init; }

    public ValueTask<CommitResult> CommitAsync(
        PartitionId partition,
        Commit commit,
        CancellationToken ct
    )
    {
        var snapshot = catalog.Current;
        if (
            (
                Guard(commit, snapshot, partition.App)
                ?? AddQuota(commit, snapshot, partition.App, isFromFunction: false)
            ) is
            { } refusal
        )
        {
            return new(refusal);
        }

        commit.Stamp(default, time.GetUtcNow().ToUnixTimeMilliseconds(), snapshot.Version);
        return engine.CommitAsync(partition, commit, ct);
    }

    /// <inheritdoc cref="Lockouts.Guard" path="/summary"/>
    public CommitResult? Guard(
        Commit commit,
        CatalogSnapshot snapshot,
        string app,
        string? tenant = null,
        string? partitionKey = null,
        long? began = null
    )
    {
        var rules = Tenants?.RulesOf(snapshot, app);
        tenant = Tenants is null ? null : (rules is null ? null : partitionKey) ?? tenant;
        return Lockouts.Guard(commit, app, rules, tenant, began) is { } reason
            ? CommitResult.Rejected(CommitRejection.Unavailable, reason)
            : null;
    }

    /// <summary>Makes a commit check the app's storage quota, if the commit changes data.</summary>
    /// <returns>A rejection if the quota is not known. Otherwise null.</returns>
    public CommitResult? AddQuota(
        Commit commit,
        CatalogSnapshot snapshot,
        string app,
        bool isFromFunction
    )
    {
        if (commit.IgnoresQuota)
        {
            return null;
        }

        if (
            Quotas is not null
            && snapshot.Apps.TryGetValue(app, out var deployed)
            && Quotas.Covers(deployed)
        )
        {
            return Quotas.AddTo(commit, deployed, isFromFunction);
        }

        if (commit.MutationCount > 0 && QuotaOf(snapshot, app) is { } allowed)
        {
            commit.Quota(
                (ulong)(allowed.Bytes ?? long.MaxValue),
                (ulong)(allowed.Keys ?? long.MaxValue)
            );
        }

        return null;
    }

    /// <summary>Returns the quota of each partition of an app without tenants.</summary>
    public AppQuota? QuotaOf(CatalogSnapshot snapshot, string app) =>
        snapshot.Apps.TryGetValue(app, out var deployed) ? QuotaOf(deployed) : quota;

    // While the layout changes, one partition can hold all data of the app.
    private AppQuota? QuotaOf(DeployedApp app) =>
        app.LayoutGate.IsChanging
            ? app.Manifest.Quota ?? DefaultOf(app)
            : app.QuotaPerPartition ?? DefaultOf(app)?.PerPartition(app.Manifest.Partitions);

    private AppQuota? DefaultOf(DeployedApp app) => quota ?? app.DefaultQuota;
}

/// <summary>Replaces the storage quota of an app with quotas for parts of its data.</summary>
internal interface IQuotaRule
{
    bool Covers(DeployedApp app);

    /// <summary>Adds the quotas as conditions. Returns a rejection if one is unknown, or null.</summary>
    CommitResult? AddTo(Commit commit, DeployedApp app, bool isFromFunction);
}
