using Waverless.Concurrency;
using Waverless.Entities.Maintenance;
using Waverless.Hosting.Entities;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Nodes;
using Waverless.Storage;

namespace Waverless.Hosting;

/// <summary>
/// Backs up, verifies and measures the node's store. Backups include the uploaded packages.
/// </summary>
internal sealed class NodeMaintenance(
    IStorageEngine engine,
    NodeFolders folders,
    AppInstaller installer,
    EntityCatalog entities,
    Node node
) : IStoreMaintenance
{
    private const string Uploads = "packages";

    private IStoreMaintenance Store =>
        engine.As<IStoreMaintenance>()
        ?? throw new StorageException(
            StorageError.Unsupported,
            $"storage: {engine.GetType().Name} does not support maintenance. Implement IStoreMaintenance."
        );

    public Task<BackupReport> BackupAsync(string folder, CancellationToken ct = default)
    {
        using var outside = CallerContext.Suspend();
        return engine.As<RocksDbStorageEngine>() is { } rocks && folders.Packages is not null
            ? installer.RunExclusiveAsync(() => BackupAsync(rocks, folder, ct), ct)
            : Store.BackupAsync(folder, ct);
    }

    public Task<IntegrityReport> VerifyAsync(CancellationToken ct = default)
    {
        using var outside = CallerContext.Suspend();
        return IndexIntegrity.AddToAsync(Store.VerifyAsync(ct), engine, entities, node.Catalog, ct);
    }

    public Task<StoreStatistics> GetStatisticsAsync(CancellationToken ct = default)
    {
        using var outside = CallerContext.Suspend();
        return Store.GetStatisticsAsync(ct);
    }

    private Task<BackupReport> BackupAsync(
        RocksDbStorageEngine rocks,
        string folder,
        CancellationToken ct
    )
    {
        // Include the uploads folder in the backup even if there are no uploads yet. A restore then
        // removes any packages that were uploaded after the backup.
        Directory.CreateDirectory(folders.Uploads);
        return rocks.BackupAsync(folder, [(Uploads, folders.Uploads)], ct);
    }
}
