using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Cluster;
using Waverless.Cluster.Leases;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Database;
using Waverless.Storage.Postgres.Log;
using Waverless.Testing.Contracts;

namespace Waverless.Storage.Postgres;

/// <summary>
/// Data in PostgreSQL. Each engine starts with an empty copy and loads the partitions from the log.
/// </summary>
internal sealed class PostgresPlace : StoragePlace
{
    private readonly string _database = SharedServer.NewSchema();
    private PostgresConnections? _connections;

    public string Database => _database;

    /// <summary>Available after <see cref="OpenLogAsync"/>.</summary>
    public PostgresConnections Connections => _connections!;

    public LogResolver Resolver => new(Connections, TimeProvider.System, NullLogger.Instance);

    public override async ValueTask<IStorageEngine> OpenAsync(
        ICommitListener listener,
        StorageContractLimits limits
    )
    {
        var log = await OpenLogAsync();
        var engine = new MemoryStorageEngine(
            new StorageLimits
            {
                Kv = limits.Kv,
                ChangeLogCommitsMax = limits.ChangeLogCommitsMax,
                PendingCommitsMax = limits.PendingCommitsMax,
            }
        );
        ((ILoggedEngine)engine).UseLog(new LogSource { Log = log, CheckpointEntries = 3 });
        await engine.OpenAsync(listener, Time, CancellationToken.None);
        int[] shards = [.. Enumerable.Range(0, IClusterRegistry.ShardCount)];
        foreach (var head in await log.FindAsync(shards, CancellationToken.None))
        {
            await ((ILoggedEngine)engine).LoadAsync(head, CancellationToken.None);
        }

        return engine;
    }

    /// <summary>Returns the log as node 1 uses it, which owns all shards.</summary>
    public async Task<PostgresLog> OpenLogAsync()
    {
        if (_connections is null)
        {
            var sources = DataSources.Create(
                ConnectionString.Parse(_database),
                new(TestDeadlines.Scale)
            );
            _connections = await ClusterTables.ConnectAsync(sources, null, CancellationToken.None);
            await _connections.ExecuteAsync(
                CancellationToken.None,
                [
                    .. Schema
                        .Create.Append("UPDATE wv_shard SET node = 1, epoch = 1")
                        .Select(Statement.Of),
                ]
            );
        }

        return new PostgresLog(_connections, Resolver, new NodeId(1));
    }

    public override async ValueTask DisposeAsync()
    {
        if (_connections is not null)
        {
            await _connections.DisposeAsync();
            await _connections.Sources.DisposeAsync();
        }
    }
}
