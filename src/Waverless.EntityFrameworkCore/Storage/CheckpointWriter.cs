using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>Replaces the checkpoint of a partition, and deletes the rows that it makes needless.</summary>
/// <remarks>
/// The new rows have their own number, and count only after one update of the partition's row.
/// </remarks>
internal sealed class CheckpointWriter(StorageDatabase database, LogHead head)
{
    /// <summary>
    /// Claims outlast their checkpoint, to reject a former owner's insert that has already begun.
    /// </summary>
    public const int KeptClaims = 16;

    public const string FindPosition =
        "SELECT MIN([Position]) FROM [] WHERE [Partition] = @0 AND [Position] >= @1 AND [Revision] >= @2";
    public const string Begin = "UPDATE [] SET [Attempt] = @1 WHERE [Id] = @0 AND [Attempt] = @2";
    public const string Complete =
        "UPDATE [] SET [Checkpoint] = @1, [Parts] = @2, [Position] = @3 WHERE [Id] = @0 AND [Attempt] = @1";
    public const string HasParts =
        " AND @2 = (SELECT COUNT(*) FROM [] WHERE [Partition] = @0 AND [Attempt] = @1)";
    public const string HasEntry =
        " AND EXISTS (SELECT 1 FROM [] WHERE [Partition] = @0 AND [Position] = @4 AND [Epoch] = @5)";
    public const string ListAttempts =
        "SELECT [Attempt], MAX([Part]) FROM [] WHERE [Partition] = @0 AND [Attempt] < @1 GROUP BY [Attempt]";
    public const string DeleteParts =
        "DELETE FROM [] WHERE [Partition] = @0 AND [Attempt] = @3 AND [Part] >= @4";
    public const string FindOldest =
        "SELECT MIN([Position]) FROM [] WHERE [Partition] = @0 AND [Kind] <> 0";

    /// <summary>No row may follow a kept claim, because the position after the claim becomes free.</summary>
    public const string RetireClaims =
        "UPDATE [] SET [Epoch] = -1 - [Epoch] WHERE [Partition] = @0 AND [Position] < @3 AND "
        + "[Kind] = @4 AND [Epoch] >= 0";
    public const string DeleteEntries =
        "DELETE FROM [] WHERE [Partition] = @0 AND [Position] < @3 AND ([Kind] <> 0 OR -1 - [Epoch] < @4)";
    public const string EmptyEntry =
        "UPDATE [] SET [Data] = @4 WHERE [Partition] = @0 AND [Position] = @3";

    /// <summary>A server that has lost the checkpoint must keep the earlier one and the log.</summary>
    public const string IsCurrent =
        " AND EXISTS (SELECT 1 FROM [] WHERE [Id] = @0 AND [Checkpoint] = @1 AND [Attempt] >= @2)";

    // SQL Server locks a whole table from 5,000 rows.
    private const int DeletedEntriesMax = 1_000;
    private const int DeletedPartsMax = 64;

    private StorageTables Tables => database.Tables;

    /// <inheritdoc cref="ISharedLog.CheckpointAsync"/>
    public async Task<bool> WriteAsync(
        ulong revision,
        IEnumerable<MovedRecord> records,
        Func<Task<LogRow?>> findLast
    )
    {
        var (row, position) = await database.Copies.ReadAsync(
            session => FindAsync(session, revision),
            default
        );
        if (position is null)
        {
            return false;
        }

        row = row with { Attempt = row.Attempt + 1 };
        if (
            await ExecuteAsync(new(Tables.Partitions, Begin, head.Id, row.Attempt, row.Attempt - 1))
            == 0
        )
        {
            return false;
        }

        // An earlier attempt can have completed until now.
        var begun = await database.Copies.ReadAsync(
            session => PartitionRow.GetAsync(session, head),
            default
        );
        if (begun.Attempt != row.Attempt || begun.Position > position)
        {
            return false;
        }

        await DeleteCheckpointsAsync(begun);
        var parts = 0L;
        foreach (var data in CheckpointParts.Encode(records))
        {
            await ExecuteAsync(
                new(Tables.Checkpoints, CheckpointParts.Insert, head.Id, row.Attempt, parts++, data)
            );
        }

        // The records can be as new as the last row that this node has appended.
        if (await findLast() is not { } last)
        {
            return false;
        }

        var complete =
            Tables.Partitions.Translate(Complete)
            + Tables.Checkpoints.Translate(HasParts)
            + Tables.Log.Translate(HasEntry);
        if (
            await ExecuteAsync(
                new(complete, head.Id, row.Attempt, parts, position, last.Position, last.Epoch)
            ) == 0
        )
        {
            return false;
        }

        row = row with { Checkpoint = row.Attempt, Position = position.Value };
        await DeleteCheckpointsAsync(row);
        await TrimAsync(row);
        return true;
    }

    /// <summary>Returns no position if another node owns the partition.</summary>
    private async Task<(PartitionRow, long?)> FindAsync(Session session, ulong revision)
    {
        var row = await PartitionRow.GetAsync(session, head);
        var last = await LogRows.FindAsync(session, head.Id);
        var find = new Statement(Tables.Log, FindPosition, head.Id, row.Position, (long)revision);
        return (row, last?.Epoch == head.Epoch ? await session.QueryNumberAsync(find) : null);
    }

    private async Task DeleteCheckpointsAsync(PartitionRow row)
    {
        var attempts = await database.Copies.QueryAsync(
            new(Tables.Checkpoints, ListAttempts, head.Id, row.Attempt),
            static found => (Attempt: found.GetInt64(0), Last: found.GetInt64(1)),
            default
        );
        foreach (var (attempt, last) in attempts.Where(one => one.Attempt != row.Checkpoint))
        {
            for (var end = last + 1; end > 0; end -= DeletedPartsMax)
            {
                await ChangeAsync(
                    Tables.Checkpoints.Translate(DeleteParts),
                    row,
                    attempt,
                    end - DeletedPartsMax
                );
            }
        }
    }

    /// <summary>
    /// Deletes the oldest rows first. The last one stays, because the next row must follow it.
    /// </summary>
    private async Task TrimAsync(PartitionRow row)
    {
        var oldest = await database.Copies.ReadAsync(
            session => session.QueryNumberAsync(new(Tables.Log, FindOldest, head.Id)),
            default
        );
        await ChangeAsync(
            Tables.Log.Translate(RetireClaims),
            row,
            row.Position,
            (long)RowKind.Claim
        );
        var keptEpoch = head.Epoch - (KeptClaims * LogRow.EpochStep);
        for (var end = oldest ?? row.Position; end < row.Position; )
        {
            end = Math.Min(end + DeletedEntriesMax, row.Position);
            await ChangeAsync(Tables.Log.Translate(DeleteEntries), row, end, keptEpoch);
        }

        await ChangeAsync(Tables.Log.Translate(EmptyEntry), row, row.Position, Array.Empty<byte>());
    }

    private Task<int> ChangeAsync(string sql, PartitionRow row, long first, object second) =>
        ExecuteAsync(
            new(
                sql + Tables.Partitions.Translate(IsCurrent),
                head.Id,
                row.Checkpoint,
                row.Attempt,
                first,
                second
            )
        );

    /// <exception cref="StorageException">The database cannot be reached.</exception>
    private Task<int> ExecuteAsync(Statement statement) =>
        database.Copies.ExecuteAsync(statement, default);
}
