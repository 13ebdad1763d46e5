using Waverless.Apps;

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
    public ValueTask<CommitResult> CommitAsync(
        PartitionId partition,
        Commit commit,
        CancellationToken ct
    )
    {
        var snapshot = catalog.Current;
        AddQuota(commit, snapshot, partition.App);
        commit.Stamp(default, time.GetUtcNow().ToUnixTimeMilliseconds(), snapshot.Version);
        return engine.CommitAsync(partition, commit, ct);
    }

    /// <summary>Makes a commit check the app's storage quota, if the commit changes data.</summary>
    public void AddQuota(Commit commit, CatalogSnapshot snapshot, string app)
    {
        if (commit.MutationCount > 0 && QuotaOf(snapshot, app) is { } allowed)
        {
            commit.Quota(
                (ulong)(allowed.Bytes ?? long.MaxValue),
                (ulong)(allowed.Keys ?? long.MaxValue)
            );
        }
    }

    private AppQuota? QuotaOf(CatalogSnapshot snapshot, string app) =>
        snapshot.Apps.TryGetValue(app, out var deployed) ? QuotaOf(deployed) : quota;

    // While the layout changes, one partition can hold all data of the app.
    private AppQuota? QuotaOf(DeployedApp app) =>
        app.LayoutGate.IsChanging
            ? app.Manifest.Quota ?? DefaultOf(app)
            : app.QuotaPerPartition ?? DefaultOf(app)?.PerPartition(app.Manifest.Partitions);

    private AppQuota? DefaultOf(DeployedApp app) => quota ?? app.Traits.DefaultQuota;
}
