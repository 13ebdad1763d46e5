using System.Globalization;
using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Storage.Native;

namespace Waverless.Hosting.Views;

/// <summary>Makes a backup of the node's store in the node's backup folder.</summary>
internal sealed class BackupView(
    IStoreMaintenance store,
    RequestSettings settings,
    TimeProvider time
) : StoreView(ViewName, "A backup")
{
    public const string ViewName = "backups";

    private const string Disabled = "backups_off";
    private const string Rejected = "backup_refused";

    protected override async ValueTask<ViewResponse> RunAsync(ViewQuery query, CancellationToken ct)
    {
        if (settings.BackupFolder is not { } parent)
        {
            return ViewResponse.Error(
                Disabled,
                "No backup folder is configured. Set 'Waverless:Http:BackupFolder' or "
                    + "WaverlessHttpOptions.BackupFolder on the node whose data is backed up."
            );
        }

        var name = query["name"] ?? BackupName.Of(time.GetUtcNow());
        if (BackupName.Validate(name) is { } reason)
        {
            return ViewResponse.Error(ViewResponse.BadRequest, reason);
        }

        try
        {
            FolderSync.Create(parent);
            var report = await store.BackupAsync(Path.Combine(Path.GetFullPath(parent), name), ct);
            return ApiJson.ResponseOf(Describe(report, name));
        }
        catch (StorageException failure)
            when (failure.Error is StorageError.FolderUnusable or StorageError.Unsupported)
        {
            return ViewResponse.Error(
                failure.Error == StorageError.Unsupported ? Disabled : Rejected,
                failure.Message
            );
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return ViewResponse.Error(
                DiskErrors.IsFull(failure) ? "storage_full" : Rejected,
                failure.Message
            );
        }
    }

    private static BackupInfo Describe(BackupReport report, string name) =>
        new(
            name,
            report.Folder,
            new Timestamp(report.CreatedUtc.ToString("O", CultureInfo.InvariantCulture)),
            report.Incarnation,
            report.Files,
            report.Bytes,
            [
                .. from one in report.Partitions
                select new BackupPartitionInfo(one.Id.App, one.Id.Number, one.Revision),
            ]
        );
}
