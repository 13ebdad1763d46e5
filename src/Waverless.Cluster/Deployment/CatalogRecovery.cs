using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Cluster.Messages.Wire;
using Waverless.Kv;

namespace Waverless.Cluster.Deployment;

/// <summary>
/// Uses the packages of this node to restore deployments that the cluster's metadata has lost. Only
/// the active version of each app is restored.
/// </summary>
/// <param name="catalog">The cluster's metadata.</param>
/// <param name="depot">The packages of this node.</param>
/// <param name="hasLostAll">Returns whether the metadata was found empty.</param>
/// <param name="time">The clock of the node.</param>
/// <param name="logger">The logger.</param>
internal sealed class CatalogRecovery(
    CatalogStore catalog,
    IPackageDepot depot,
    Func<bool> hasLostAll,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>
    /// Compares the metadata with the deployments that this node has seen, and restores missing
    /// ones.
    /// </summary>
    /// <param name="records">The apps in the metadata.</param>
    /// <param name="seen">The latest deployment number of each app that this node has seen.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>True if a deployment was restored. The records must then be read again.</returns>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<bool> RestoreAsync(
        IReadOnlyCollection<AppRecord> records,
        IReadOnlyDictionary<string, ulong> seen,
        CancellationToken ct
    )
    {
        var there = records.ToDictionary(record => record.App, record => record.Deployment);
        var isBehind = seen.Any(app => there.GetValueOrDefault(app.Key) < app.Value);
        if (!isBehind && !hasLostAll())
        {
            return false;
        }

        var hasRestored = false;
        foreach (var package in depot.Uploaded())
        {
            var app = package.Manifest.Name;
            var last = seen.GetValueOrDefault(app);
            if (there.TryGetValue(app, out var deployment) ? deployment < last : true)
            {
                hasRestored |= await RestoreAsync(package, last, ct);
            }
        }

        return hasRestored;
    }

    private async Task<bool> RestoreAsync(AppPackage package, ulong last, CancellationToken ct)
    {
        var (app, hash, now) = (package.Manifest.Name, package.ContentHash, time.GetUtcNow());
        var upload = await catalog.StoreAsync(hash, depot.Pack(package), now, ct);
        var found = await catalog.FindAsync(app, ct);
        var record = found?.Record ?? new AppRecord { App = app };
        record.Active = hash;
        record.Preparing = "";

        // Use a new deployment number, so that acknowledgements of earlier deployments are ignored.
        record.Deployment = record.ActiveDeployment = Math.Max(last, record.Deployment) + 1;
        if (record.Versions.All(version => version.Hash != hash))
        {
            record.Versions.Insert(
                0,
                new AppVersionRecord { Hash = hash, DeployedMs = now.ToUnixTimeMilliseconds() }
            );
        }

        var isRestored = await catalog.ReplaceAsync(record, found?.Number, ct);
        await catalog.FinishUploadAsync(upload, isKept: true, ct);
        if (isRestored)
        {
            Log.DeploymentRestored(logger, app, hash);
        }

        return isRestored;
    }
}
