using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Waverless.Cluster;
using Waverless.Cluster.Leases;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Database;
using Waverless.Storage.Postgres.Log;
using Waverless.Storage.Recovery;

namespace Waverless.Storage.Postgres.Transfer;

/// <summary>
/// Copies the data of a stopped cluster from its database to a single node's store.
/// </summary>
internal static class StoreDetachment
{
    /// <summary>Id of the temporary owner of all shards. No host has this id.</summary>
    private const int Self = int.MaxValue;

    private const string CountRecords = "SELECT count(*) FROM wv_record";

    public static async Task<PostgresTransferReport> RunAsync(
        string connectionString,
        string dataFolder,
        CancellationToken ct
    )
    {
        var store = NodeFolders.StoreOf(dataFolder);
        if (ManifestFile.ExistsIn(store))
        {
            throw new StorageException(
                StorageError.FolderUnusable,
                $"{dataFolder} already contains a store. Specify a new folder."
            );
        }

        await using var connections = await StoppedCluster.OpenAsync(connectionString, ct);
        await SetOwnerAsync(connections, Self, ct);
        try
        {
            Directory.CreateDirectory(dataFolder);
            return await CopyAsync(connections, store, ct);
        }
        finally
        {
            await SetOwnerAsync(connections, 0, CancellationToken.None);
        }
    }

    private static Task<int> SetOwnerAsync(
        PostgresConnections connections,
        int node,
        CancellationToken ct
    ) =>
        connections.RunAsync(
            async (connection, ct) =>
            {
                await using var command = new NpgsqlCommand(
                    $"""
                    UPDATE wv_cluster SET version = version + 1;
                    UPDATE wv_shard SET epoch = epoch + 1, node = {node};
                    """,
                    connection
                );
                return await command.ExecuteNonQueryAsync(ct);
            },
            ct
        );

    private static async Task<PostgresTransferReport> CopyAsync(
        PostgresConnections connections,
        string store,
        CancellationToken ct
    )
    {
        var resolver = new LogResolver(connections, TimeProvider.System, NullLogger.Instance);
        var log = new PostgresLog(
            connections,
            new LogWriter(connections, resolver),
            static () => new NodeId(Self)
        );
        await using var engine = new RocksDbStorageEngine(
            new RocksDbStorageOptions { Folder = store }
        );
        ILoggedEngine logged = engine;
        logged.UseLog(new LogSource { Log = log });
        await engine.OpenAsync(new NoListener(), TimeProvider.System, ct);
        int[] shards = [.. Enumerable.Range(0, IClusterRegistry.ShardCount)];
        var heads = (await log.FindAsync(shards, ct))
            .Where(head => head.Partition.App != PartitionId.MetadataApp)
            .ToList();
        foreach (var head in heads)
        {
            await logged.LoadAsync(head, ct);
        }

        var records = await connections.RunAsync(
            (connection, ct) => StoppedCluster.CountAsync(connection, CountRecords, ct),
            ct
        );
        return new PostgresTransferReport(heads.Count, records);
    }
}
