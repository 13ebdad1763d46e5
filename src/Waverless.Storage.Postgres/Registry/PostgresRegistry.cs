using System.Collections.Immutable;
using Npgsql;
using Waverless.Cluster;
using Waverless.Cluster.Leases;
using Waverless.Messaging;
using Waverless.Storage.Postgres.Database;
using static Waverless.Storage.Postgres.Log.PostgresLog;

namespace Waverless.Storage.Postgres.Registry;

/// <summary>The nodes and the owners of the shards, in PostgreSQL.</summary>
internal sealed class PostgresRegistry(PostgresConnections connections, ClusterNode self)
    : IClusterRegistry,
        IAsyncDisposable
{
    /// <summary>
    /// Time after which an unanswered renewal of the node's registration is retried on another
    /// connection. The first attempt keeps running, because the primary server may only be waiting
    /// for a standby.
    /// </summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);

    private long _version;
    private ImmutableArray<ShardOwner> _shards = [];
    private NpgsqlConnection? _listening;

    private int Self => (int)self.Id.Value;

    public async Task<RegistryView> RenewAsync(
        bool isReady,
        ReadOnlyMemory<byte> details,
        CancellationToken ct
    )
    {
        try
        {
            return await connections
                .RunAsync((connection, ct) => RenewAsync(connection, isReady, ct), ct)
                .WaitAsync(ResponseTimeout, ct);
        }
        catch (TimeoutException e)
        {
            throw PostgresConnections.Failure(e);
        }
    }

    public Task AssignAsync(
        IReadOnlyCollection<ShardChange> changes,
        RegisteredNode? lost,
        CancellationToken ct
    ) =>
        connections.RunAsync(
            async (connection, ct) =>
            {
                await using var transaction = await connection.BeginTransactionAsync(ct);
                await RunAsync(connection, RegistryStatements.BeginAssign, ct);
                if (
                    lost is not null
                    && await RunAsync(
                        connection,
                        RegistryStatements.Remove,
                        ct,
                        (int)lost.Id.Value,
                        lost.Generation,
                        lost.Heartbeat
                    ) == 0
                )
                {
                    return false;
                }

                await RunAsync(
                    connection,
                    RegistryStatements.Assign,
                    ct,
                    changes.Select(change => change.Shard).ToArray(),
                    changes.Select(change => change.Epoch).ToArray(),
                    changes.Select(change => (int)change.To.Value).ToArray()
                );
                await RunAsync(connection, $"NOTIFY {Schema.Channel}", ct);
                await transaction.CommitAsync(CancellationToken.None);
                return true;
            },
            ct
        );

    public Task BeginLeaveAsync(NodeId node, CancellationToken ct) =>
        connections.RunAsync(
            async (connection, ct) =>
            {
                await RunAsync(connection, RegistryStatements.BeginLeave, ct, (int)node.Value);
                return await RunAsync(connection, $"NOTIFY {Schema.Channel}", ct);
            },
            ct
        );

    public async Task WaitForChangeAsync(CancellationToken ct)
    {
        try
        {
            if (_listening is null)
            {
                var connection = await connections.OpenAsync(ct);
                try
                {
                    await RunAsync(connection, $"LISTEN {Schema.Channel}", ct);
                    _listening = connection;
                }
                catch
                {
                    await connection.DisposeAsync();
                    throw;
                }
            }

            await _listening.WaitAsync(ct);
        }
        catch (Exception e) when (PostgresConnections.IsFailure(e))
        {
            await DisposeAsync();
            throw PostgresConnections.Failure(e);
        }
    }

    public Task LeaveAsync(CancellationToken ct) =>
        connections.RunAsync(
            (connection, ct) => RunAsync(connection, RegistryStatements.Leave, ct, Self),
            ct
        );

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _listening, null) is { } connection)
        {
            // The connection must be closed: in the pool, it would continue to listen.
            NpgsqlConnection.ClearPool(connection);
            await connection.DisposeAsync();
        }
    }

    /// <summary>Reads the registered nodes from the result of <c>ReadNodes</c>.</summary>
    public static async Task<ImmutableArray<RegisteredNode>> ReadNodesAsync(
        NpgsqlDataReader reader,
        CancellationToken ct
    )
    {
        var nodes = ImmutableArray.CreateBuilder<RegisteredNode>();
        while (await reader.ReadAsync(ct))
        {
            var id = new NodeId((uint)reader.GetInt32(0));
            var address = new NodeAddress(id, reader.GetString(4), reader.GetInt32(5));
            var node = new ClusterNode(address, (NodeRoles)reader.GetInt32(6))
            {
                Weight = reader.GetDouble(7),
                Tags = [.. reader.GetFieldValue<string[]>(8)],
                HttpAddress = reader.IsDBNull(9) ? null : reader.GetString(9),
            };
            nodes.Add(
                new(
                    node,
                    reader.GetInt64(1),
                    reader.GetInt64(2),
                    reader.GetBoolean(3),
                    reader.GetBoolean(10)
                )
            );
        }

        return nodes.ToImmutable();
    }

    private async Task<RegistryView> RenewAsync(
        NpgsqlConnection connection,
        bool isReady,
        CancellationToken ct
    )
    {
        var view = await RenewOnceAsync(connection, isReady, ct);
        if (view.Nodes.Any(node => node.Id == self.Id))
        {
            return view;
        }

        // This node's registration is missing. Other nodes may have deleted it after a day without
        // renewal, or the database may have been restored from a backup.
        await RunAsync(
            connection,
            RegistryStatements.AddAgain,
            ct,
            self.Address.Host,
            self.Address.Port,
            (int)self.Roles,
            self.Weight,
            self.Tags.ToArray(),
            self.HttpAddress,
            Self
        );
        return await RenewOnceAsync(connection, isReady, ct);
    }

    private async Task<RegistryView> RenewOnceAsync(
        NpgsqlConnection connection,
        bool isReady,
        CancellationToken ct
    )
    {
        await using var batch = new NpgsqlBatch(connection) { Timeout = 0 };
        Add(batch, RegistryStatements.Renew, Self, isReady);
        Add(batch, RegistryStatements.ReadNodes);
        Add(batch, RegistryStatements.ReadVersion);
        Add(batch, RegistryStatements.ReadShards, Volatile.Read(ref _version));
        await using var reader = await batch.ExecuteReaderAsync(ct);
        var nodes = await ReadNodesAsync(reader, ct);
        await reader.NextResultAsync(ct);
        await reader.ReadAsync(ct);
        var version = reader.GetInt64(0);
        var server = reader.GetString(1);
        await reader.NextResultAsync(ct);
        var shards = ImmutableArray.CreateBuilder<ShardOwner>();
        while (await reader.ReadAsync(ct))
        {
            shards.Add(new(new NodeId((uint)reader.GetInt32(0)), reader.GetInt64(1)));
        }

        if (shards.Count > 0)
        {
            _shards = shards.ToImmutable();
            Volatile.Write(ref _version, version);
        }

        return new RegistryView(version, server, nodes, _shards);
    }

    private static void Add(NpgsqlBatch batch, string sql, params object[] parameters)
    {
        var command = new NpgsqlBatchCommand(sql);
        foreach (var parameter in parameters)
        {
            command.Parameters.Add(new NpgsqlParameter { Value = parameter });
        }

        batch.BatchCommands.Add(command);
    }
}
