using NpgsqlTypes;
using Waverless.Cluster.Placement;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Transfer;

/// <summary>Copies a single node's store to a database, in one transaction.</summary>
internal static class StoreAttachment
{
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
        await using var store = await StoppedStore.OpenAsync(dataFolder, ct);
        await using var cluster = await StoppedCluster.OpenAsync(
            connectionString,
            mayCreate: true,
            ct
        );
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
                foreach (var partition in store.Partitions)
                {
                    using var export = store.Export(partition);
                    records += await CopyAsync(session, partition, export, ct);
                }

                await transaction.CommitAsync(CancellationToken.None);
                return new PostgresTransferReport(store.Partitions.Count, records);
            },
            Timeout.InfiniteTimeSpan,
            ct
        );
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
        while (export.ReadNext(records, StoppedStore.ReadBytes))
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
