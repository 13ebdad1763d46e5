using System.Collections.Concurrent;
using Npgsql;
using Waverless.Cluster;
using Waverless.Cluster.Placement;
using Waverless.Cluster.Routing;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Storage.Apply;
using Waverless.Storage.Logs;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Sql;

namespace Waverless.Storage.Postgres.Log;

/// <summary>The shared log and checkpoint of all partitions, in PostgreSQL.</summary>
/// <param name="connections">Connections to the database.</param>
/// <param name="resolver">Resolves appends that have failed.</param>
/// <param name="self">Id of this node.</param>
internal sealed class PostgresLog(
    PostgresConnections connections,
    LogResolver resolver,
    NodeId self
) : ISharedLog, IStagingLog, IFollowedLog
{
    private readonly LogWriter _writer = new(
        connections.Commits,
        resolver,
        connections.Deadlines.CommitTimeout
    );
    private readonly PartitionReader _reader = new(connections, self);

    // The last checkpoint of each partition, if it has succeeded. The next one has only the later changes.
    private readonly ConcurrentDictionary<long, (string History, long Revision)> _flushed = new();

    public IReplicaLog Replicas => _reader;

    /// <summary>The entity tables. Null in a tool.</summary>
    public IFollowedLog? Followers { get; init; }

    private int Self => (int)self.Value;

    public IPartitionFollower? Follow(LogHead head, PartitionKeys keys) =>
        Followers?.Follow(head, keys);

    public Task RequireObjectsAsync() =>
        connections.ExecuteAsync(
            CancellationToken.None,
            Statement
                .Of("UPDATE wv_cluster SET format = $1 WHERE format < $1")
                .With(Database.Schema.ObjectsFormat)
        );

    public async Task<IReadOnlyList<LogHead>> FindAsync(
        IReadOnlyCollection<int> shards,
        CancellationToken ct
    ) =>
        await connections.QueryAsync(
            HeadOf,
            ct,
            Statement.Of(LogStatements.Find).With(shards.ToArray())
        );

    public async Task<LogHead> OpenAsync(
        PartitionId partition,
        LogStart first,
        CancellationToken ct
    )
    {
        var create = Statement
            .Of(LogStatements.Create)
            .With(PartitionOwners.ShardOf(partition))
            .With(Self)
            .With(partition.App)
            .With(partition.Number)
            .With((long)first.Revision)
            .With((long)first.Incarnation)
            .With(first.Records);
        var find = Statement
            .Of(LogStatements.FindOne)
            .With(partition.App)
            .With(partition.Number)
            .With(Self);
        try
        {
            var heads = await connections.Control.RunAsync(
                (session, ct) =>
                    session.ReadAsync(
                        reader => Session.RowsAsync(reader, HeadOf, ct),
                        ct,
                        create,
                        find
                    ),
                connections.Deadlines.ControlTimeout,
                ct
            );
            if (heads is [var head])
            {
                return head;
            }

            var clusters = await connections.QueryAsync(
                _ => true,
                ct,
                Statement.Of(Database.ClusterStatements.Read)
            );
            throw clusters is [] ? TablesLost() : PartitionReader.NotOwner(partition);
        }
        catch (StorageException failure) when (ConnectionQuota.IsDropped(failure))
        {
            throw TablesLost();
        }

        // The next renewal of the lease finds the same, but this caller would not learn of it.
        static StorageException TablesLost() =>
            new(StorageError.Unavailable, DataAlert.TablesLost.Text);
    }

    public Task<LogHead> ReadAsync(LogHead head, ILogReader reader, CancellationToken ct) =>
        _reader.ReadAsync(head, reader, ct);

    public async Task<ulong?> ReadOldestAsync(LogHead head, LogPortion portion, ILogReader reader)
    {
        var read = Statement
            .Of(LogStatements.ReadOldest)
            .With(head.Id)
            .With((long)portion.Through)
            .With(portion.EntriesMax)
            .With(portion.BytesMax);

        // The reader gets the entries afterwards, because a query that has timed out can go on.
        var entries = await connections.Checkpoints.RunAsync(
            (session, ct) =>
                session.QueryAsync(
                    static row =>
                        (Revision: (ulong)row.GetInt64(0), Records: row.GetFieldValue<byte[]>(1)),
                    ct,
                    read
                ),
            CheckpointWriter.StatementTimeout,
            CancellationToken.None
        );
        entries.ForEach(entry => reader.AddEntry(entry.Records));
        return entries is [.., var last] ? last.Revision : null;
    }

    public ValueTask<LogOutcome> AppendAsync(
        LogHead head,
        ulong before,
        ulong revision,
        ReadOnlyMemory<byte> records,
        IExternalTransaction? within
    )
    {
        var entry = new LogEntry(head, before, revision, records)
        {
            IsOfFunction = within is FunctionTransaction,
        };
        return connections.Confirmed.TrackAsync(
            entry,
            within is FunctionTransaction transaction ? transaction.AppendAsync(entry, _writer)
                : within is RemoteTransaction remote
                    ? remote.AppendAsync(head, before, revision, records)
                : within is GroupMember ? new(LogOutcome.TransactionFailed)
                : _writer.AppendAsync(entry)
        );
    }

    public ValueTask<LogOutcome> StageAsync(
        LogHead head,
        StagedCommit commit,
        IExternalTransaction within
    ) =>
        within is RemoteTransaction remote
            ? remote.StageAsync(head, commit, resolver, connections.Confirmed)
        : within is GroupMember member ? new(member.CommitAsync(head, commit, resolver))
        : ((FunctionTransaction)within).StageAsync(head, commit, resolver);

    public ValueTask<LogOutcome> AppendStagedAsync(
        LogHead head,
        ulong before,
        ulong revision,
        ReadOnlyMemory<byte> records,
        long[] tickets
    )
    {
        var entry = new LogEntry(head, before, revision, records) { Tickets = tickets };
        return connections.Confirmed.TrackAsync(entry, _writer.AppendAsync(entry));
    }

    public async Task<bool> CheckpointAsync(
        LogHead head,
        ulong revision,
        IEnumerable<MovedRecord> changes
    )
    {
        _flushed.TryRemove(head.Id, out var flushed);
        var writer = await CheckpointWriter.BeginAsync(
            connections.Checkpoints,
            head,
            flushed.History == head.History ? flushed.Revision : 0,
            connections.Confirmed.RevisionOf(head)
        );
        if (writer is null)
        {
            return false;
        }

        foreach (var change in changes)
        {
            await writer.AddAsync(change);
        }

        if (!await writer.CompleteAsync((long)revision))
        {
            return false;
        }

        _flushed[head.Id] = (head.History, (long)revision);
        return true;
    }

    public Task PurgeAsync(LogHead head, ulong revision) =>
        CheckpointWriter.PurgeAsync(connections.Checkpoints, head, (long)revision);

    private static LogHead HeadOf(NpgsqlDataReader row) =>
        new(
            new PartitionId(row.GetString(1), row.GetInt32(2)),
            row.GetInt64(0),
            row.GetInt64(3),
            (uint)row.GetInt64(4),
            (ulong)row.GetInt64(5)
        )
        {
            History = row.GetString(6),
        };
}
