using System.Collections.Concurrent;
using Waverless.Cluster;
using Waverless.Cluster.Placement;
using Waverless.Cluster.Routing;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Storage.Logs;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>The shared log and checkpoint of all partitions, in the tables of a context.</summary>
/// <param name="database">The database.</param>
/// <param name="appender">Appends rows.</param>
/// <param name="self">Id of this node.</param>
internal sealed class TableLog(StorageDatabase database, IRowAppender appender, NodeId self)
    : ISharedLog,
        ISingleWriterLog
{
    // The last row of each partition that this node has claimed.
    private readonly ConcurrentDictionary<long, LogRow> _last = new();

    /// <summary>Null unless the database is SQLite.</summary>
    public SqliteFile? File { get; init; }

    public IReplicaLog Replicas => field ??= new TableReplicaLog(database, this);

    public bool ReplacesCheckpoints => true;

    public bool HasOneWriter => database.IsSqlite;

    /// <summary>Selects the last row of a partition without waiting for a function's commit.</summary>
    /// <remarks>
    /// SQL Server can return a row that is not committed yet. Such a row still proves that the log has all
    /// earlier rows of its epoch.
    /// </remarks>
    public string PeekLast =>
        database.Kind == DatabaseKind.SqlServer ? LogRows.PeekLast : LogRows.ReadLast;

    public long PositionOf(LogHead head) => FindLast(head)?.Position ?? 0;

    public Task RequireObjectsAsync() =>
        database.Control.ExecuteAsync(
            new Statement(
                database.Tables.Cluster,
                ClusterRow.RaiseFormat,
                StorageTables.ObjectsFormat
            ),
            default
        );

    public async Task<IReadOnlyList<LogHead>> FindAsync(
        IReadOnlyCollection<int> shards,
        CancellationToken ct
    )
    {
        await appender.FlushAsync(ct);
        var wanted = await ListRowsAsync(shards, ct);
        List<LogHead> heads = [];
        foreach (var page in wanted.Chunk(100))
        {
            heads.AddRange(
                await database.Control.ReadAsync(session => PeekAsync(session, page), ct)
            );
        }

        return heads;
    }

    // The claim of each load reads the last row, which SQL Server can lock for a frozen commit.
    public async Task<IReadOnlyList<LogHead>> ListAsync(
        IReadOnlyCollection<int> shards,
        CancellationToken ct
    )
    {
        await appender.FlushAsync(ct);
        return (await ListRowsAsync(shards, ct)).ConvertAll(row => row.EmptyHead);
    }

    public async Task<LogHead> OpenAsync(
        PartitionId partition,
        LogStart first,
        CancellationToken ct
    )
    {
        await database.Control.ReadAsync(
            session => ClusterRow.RequireOwnAsync(session, partition, self),
            ct
        );
        var created = new PartitionRow(partition, first.Incarnation);
        var entry = new LogRow(created.Id, 1, 0, (long)first.Revision, RowKind.Entry);
        var row = await database.Control.ReadAsync(
            session => PartitionRow.FindAsync(session, created.Id),
            ct
        );
        if (row is null)
        {
            // An earlier attempt can have stored the entry.
            var stored = await database.Control.ReadAsync(
                session => LogRows.FindAsync(session, created.Id),
                ct
            );
            List<Statement> inserts = stored is null
                ? [entry.ToInsert(database.Tables, first.Records.ToArray())]
                : [];
            inserts.Add(created.ToInsert(database.Tables));
            await CreateAsync(partition, inserts, ct);
        }
        else if (row.Partition != partition)
        {
            throw new StorageException(
                StorageError.Failed,
                $"{partition} has the same hash as {row.Partition}. Rename the app."
            );
        }

        return await database.Control.ReadAsync((row ?? created).ReadHeadAsync, ct);
    }

    public Task<LogHead> ReadAsync(LogHead head, ILogReader reader, CancellationToken ct) =>
        ClaimAsync(
            head,
            claimed => new PartitionLoader(database, claimed, reader).LoadAsync(ct),
            ct
        );

    /// <summary>Begins an epoch of this node, and then reads the rows up to its claim.</summary>
    public async Task<T> ClaimAsync<T>(
        LogHead head,
        Func<LogHead, Task<T>> load,
        CancellationToken ct
    )
    {
        _last.TryRemove(head.Id, out _);
        var claim = await (
            database.IsSqlite && head.Position == 1
                ? LimitCreationAsync(head.Partition, wait => appender.ClaimAsync(head, wait), ct)
                : appender.ClaimAsync(head, ct)
        );
        var read = await load(claim.ApplyTo(head));

        // A load that has been given up can end after the next one.
        _last.AddOrUpdate(head.Id, claim, (_, known) => ct.IsCancellationRequested ? known : claim);
        return read;
    }

    public async ValueTask<LogOutcome> AppendAsync(
        LogHead head,
        ulong before,
        ulong revision,
        ReadOnlyMemory<byte> records,
        IExternalTransaction? within
    )
    {
        var own = within as ContextTransaction;
        if (FindLast(head) is not { } last)
        {
            // The owner is another node, which has sent its position, and resolves an unknown outcome.
            var given = new LogRow(head.Id, head.Position, head.Epoch, (long)before, RowKind.Entry);
            return own is null
                ? LogOutcome.NotOwner
                : await CommitAsync(head, given, [.. LogRows.Split(given, revision, records)], own);
        }

        if (within is null)
        {
            return (
                await AppendAsync(head, LogRows.Split(last, revision, records), default)
            )!.Value;
        }

        var outcome = own is null
            ? await ((RemoteTransaction)within).AppendAsync(
                last.ApplyTo(head),
                before,
                revision,
                records
            )
            : await CommitAsync(head, last, [.. LogRows.Split(last, revision, records)], own);
        if (outcome == LogOutcome.Unknown)
        {
            var cancellation = last.Next(RowKind.Cancellation);
            outcome = await appender.CancelAsync(head.Partition, cancellation);
            if (outcome == LogOutcome.TransactionFailed)
            {
                Advance(head, cancellation);
            }
        }

        if (outcome == LogOutcome.Written)
        {
            Advance(head, LogRows.LastOf(last, revision, records.Length));
        }
        else if (outcome != LogOutcome.Unknown)
        {
            own?.OnRolledBack(isOwner: outcome == LogOutcome.TransactionFailed);
        }

        return outcome;
    }

    public Task? FindWrite(CancellationToken ct) => database.Precedence?.FindWrite(ct);

    public bool CanCarry(IExternalTransaction within) => within is ContextTransaction;

    public async Task<LogOutcome?> TryAppendAsync(
        LogHead head,
        PendingEntry entry,
        CancellationToken withdrawal
    ) =>
        FindLast(head) is { } last
            ? await AppendAsync(
                head,
                LogRows.Split(last, entry.Revision, entry.Records),
                withdrawal
            )
            : LogOutcome.NotOwner;

    public async Task<LogOutcome> CarryAsync(
        LogHead head,
        PendingEntry earlier,
        PendingEntry own,
        IExternalTransaction within
    )
    {
        if (FindLast(head) is not { } last)
        {
            return LogOutcome.NotOwner;
        }

        var rows = LogRows.Split(last, earlier.Revision, earlier.Records).ToList();
        rows.AddRange(LogRows.Split(rows[^1].Row, own.Revision, own.Records));
        var outcome = await CommitAsync(head, last, rows, (ContextTransaction)within);
        if (outcome == LogOutcome.Written)
        {
            Advance(head, rows[^1].Row);
        }

        return outcome;
    }

    public async Task<bool> CheckpointAsync(
        LogHead head,
        ulong revision,
        IEnumerable<MovedRecord> changes
    )
    {
        await appender.FlushAsync(default);
        var writer = new CheckpointWriter(database, head);
        var isWritten = await writer.WriteAsync(revision, changes, FindStoredAsync);
        File?.Sync();
        return isWritten;

        async Task<LogRow?> FindStoredAsync()
        {
            var last = FindLast(head);
            await appender.FlushAsync(default);
            return last;
        }
    }

    /// <summary>Omits a partition without rows, so that only its own load fails.</summary>
    private async Task<List<LogHead>> PeekAsync(Session session, PartitionRow[] partitions)
    {
        List<LogHead> heads = [];
        foreach (var empty in partitions.Select(row => row.EmptyHead))
        {
            var peek = new Statement(session.Tables.Log, PeekLast, empty.Id);
            if (await LogRows.FindAsync(session, empty.Id, peek) is { } last)
            {
                heads.Add(last.ApplyTo(empty));
            }
        }

        return heads;
    }

    private async Task CreateAsync(
        PartitionId partition,
        List<Statement> inserts,
        CancellationToken ct
    )
    {
        var pool = database.Control;
        if (database.IsSqlite)
        {
            // Outside a transaction, a cancelled insert could still get the lock before the next attempt.
            await LimitCreationAsync(
                partition,
                wait => pool.TransactAsync(InsertAsync, pool.Timeout, wait),
                ct
            );
            return;
        }

        foreach (var insert in inserts)
        {
            await pool.ExecuteAsync(insert, ct);
        }

        async Task<bool> InsertAsync(Session session)
        {
            foreach (var insert in inserts)
            {
                await session.ExecuteAsync(insert);
            }

            return true;
        }
    }

    /// <summary>A new partition cannot be spilled, and the holder of the lock can be its writer.</summary>
    private Task<T> LimitCreationAsync<T>(
        PartitionId partition,
        Func<CancellationToken, Task<T>> write,
        CancellationToken ct
    ) => database.LockWaits.LimitAsync(write, SqlitePartitions.DescribeLocked(partition), ct);

    /// <summary>Returns the outcome of rows that the database has committed.</summary>
    private LogOutcome Sync()
    {
        try
        {
            File?.Sync();
            return LogOutcome.Written;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The claim of the next load also syncs, and reports the failure.
            return LogOutcome.Unknown;
        }
    }

    private async Task<List<PartitionRow>> ListRowsAsync(
        IReadOnlyCollection<int> shards,
        CancellationToken ct
    )
    {
        var rows = await database.Control.ReadAsync(PartitionRow.ListAsync, ct);
        return
        [
            .. rows.Where(row => shards.Contains(PartitionOwners.ShardOf(row.Partition)))
                .OrderBy(row => row.Partition.App, StringComparer.Ordinal)
                .ThenBy(row => row.Partition.Number),
        ];
    }

    private LogRow? FindLast(LogHead head) =>
        _last.TryGetValue(head.Id, out var last) && last.Epoch == head.Epoch ? last : null;

    private void Advance(LogHead head, LogRow row)
    {
        if (FindLast(head) is { } last)
        {
            _last.TryUpdate(head.Id, row, last);
        }
    }

    /// <summary>Returns null if the entry was withdrawn before its first row.</summary>
    private async Task<LogOutcome?> AppendAsync(
        LogHead head,
        IEnumerable<(LogRow Row, byte[] Data)> rows,
        CancellationToken withdrawal
    )
    {
        foreach (var (row, data) in rows)
        {
            var outcome = await appender
                .TryAppendAsync(head.Partition, row, data, withdrawal)
                .ConfigureAwait(false);
            if (outcome != LogOutcome.Written)
            {
                return outcome;
            }

            Advance(head, row);
            withdrawal = default;
        }

        return Sync();
    }

    private async Task<LogOutcome> CommitAsync(
        LogHead head,
        LogRow last,
        List<(LogRow Row, byte[] Data)> rows,
        ContextTransaction own
    )
    {
        var bytes = rows.Sum(row => row.Data.Length);
        var hasCommitted = await own.TryCommitAsync(database, appender, head.Id, rows, bytes);
        if (hasCommitted == false && await appender.IsLastAsync(last))
        {
            own.OnRolledBack(isOwner: true);
            return LogOutcome.TransactionFailed;
        }

        return hasCommitted == true ? Sync() : LogOutcome.Unknown;
    }
}
