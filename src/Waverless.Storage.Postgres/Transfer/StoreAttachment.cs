using NpgsqlTypes;
using Waverless.Cluster.Deployment;
using Waverless.Cluster.Placement;
using Waverless.Events;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Recovery;

namespace Waverless.Storage.Postgres.Transfer;

/// <summary>Copies a single node's store to a database, in one transaction.</summary>
internal static class StoreAttachment
{
    private const int ReadBytes = 1024 * 1024;

    private const string AddPartition = """
        INSERT INTO wv_partition (app, number, shard, epoch, revision, flushed, incarnation)
        VALUES ($1, $2, $3, 0, $4, $4, $5) RETURNING id
        """;

    private const string AddRecords = """
        COPY wv_record (partition, key, value) FROM STDIN (FORMAT BINARY)
        """;

    public static async Task<PostgresTransferReport> RunAsync(
        string dataFolder,
        string connectionString,
        CancellationToken ct
    )
    {
        var store = NodeFolders.StoreOf(dataFolder);
        if (!ManifestFile.ExistsIn(store))
        {
            throw new StorageException(
                StorageError.FolderUnusable,
                $"{dataFolder} contains no store; expected the data folder of a node."
            );
        }

        if (NodeFolders.RemovedIn(dataFolder).Min(StringComparer.Ordinal) is { } app)
        {
            // Without the removal, the cluster would run the kept events or serve partly deleted data.
            throw new StorageException(
                StorageError.FolderUnusable,
                $"{dataFolder} contains data of the removed app '{app}'. Start the node, and deploy or "
                    + "delete each app that 'waverless apps --removed' lists."
            );
        }

        await using var cluster = await StoppedCluster.OpenAsync(
            connectionString,
            mayCreate: true,
            ct
        );
        await using var engine = new RocksDbStorageEngine(
            new RocksDbStorageOptions { Folder = store }
        );
        await engine.OpenAsync(new NoListener(), TimeProvider.System, ct);

        // The uploads are added to a copy of the metadata, because the folder must not change.
        await using var metadata = new MemoryStorageEngine();
        await metadata.OpenAsync(new NoListener(), TimeProvider.System, ct);
        if (engine.Partitions.Contains(CatalogKeys.Partition))
        {
            CopyMetadata(engine, metadata);
        }

        await UploadTransfer.ToMetadataAsync(dataFolder, engine, metadata, ct);
        var partitions = engine.Partitions.Union(metadata.Partitions).ToList();
        return await cluster.Connections.Loads.RunAsync(
            async (session, ct) =>
            {
                await using var transaction = await session.BeginAsync(ct);
                var any = Statement.Of("SELECT id FROM wv_partition LIMIT 1");
                if (await session.QueryAsync(row => row.GetInt64(0), ct, any) is not [])
                {
                    throw new StorageException(
                        StorageError.Failed,
                        "The database already contains a cluster's data. Use an empty database, or "
                            + "another schema with 'Search Path=NAME' in the connection string."
                    );
                }

                var records = 0L;
                foreach (var partition in partitions)
                {
                    IPartitionTransfer source =
                        partition == CatalogKeys.Partition ? metadata : engine;
                    using var export = source.Export(partition);
                    records += await CopyAsync(session, partition, export, ct);
                }

                await transaction.CommitAsync(CancellationToken.None);
                return new PostgresTransferReport(partitions.Count, records);
            },
            Timeout.InfiniteTimeSpan,
            ct
        );
    }

    private static void CopyMetadata(RocksDbStorageEngine from, MemoryStorageEngine to)
    {
        using var export = ((IPartitionTransfer)from).Export(CatalogKeys.Partition);
        var import = ((IPartitionTransfer)to).Import(CatalogKeys.Partition, export.Incarnation);
        for (List<MovedRecord> records = []; export.ReadNext(records, ReadBytes); records.Clear())
        {
            import.Write(records);
        }

        import.Complete();
    }

    private static async Task<long> CopyAsync(
        Session session,
        PartitionId partition,
        IPartitionExport export,
        CancellationToken ct
    )
    {
        var add = Statement
            .Of(AddPartition)
            .With(partition.App)
            .With(partition.Number)
            .With(PartitionOwners.ShardOf(partition))
            .With((long)export.LastRevision)
            .With((long)export.Incarnation);
        var id = (await session.QueryAsync(row => row.GetInt64(0), ct, add))[0];
        await using var copy = await session.Connection.BeginBinaryImportAsync(AddRecords, ct);
        var records = new List<MovedRecord>();
        var count = 0L;
        while (export.ReadNext(records, ReadBytes))
        {
            foreach (var record in records)
            {
                await copy.StartRowAsync(ct);
                await copy.WriteAsync(id, NpgsqlDbType.Bigint, ct);
                await copy.WriteAsync(record.Key, NpgsqlDbType.Bytea, ct);
                await copy.WriteAsync(record.Value!.Value, NpgsqlDbType.Bytea, ct);
            }

            count += records.Count;
            records.Clear();
        }

        await copy.CompleteAsync(ct);
        return count;
    }
}

/// <summary>Ignores all commits, because the store is only copied.</summary>
internal sealed class NoListener : ICommitListener
{
    public void OnCommitted(
        PartitionId partition,
        Revision revision,
        Commit commit,
        ReadOnlySpan<int> skippedOrdinals
    ) { }
}
