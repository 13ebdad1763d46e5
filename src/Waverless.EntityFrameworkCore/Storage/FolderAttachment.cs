using Microsoft.Extensions.Logging;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.Hosting;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>Moves the data folder of a stopped host to an unused database, in one transaction.</summary>
/// <remarks>The store is renamed afterwards, so that no host runs its work a second time.</remarks>
internal sealed class FolderAttachment(StorageDatabase database, string folder, ILogger logger)
{
    /// <summary>Also delays the start of other hosts until the transaction has ended.</summary>
    public const string Begin =
        "UPDATE [] SET [Attached] = @0 WHERE [Id] = 1 AND [LastNode] = 0 AND [Attached] = 0";

    /// <summary>Throws if a host would start without the work in a data folder.</summary>
    public static void RequireNoStore(string folder)
    {
        if (StoppedStore.ExistsIn(folder))
        {
            throw new ClusterSetupException(
                $"The data folder {folder} has jobs and keys that are not in the database. To "
                    + $"move them there, start the host once with --{StorageSettings.Section}:Attach="
                    + $"\"{folder}\". To discard them, delete the folder."
            );
        }
    }

    /// <summary>Returns advice if the outbox was used with a data folder. Otherwise null.</summary>
    public static async Task<string?> FindRegisteredFolderAsync(OutboxDatabase outbox) =>
        await StoreRegistry.FindAnyAsync(outbox) is ({ } place, var delete)
            ? $"The database was used with the data folder {place}. To move its jobs and keys to the "
                + $"database, stop its host, and start this one with --{StorageSettings.Section}:Attach="
                + $"FOLDER. To discard them, stop all earlier hosts, and run: {delete}"
            : null;

    /// <exception cref="ClusterSetupException">The folder or the database cannot be used.</exception>
    public async Task RunAsync(ClusterRow cluster)
    {
        if (cluster.Attached != 0 && !StoppedStore.ExistsIn(folder))
        {
            return;
        }

        try
        {
            await CopyAsync(cluster);
        }
        catch (StorageException failure)
        {
            throw new ClusterSetupException(
                $"{folder} was not moved to the database. {failure.Message}",
                failure
            );
        }

        var store = NodeFolders.StoreOf(folder);
        var backup = $"{store}-attached-{cluster.Token:x}";
        Directory.Move(store, backup);
        Log.Attached(logger, folder, backup);
    }

    private static IEnumerable<MovedRecord> Read(IPartitionExport export)
    {
        for (
            List<MovedRecord> records = [];
            export.ReadNext(records, StoppedStore.ReadBytes);
            records.Clear()
        )
        {
            foreach (var record in records)
            {
                yield return record;
            }
        }
    }

    private static long IdentityOf(StoppedStore store)
    {
        var states = store.Partitions.Select(partition =>
        {
            using var export = store.Export(partition);

            // The metadata is built anew for each attempt.
            return partition == Cluster.Deployment.CatalogKeys.Partition
                ? ""
                : $"{partition} {export.Incarnation} {export.LastRevision}";
        });
        return PartitionRow.HashOf(string.Join('\n', states.Order(StringComparer.Ordinal)));
    }

    private static async Task CopyAsync(
        Session session,
        PartitionId partition,
        IPartitionExport export
    )
    {
        var row = new PartitionRow(partition, export.Incarnation)
        {
            Attempt = 1,
            Checkpoint = 1,
            Position = 1,
        };
        var parts = 0L;
        foreach (var data in CheckpointParts.Encode(Read(export)))
        {
            await session.ExecuteAsync(
                new(
                    session.Tables.Checkpoints,
                    CheckpointParts.Insert,
                    row.Id,
                    row.Attempt,
                    parts++,
                    data
                )
            );
        }

        var first = new LogRow(row.Id, row.Position, 0, (long)export.LastRevision, RowKind.Entry);
        await session.ExecuteAsync(first.ToInsert(session.Tables, []));
        await session.ExecuteAsync((row with { Parts = parts }).ToInsert(session.Tables));
    }

    private async Task CopyAsync(ClusterRow cluster)
    {
        await using var store = await StoppedStore.OpenAsync(folder, default);
        var identity = IdentityOf(store);

        // The host can have ended between the commit and the renaming.
        if (cluster.Attached != identity)
        {
            await database.Copies.TransactAsync(CopyAllAsync, Timeout.InfiniteTimeSpan, default);
        }

        async Task<bool> CopyAllAsync(Session session)
        {
            if (await session.ExecuteAsync(new(session.Tables.Cluster, Begin, identity)) == 0)
            {
                throw new StorageException(
                    StorageError.Failed,
                    "The database already has the data of a cluster. Let the folder's host finish its work "
                        + "with its earlier version, or stop all hosts and empty the tables of "
                        + "AddWaverlessStorage."
                );
            }

            foreach (var partition in store.Partitions)
            {
                using var export = store.Export(partition);
                await CopyAsync(session, partition, export);
            }

            return true;
        }
    }
}
