using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Npgsql;
using Waverless.Cluster;
using Waverless.Cluster.Leases;
using Waverless.Kv;
using Waverless.Messaging;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Database;
using Waverless.Storage.Postgres.Sql;

namespace Waverless.Storage.Postgres.Registry;

/// <summary>The nodes and the owners of the shards, in PostgreSQL.</summary>
internal sealed class PostgresRegistry(
    PostgresConnections connections,
    Registration own,
    FunctionConnections functions
) : IClusterRegistry, IAsyncDisposable
{
    private readonly ChangeListener _changes = new(connections);

    // A renewal that ran after the node had left would register the node again.
    [SuppressMessage(
        "Usage",
        "CA2213:Disposable fields should be disposed",
        Justification = "It has no wait handle, and a renewal may still release it."
    )]
    private readonly SemaphoreSlim _mutex = new(1);
    private bool _hasLeft;

    // The result of the last renewal. A renewal that has timed out does not change it.
    private Known _known = new(new RegistryView(0, "", [], []), [], null);

    public async Task<RegistryView> RenewAsync(
        bool isReady,
        ReadOnlyMemory<byte> details,
        CancellationToken ct
    )
    {
        await _mutex.WaitAsync(ct);
        try
        {
            var known = _hasLeft
                ? throw new StorageException(StorageError.Closed, "The node has left the cluster.")
                : _known;
            _known = await connections.Leases.RunAsync(
                async (session, ct) =>
                    await RenewAsync(session, isReady, details, known, ct)
                    ?? await RegisterAgainAsync(session, isReady, details, known, ct),
                connections.Deadlines.LeaseStepTimeout,
                ct
            );
            functions.Fit(_known.View.Nodes.Length);
            return _known.View with { MayHaveLostCommits = !IsContinuation(known, _known) };
        }
        catch (StorageException e) when (ConnectionQuota.IsDropped(e))
        {
            throw new TablesLostException();
        }
        catch (StorageException e) when (e.InnerException is TimeoutException)
        {
            // The network may be dropping the packets of these connections too.
            connections.Sources.Functions.Clear();
            throw;
        }
        finally
        {
            _mutex.Release();
        }
    }

    /// <summary>Returns the nodes that are registered now.</summary>
    public async Task<List<RegisteredNode>> ReadNodesAsync(CancellationToken ct) =>
        await connections.QueryAsync(row => NodeOf(row, _known, []), ct, ReadNodes(_known));

    public async Task AssignAsync(
        IReadOnlyCollection<ShardChange> changes,
        RegisteredNode? lost,
        CancellationToken ct
    )
    {
        await connections.ExecuteAsync(
            ct,
            Statement.Of(RegistryStatements.BeginAssign),
            Statement
                .Of(RegistryStatements.Assign)
                .With(changes.Select(change => change.Shard).ToArray())
                .With(changes.Select(change => change.Epoch).ToArray())
                .With(changes.Select(change => (int)change.To.Value).ToArray())
                .With((int)(lost?.Id.Value ?? 0))
                .With(lost?.Generation ?? 0)
                .With(lost?.Heartbeat ?? 0),
            Statement.Of(RegistryStatements.Notify)
        );
        if (lost is not null)
        {
            functions.Monitor.EndLostTransactions();
        }
    }

    public Task BeginLeaveAsync(NodeId node, CancellationToken ct) =>
        connections.ExecuteAsync(
            ct,
            Statement.Of(RegistryStatements.BeginLeave).With((int)node.Value),
            Statement.Of(RegistryStatements.Notify)
        );

    public Task WaitForChangeAsync(CancellationToken ct) => _changes.WaitAsync(ct);

    public async Task LeaveAsync(CancellationToken ct)
    {
        await _mutex.WaitAsync(ct);
        _hasLeft = true;
        _mutex.Release();
        await connections.ExecuteAsync(ct, own.IfOwn(RegistryStatements.Leave));
    }

    public ValueTask DisposeAsync() => _changes.DisposeAsync();

    /// <summary>A crash or a failover ends all sessions, and a restore sets the heartbeat back.</summary>
    private bool IsContinuation(Known before, Known after)
    {
        return before.View.Nodes.IsEmpty
            || (after.Process == before.Process && BeatOf(after) == BeatOf(before) + 1);

        long BeatOf(Known known) =>
            known.View.Nodes.First(node => node.Id == own.Self.Id).Heartbeat;
    }

    private static NpgsqlBatchCommand ReadNodes(Known known) =>
        Statement.Of(RegistryStatements.ReadNodes).With(known.Details.Keys.ToArray());

    private static RegisteredNode NodeOf(
        NpgsqlDataReader row,
        Known known,
        Dictionary<string, byte[]> details
    )
    {
        var address = new NodeAddress(
            new NodeId((uint)row.GetInt32(0)),
            row.GetString(4),
            row.GetInt32(5)
        );
        var node = new ClusterNode(address, (NodeRoles)row.GetInt32(6))
        {
            Weight = row.GetDouble(7),
            Tags = [.. row.GetFieldValue<string[]>(8)],
            HttpAddress = row.IsDBNull(9) ? null : row.GetString(9),
        };
        byte[] published = [];
        if (!row.IsDBNull(11))
        {
            var version = row.GetString(11);
            published = details[version] = row.IsDBNull(12)
                ? known.Details[version]
                : row.GetFieldValue<byte[]>(12);
        }

        return new(node, row.GetInt64(1), row.GetInt64(2), row.GetBoolean(3), row.GetBoolean(10))
        {
            Details = published,
        };
    }

    /// <summary>
    /// Handles a registration that is missing. Other nodes delete it after a day without renewal, and
    /// a standby that was promoted may never have received it.
    /// </summary>
    /// <exception cref="NodeEvictedException">The node must not register again.</exception>
    private async Task<Known> RegisterAgainAsync(
        Session session,
        bool isReady,
        ReadOnlyMemory<byte> details,
        Known known,
        CancellationToken ct
    )
    {
        var (current, stored, _) = await Origin.ReadAsync(session, system: 0, ct);
        if (stored?.Since > own.Tables.Since)
        {
            // Another host has created a new cluster in the place of this one.
            throw new NodeEvictedException(DataAlert.TablesLost);
        }

        if (current.Table != own.Tables.Table || (stored?.Restore ?? 0) != own.Tables.Restore)
        {
            throw new NodeEvictedException(DataAlert.Restored);
        }

        await session.ExecuteAsync(ct, own.AddAgain());
        return await RenewAsync(session, isReady, details, known with { Published = null }, ct)
            ?? throw new NodeEvictedException(DataAlert.IdTaken(own.Self.Id));
    }

    /// <summary>Renews the registration. Returns null if it is not in the tables.</summary>
    private async Task<Known?> RenewAsync(
        Session session,
        bool isReady,
        ReadOnlyMemory<byte> details,
        Known known,
        CancellationToken ct
    )
    {
        var renew = own.IfOwn(RegistryStatements.Renew).With(isReady);
        var isPublished =
            known.Published is { } published && published.Span.SequenceEqual(details.Span);
        var next = await session.ReadAsync(
            reader => ReadViewAsync(reader, known, ct),
            ct,
            [
                renew,
                .. isPublished
                    ? []
                    : new[] { own.IfOwn(RegistryStatements.PutDetails).With(details) },
                Statement
                    .Of(RegistryStatements.ReadView)
                    .With(known.Details.Keys.ToArray())
                    .With(known.View.Version),
            ]
        );
        return renew.RecordsAffected == 1
            ? next with
            {
                Published = next.View.Nodes.First(node => node.Id == own.Self.Id).Details,
            }
            : null;
    }

    private static async Task<Known> ReadViewAsync(
        NpgsqlDataReader reader,
        Known known,
        CancellationToken ct
    )
    {
        if (!await reader.ReadAsync(ct))
        {
            throw new TablesLostException();
        }

        var version = reader.GetInt64(13);
        var server = reader.GetString(14);
        var process = reader.GetInt32(15);
        var owners = reader.IsDBNull(16) ? known.View.Shards : OwnersOf(reader);
        Dictionary<string, byte[]> details = [];
        List<RegisteredNode> nodes = [];
        for (var hasNode = !reader.IsDBNull(0); hasNode; hasNode = await reader.ReadAsync(ct))
        {
            nodes.Add(NodeOf(reader, known, details));
        }

        return new Known(
            new RegistryView(version, server, [.. nodes], owners),
            details,
            null,
            process
        );
    }

    private static ImmutableArray<ShardOwner> OwnersOf(NpgsqlDataReader row) =>
        [
            .. row.GetFieldValue<int[]>(16)
                .Zip(
                    row.GetFieldValue<long[]>(17),
                    static (node, epoch) => new ShardOwner(new NodeId((uint)node), epoch)
                ),
        ];

    /// <param name="View">The registry.</param>
    /// <param name="Details">The details of the nodes, by their versions.</param>
    /// <param name="Published">This node's details in the database. Null if they are unknown.</param>
    /// <param name="Process">The server's process that has run the renewal.</param>
    private sealed record Known(
        RegistryView View,
        Dictionary<string, byte[]> Details,
        ReadOnlyMemory<byte>? Published,
        int Process = 0
    );
}
