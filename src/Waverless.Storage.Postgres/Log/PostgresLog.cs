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
/// <param name="format">Format of the tables.</param>
internal sealed class PostgresLog(
    PostgresConnections connections,
    LogResolver resolver,
    NodeId self,
    int format
) : ISharedLog, IStagingLog, IFollowedLog
{
    /// <summary>
    /// Minimum average value size, in bytes, at which a checkpoint is read in key order. Sorted
    /// records are faster to import, but sorting small values costs more time than it saves.
    /// </summary>
    private const long OrderedValueBytesMin = 32 * 1024;

    private readonly LogWriter _writer = new(connections.Commits, resolver);

    public bool CanStage => format >= Database.Schema.StagingFormat;

    /// <summary>The entity tables. Null in a tool.</summary>
    public IFollowedLog? Followers { get; init; }

    private int Self => (int)self.Value;

    public IPartitionFollower? Follow(LogHead head, PartitionKeys keys) =>
        Followers?.Follow(head, keys);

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
        var heads = await connections.Control.RunAsync(
            (session, ct) =>
                session.ReadAsync(
                    reader => Session.RowsAsync(reader, HeadOf, ct),
                    ct,
                    create,
                    find
                ),
            PostgresConnections.ControlTimeout,
            ct
        );
        return heads is [var head] ? head : throw NotOwner(partition);
    }

    public async Task<LogHead> ReadAsync(LogHead head, ILogReader reader, CancellationToken ct)
    {
        var (claimed, flushed, hasRecords) = await ClaimAsync(head, ct);
        return await connections.Loads.RunAsync(
            async (session, ct) =>
            {
                // Without a checkpoint, one round trip reads the partition.
                await using var transaction = hasRecords ? await session.BeginAsync(ct) : null;
                if (hasRecords)
                {
                    await ReadRecordsAsync(session, head.Id, reader, ct);
                }

                var staged = await ReadEntriesAsync(session, head.Id, flushed, reader, ct);
                await (transaction?.CommitAsync(ct) ?? Task.CompletedTask);
                return claimed with { Staged = staged };
            },
            Timeout.InfiniteTimeSpan,
            ct
        );
    }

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
        ISharedTransaction? within
    )
    {
        var entry = new LogEntry(head, before, revision, records)
        {
            Format = format,
            IsOfFunction = within is FunctionTransaction,
        };
        return connections.Confirmed.TrackAsync(
            entry,
            within is FunctionTransaction transaction ? transaction.AppendAsync(entry, _writer)
                : within is RemoteTransaction remote ? remote.AppendAsync(entry)
                : _writer.AppendAsync(entry)
        );
    }

    public ValueTask<LogOutcome> StageAsync(
        LogHead head,
        StagedCommit commit,
        ISharedTransaction within
    ) =>
        within is RemoteTransaction remote
            ? remote.StageAsync(head, commit, resolver, connections.Confirmed)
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
        if (await CheckpointWriter.BeginAsync(connections.Checkpoints, head) is not { } writer)
        {
            return false;
        }

        foreach (var change in changes)
        {
            await writer.AddAsync(change);
        }

        return await writer.CompleteAsync((long)revision);
    }

    public Task TrimAsync(LogHead head, ulong revision) =>
        CheckpointWriter.TrimAsync(connections.Checkpoints, head, (long)revision);

    private static LogHead HeadOf(NpgsqlDataReader row) =>
        new(
            new PartitionId(row.GetString(1), row.GetInt32(2)),
            row.GetInt64(0),
            row.GetInt64(3),
            (uint)row.GetInt64(4),
            (ulong)row.GetInt64(5)
        );

    private static StorageException NotOwner(PartitionId partition) =>
        new(StorageError.Unavailable, $"Another node owns {partition} now.");

    private async Task<(LogHead Claimed, long Flushed, bool HasRecords)> ClaimAsync(
        LogHead head,
        CancellationToken ct
    )
    {
        // The claim can wait for a lock, so it must not take the connections for short statements.
        var rows = await connections.Loads.RunAsync(
            (session, ct) =>
                session.QueryAsync(
                    row =>
                        (
                            head with
                            {
                                Epoch = row.GetInt64(0),
                                Revision = (ulong)row.GetInt64(1),
                                IsRestored = row.GetBoolean(3),
                            },
                            row.GetInt64(2),
                            row.GetBoolean(4)
                        ),
                    ct,
                    Statement.Of(LogStatements.LockStaging).With(head.Id),
                    Statement.Of(LogStatements.Lock).With(head.Id),
                    Statement.Of(LogStatements.Claim).With(head.Id).With(Self)
                ),
            PostgresConnections.ControlTimeout,
            ct
        );
        return rows is [var claim] ? claim : throw NotOwner(head.Partition);
    }

    private static async Task ReadRecordsAsync(
        Session session,
        long partition,
        ILogReader into,
        CancellationToken ct
    )
    {
        var mean = await session.QueryAsync(
            static row => row.GetFieldValue<long?>(0),
            ct,
            Statement.Of(LogStatements.MeanValueBytes).With(partition)
        );
        await using var copy = await session.Connection.BeginRawBinaryCopyAsync(
            LogStatements.ReadRecords(partition, inOrder: mean[0] >= OrderedValueBytesMin),
            ct
        );
        await CopyReader.ReadAsync(copy, into, ct);
    }

    /// <summary>
    /// Reads the entries, and returns the staged commits. These can exist whatever format this node has
    /// found, because a node that started later can have upgraded the tables.
    /// </summary>
    private static Task<List<StagedCommit>> ReadEntriesAsync(
        Session session,
        long partition,
        long after,
        ILogReader into,
        CancellationToken ct
    ) =>
        session.ReadAsync(
            async rows =>
            {
                while (await rows.ReadAsync(ct))
                {
                    into.AddEntry(rows.GetFieldValue<byte[]>(0));
                }

                await rows.NextResultAsync(ct);
                return await Session.RowsAsync(
                    rows,
                    static row => new StagedCommit(row.GetInt64(0), row.GetFieldValue<byte[]>(1)),
                    ct
                );
            },
            ct,
            // Sorting a long log would take minutes before the first entry arrives.
            Statement.Of("SET LOCAL enable_sort = off"),
            Statement.Of(LogStatements.ReadEntries).With(partition).With(after),
            Statement.Of(LogStatements.ReadStaged).With(partition)
        );
}
