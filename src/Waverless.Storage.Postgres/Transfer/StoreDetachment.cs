using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Cluster.Deployment;
using Waverless.Cluster.Leases;
using Waverless.Flow;
using Waverless.Hosting;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Storage.Backups;
using Waverless.Storage.Native;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Log;
using Waverless.Storage.Postgres.Sending;
using Waverless.Storage.Recovery;

namespace Waverless.Storage.Postgres.Transfer;

/// <summary>
/// Copies the data of a stopped cluster from its database to a single node's store.
/// </summary>
internal static class StoreDetachment
{
    /// <summary>Id of the temporary owner of all shards. No host has this id.</summary>
    private const int Self = int.MaxValue;

    private const string CountRecords = "SELECT count(*) FROM wv_record WHERE partition > 0";

    /// <summary>The flow rules and the usage of scripts.</summary>
    private static readonly string[] KeptPrefixes = [RulePage.Prefix, "scripts/"];

    public static async Task<PostgresTransferReport> RunAsync(
        string connectionString,
        string dataFolder,
        CancellationToken ct
    )
    {
        var store = NodeFolders.StoreOf(dataFolder);
        if (ManifestFile.ExistsIn(store) || RestoreSwap.IsPending(store))
        {
            throw new StorageException(
                StorageError.FolderUnusable,
                $"{dataFolder} already contains a store. Specify a new folder."
            );
        }

        await using var cluster = await StoppedCluster.OpenAsync(
            connectionString,
            mayCreate: false,
            ct
        );
        if (await cluster.CountAsync(OutboxTable.Count, ct) is > 0 and var waiting)
        {
            throw new StorageException(
                StorageError.Failed,
                $"The outbox still has {waiting} messages. Run a host until it has delivered them."
            );
        }

        var connections = cluster.Connections;
        await SetOwnerAsync(connections, Self, ct);
        try
        {
            FolderSync.Create(dataFolder);
            return await CopyAsync(cluster, dataFolder, ct);
        }
        finally
        {
            await SetOwnerAsync(connections, 0, CancellationToken.None);
        }
    }

    /// <summary>Copies the uploads and removals, so that kept events wait and deletions continue.</summary>
    /// <returns>The system records that a single node needs.</returns>
    private static async Task<List<KvEntry>> CopyCatalogAsync(
        PostgresLog log,
        LogHead metadata,
        string dataFolder,
        CancellationToken ct
    )
    {
        await using var engine = new MemoryStorageEngine();
        ILoggedEngine logged = engine;
        logged.UseLog(new LogSource { Log = log });
        await engine.OpenAsync(new NoListener(), TimeProvider.System, ct);
        await logged.LoadAsync(metadata, ct);
        var range = KvRange.Prefix(CatalogKeys.AppPrefix);
        for (KvKey? next = range.From; next is { } from; )
        {
            var page = await engine.ScanAsync(
                metadata.Partition,
                range.ContinueAt(from),
                default,
                ct
            );
            foreach (var entry in page.Entries)
            {
                var record =
                    CatalogStore.Parse(entry.Value)
                    ?? throw new StorageException(
                        StorageError.Corrupted,
                        $"The catalog record '{entry.Key}' is damaged. Restore a backup of the database."
                    );
                if (record.DataPhase is RemovalPhase.None)
                {
                    await UploadTransfer.ToFolderAsync(engine, record, dataFolder, ct);
                }
                else if (record.DataPhase is RemovalPhase.Kept or RemovalPhase.Deleting)
                {
                    NodeFolders
                        .RemovalsOf(dataFolder)
                        .Save(record.App, new(record.DataPhase, record.DeletedMicros));
                }
            }

            next = page.Next;
        }

        List<KvEntry> kept = [];
        foreach (var prefix in KeptPrefixes)
        {
            kept.AddRange(
                await new RecordReader(engine, metadata.Partition).ReadRecordsAsync(
                    Encoding.UTF8.GetBytes(prefix),
                    ct
                )
            );
        }

        return kept;
    }

    private static async Task WriteRecordsAsync(
        List<KvEntry> records,
        uint incarnation,
        string dataFolder,
        CancellationToken ct
    )
    {
        await using var engine = new RocksDbStorageEngine(
            new RocksDbStorageOptions { Folder = NodeFolders.StoreOf(dataFolder) }
        );
        await engine.OpenAsync(new NoListener(), TimeProvider.System, ct);

        // A new incarnation would look like a restore to readers of the usage.
        ((IPartitionTransfer)engine)
            .Import(CatalogKeys.Partition, incarnation)
            .Complete();
        foreach (var chunk in records.Chunk(RulePage.Count))
        {
            var commit = new Commit();
            Array.ForEach(
                chunk,
                record => commit.Put(record.Key.Span, record.Value.Span, KeyArea.System)
            );
            if (
                await engine.CommitAsync(CatalogKeys.Partition, commit, ct) is
                { IsCommitted: false } failed
            )
            {
                throw new StorageException(
                    StorageError.Failed,
                    $"Copying the metadata to {dataFolder} failed: {failed.Reason}"
                );
            }
        }
    }

    private static Task<int> SetOwnerAsync(
        PostgresConnections connections,
        int node,
        CancellationToken ct
    ) =>
        connections.ExecuteAsync(
            ct,
            Statement.Of(Registry.RegistryStatements.BeginAssign),
            Statement.Of("UPDATE wv_shard SET epoch = epoch + 1, node = $1").With(node)
        );

    private static async Task<PostgresTransferReport> CopyAsync(
        StoppedCluster cluster,
        string dataFolder,
        CancellationToken ct
    )
    {
        var resolver = new LogResolver(
            cluster.Connections,
            TimeProvider.System,
            NullLogger.Instance
        );
        var log = new PostgresLog(cluster.Connections, resolver, new NodeId(Self));
        int[] shards = [.. Enumerable.Range(0, IClusterRegistry.ShardCount)];
        var all = await log.FindAsync(shards, ct);
        List<KvEntry> records = [];
        var incarnation = 0u;
        foreach (var metadata in all.Where(head => head.Partition == CatalogKeys.Partition))
        {
            records = await CopyCatalogAsync(log, metadata, dataFolder, ct);
            incarnation = metadata.Incarnation;
        }

        var heads = all.Where(head => head.Partition.App != PartitionId.MetadataApp).ToList();
        await using var engine = new RocksDbStorageEngine(
            new RocksDbStorageOptions { Folder = NodeFolders.StoreOf(dataFolder) }
        );
        ILoggedEngine logged = engine;
        logged.UseLog(new LogSource { Log = log });
        await engine.OpenAsync(new NoListener(), TimeProvider.System, ct);
        foreach (var head in heads)
        {
            await logged.LoadAsync(head, ct);
        }

        if (records.Count > 0)
        {
            // This engine would send its commits to the database.
            await engine.DisposeAsync();
            await WriteRecordsAsync(records, incarnation, dataFolder, ct);
        }

        return new PostgresTransferReport(heads.Count, await cluster.CountAsync(CountRecords, ct));
    }
}
