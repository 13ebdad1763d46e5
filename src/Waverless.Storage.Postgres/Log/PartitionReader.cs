using Npgsql;
using Waverless.Cluster;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Log;

/// <summary>Reads partitions for their new owner and for their followers.</summary>
internal sealed class PartitionReader(PostgresConnections connections, NodeId self) : IReplicaLog
{
    /// <summary>
    /// Minimum average value size, in bytes, at which a checkpoint is read in key order. Sorted
    /// records are faster to import, but sorting small values costs more time than it saves.
    /// </summary>
    private const long OrderedValueBytesMin = 32 * 1024;

    private int Self => (int)self.Value;

    public static StorageException NotOwner(PartitionId partition) =>
        new(StorageError.Unavailable, $"Another node owns {partition} now.");

    /// <inheritdoc cref="ISharedLog.ReadAsync"/>
    public async Task<LogHead> ReadAsync(LogHead head, ILogReader reader, CancellationToken ct)
    {
        var (claimed, flushed, hasRecords) = await ClaimAsync(head, ct);
        return await StreamAsync(
            async (session, ct) =>
            {
                // Without a checkpoint, one round trip reads the partition.
                await using var transaction = hasRecords ? await session.BeginAsync(ct) : null;
                if (hasRecords)
                {
                    await ReadRecordsAsync(session, head.Id, reader, ct);
                }

                var staged = await ReadEntriesAsync(
                    session,
                    head with
                    {
                        Revision = (ulong)flushed,
                    },
                    reader,
                    (rows, _) => ReadStagedAsync(rows, ct),
                    ct,
                    Statement.Of(LogStatements.ReadStaged).With(head.Id)
                );
                await (transaction?.CommitAsync(ct) ?? Task.CompletedTask);
                return claimed with { Staged = staged };
            },
            ct
        );
    }

    public async Task<LogHead> ReadCheckpointAsync(
        LogHead head,
        ILogReader reader,
        CancellationToken ct
    )
    {
        var begun = await QueryAsync(
            row => StateOf(head, (ulong)row.GetInt64(2), row),
            ct,
            Statement.Of(ReplicaStatements.LockToBegin).With(head.Id),
            Statement.Of(ReplicaStatements.Clean).With(head.Id),
            Statement
                .Of(ReplicaStatements.Begin)
                .With(head.Id)
                .With(Self)
                .With(EpochStatements.NewId())
        );
        if (begun is not [var replica])
        {
            throw new StorageException(
                StorageError.Unavailable,
                $"{head.Partition} is not in the database."
            );
        }

        return await StreamAsync(
            async (session, ct) =>
            {
                await using var transaction = await session.BeginAsync(ct);
                var found = await session.QueryAsync(
                    static _ => true,
                    ct,
                    Statement
                        .Of(ReplicaStatements.HasCheckpoint)
                        .With(head.Id)
                        .With((long)replica.Revision)
                );
                await ReadRecordsAsync(session, head.Id, reader, ct);
                var states = await session.QueryAsync(
                    row => StateOf(replica, replica.Revision, row),
                    ct,
                    Continues(replica)
                );
                await transaction.CommitAsync(ct);

                // No log continues a replica without a history.
                return found is [_] && states is [var state]
                    ? state
                    : replica with
                    {
                        History = "",
                    };
            },
            ct
        );
    }

    public async Task<LogHead?> ReadAfterAsync(
        LogHead replica,
        ILogReader reader,
        CancellationToken ct
    )
    {
        var read = await StreamAsync(
            (session, ct) =>
                ReadEntriesAsync(
                    session,
                    replica,
                    reader,
                    async (rows, last) =>
                        await rows.ReadAsync(ct) ? StateOf(replica, last, rows) : null,
                    ct,
                    Continues(replica)
                ),
            ct
        );
        if (read is not null)
        {
            var advance = Statement.Of(ReplicaStatements.Advance).With(read.Id).With(Self);
            await connections.ExecuteAsync(ct, advance.With((long)read.Revision));
        }

        return read;
    }

    public async Task<(LogHead Head, LogLength Length)?> TakeOverAsync(
        LogHead replica,
        ILogReader reader,
        CancellationToken ct
    )
    {
        var (claimed, flushed, _) = await ClaimAsync(replica, ct);
        return await StreamAsync(
            (session, ct) =>
                ReadEntriesAsync(
                    session,
                    replica,
                    reader,
                    (rows, _) => CompleteAsync(rows, ct),
                    ct,
                    Continues(replica),
                    Statement.Of(LogStatements.ReadStaged).With(replica.Id),
                    Statement.Of(ReplicaStatements.Length).With(replica.Id).With(flushed),
                    Statement.Of(ReplicaStatements.End).With(replica.Id).With(Self)
                ),
            ct
        );

        async Task<(LogHead, LogLength)?> CompleteAsync(NpgsqlDataReader rows, CancellationToken ct)
        {
            if (!await rows.ReadAsync(ct))
            {
                return null;
            }

            await rows.NextResultAsync(ct);
            var staged = await ReadStagedAsync(rows, ct);
            await rows.NextResultAsync(ct);
            await rows.ReadAsync(ct);
            return (claimed with { Staged = staged }, new(rows.GetInt64(0), rows.GetInt64(1)));
        }
    }

