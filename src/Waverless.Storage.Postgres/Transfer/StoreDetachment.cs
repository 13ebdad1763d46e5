using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Cluster;
using Waverless.Cluster.Leases;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Connections;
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

    private const string CountRecords = "SELECT count(*) FROM wv_record WHERE partition > 0";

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

        await using var cluster = await StoppedCluster.OpenAsync(
            connectionString,
            mayCreate: false,
            ct
        );
        var connections = cluster.Connections;
        await SetOwnerAsync(connections, Self, ct);
        try
        {
            Directory.CreateDirectory(dataFolder);
            return await CopyAsync(cluster, store, ct);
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
        connections.ExecuteAsync(
            ct,
            Statement.Of(Registry.RegistryStatements.BeginAssign),
            Statement.Of("UPDATE wv_shard SET epoch = epoch + 1, node = $1").With(node)
        );

    private static async Task<PostgresTransferReport> CopyAsync(
        StoppedCluster cluster,
        string store,
        CancellationToken ct
    )
    {
        var resolver = new LogResolver(
            cluster.Connections.Commits,
            TimeProvider.System,
            NullLogger.Instance
        );
        var log = new PostgresLog(
            cluster.Connections,
            resolver,
            new NodeId(Self),
            cluster.Tables.Format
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

        return new PostgresTransferReport(heads.Count, await cluster.CountAsync(CountRecords, ct));
    }
}
