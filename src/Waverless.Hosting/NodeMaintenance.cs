using Microsoft.Extensions.DependencyInjection;
using Waverless.Concurrency;
using Waverless.Entities.Maintenance;
using Waverless.Hosting.Entities;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Nodes;
using Waverless.Storage;
using Waverless.Storage.Native;

namespace Waverless.Hosting;

/// <summary>
/// Backs up, verifies and measures the node's store. Backups include the uploaded packages.
/// </summary>
internal sealed class NodeMaintenance(
    IStorageEngine engine,
    NodeFolders folders,
    IServiceProvider services,
    EntityCatalog entities,
    NodeSource nodes
) : IStoreMaintenance
{
    private const string Uploads = "packages";

    private Node Node => nodes.Node;

    private AppInstaller Installer => field ??= services.GetRequiredService<AppInstaller>();

    // The creation of the node connects the engine to its database.
    private IStorageEngine Engine
    {
        get
        {
            _ = Node;
            return engine;
        }
    }

    private IStoreMaintenance Store =>
        Engine.As<IStoreMaintenance>()
        ?? throw new StorageException(
            StorageError.Unsupported,
            $"storage: {Engine.GetType().Name} does not support maintenance. Implement IStoreMaintenance."
        );

    public Task<BackupReport> BackupAsync(string folder, CancellationToken ct = default)
    {
        using var outside = CallerContext.Suspend();
        return Engine.As<RocksDbStorageEngine>() is { } rocks && folders.Packages is not null
            ? Installer.RunExclusiveAsync(() => BackupAsync(rocks, folder, ct), ct)
            : Store.BackupAsync(folder, ct);
    }

    public Task<IntegrityReport> VerifyAsync(CancellationToken ct = default)
    {
        using var outside = CallerContext.Suspend();
        return IndexIntegrity.AddToAsync(Store.VerifyAsync(ct), Engine, entities, Node.Catalog, ct);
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
        FolderSync.Create(folders.Uploads);
        return rocks.BackupAsync(folder, [(Uploads, folders.Uploads)], ct);
    }
}