    public Task UnfollowAsync(LogHead replica, CancellationToken ct) =>
        connections.ExecuteAsync(
            ct,
            Statement.Of(ReplicaStatements.End).With(replica.Id).With(Self)
        );

    private static NpgsqlBatchCommand Continues(LogHead replica) =>
        Statement
            .Of(ReplicaStatements.Continues)
            .With(replica.Id)
            .With((long)replica.Revision)
            .With((long)replica.Incarnation)
            .With(replica.Epoch)
            .With(replica.History)
            .With((long)Math.Max(replica.Revision, replica.SeenRevision));

    private static LogHead StateOf(LogHead replica, ulong revision, NpgsqlDataReader row) =>
        replica with
        {
            Revision = revision,
            Epoch = row.GetInt64(0),
            History = row.GetString(1),
            SeenRevision = (ulong)row.GetInt64(2),
        };

    private Task<T> StreamAsync<T>(
        Func<Session, CancellationToken, Task<T>> read,
        CancellationToken ct
    ) => connections.Loads.RunAsync(read, Timeout.InfiniteTimeSpan, ct);

    /// <summary>Runs statements that can wait for a lock, without a connection for short ones.</summary>
    private Task<List<T>> QueryAsync<T>(
        Func<NpgsqlDataReader, T> convert,
        CancellationToken ct,
        params NpgsqlBatchCommand[] statements
    ) =>
        connections.Loads.RunAsync(
            (session, ct) => session.QueryAsync(convert, ct, statements),
            connections.Deadlines.ControlTimeout,
            ct
        );

    private async Task<(LogHead Claimed, long Flushed, bool HasRecords)> ClaimAsync(
        LogHead head,
        CancellationToken ct
    )
    {
        var history = EpochStatements.NewId();
        var rows = await QueryAsync(
            row =>
                (
                    head with
                    {
                        Epoch = row.GetInt64(0),
                        Revision = (ulong)row.GetInt64(1),
                        History = history,
                        IsRestored = row.GetBoolean(3),
                    },
                    row.GetInt64(2),
                    row.GetBoolean(4)
                ),
            ct,
            Statement.Of(LogStatements.LockStaging).With(head.Id),
            Statement.Of(LogStatements.Lock).With(head.Id),
            Statement.Of(LogStatements.Claim).With(head.Id).With(Self).With(history)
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

    /// <summary>Reads the entries after a revision. More statements share the round trip.</summary>
    /// <param name="session">The connection.</param>
    /// <param name="after">The partition, with the revision after which the entries begin.</param>
    /// <param name="into">Receives the entries.</param>
    /// <param name="readRest">Receives the results of the other statements, and the last revision.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <param name="rest">The other statements.</param>
    private static Task<T> ReadEntriesAsync<T>(
        Session session,
        LogHead after,
        ILogReader into,
        Func<NpgsqlDataReader, ulong, Task<T>> readRest,
        CancellationToken ct,
        params NpgsqlBatchCommand[] rest
    ) =>
        session.ReadAsync(
            async rows =>
            {
                var last = after.Revision;
                while (await rows.ReadAsync(ct))
                {
                    last = (ulong)rows.GetInt64(0);

                    // An empty entry is the end of a gap, which a later statement finds.
                    if (rows.GetFieldValue<byte[]>(1) is [_, ..] records)
                    {
                        into.AddEntry(records);
                    }
                }

                await rows.NextResultAsync(ct);
                return await readRest(rows, last);
            },
            ct,
            [
                // Sorting a long log would take minutes before the first entry arrives.
                Statement.Of("SET LOCAL enable_sort = off"),
                Statement.Of(LogStatements.ReadEntries).With(after.Id).With((long)after.Revision),
                .. rest,
            ]
        );

    private static Task<List<StagedCommit>> ReadStagedAsync(
        NpgsqlDataReader rows,
        CancellationToken ct
    ) =>
        Session.RowsAsync(
            rows,
            static row => new StagedCommit(row.GetInt64(0), row.GetFieldValue<byte[]>(1)),
            ct
        );
}
