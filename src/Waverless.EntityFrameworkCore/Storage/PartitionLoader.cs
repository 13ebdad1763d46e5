using System.Buffers;
using System.Data.Common;
using Waverless.Kv.Logs;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>Reads the checkpoint and the log of a partition, and checks that no row is missing.</summary>
internal sealed class PartitionLoader(StorageDatabase database, LogHead head, ILogReader reader)
{
    public const string ReadParts =
        "SELECT [Part], [Data] FROM [] WHERE [Partition] = @0 AND [Part] BETWEEN @1 AND @2 AND "
        + "[Attempt] = @3 ORDER BY [Part]";
    public const string ReadEntries =
        "SELECT [Position], [Kind], [Data] FROM [] WHERE [Partition] = @0 AND [Position] BETWEEN @1 AND @2 "
        + "ORDER BY [Position]";

    private const int PageRows = 1_000;

    private readonly CheckpointParts _checkpoint = new(reader);

    // The parts of an entry whose last part has not been read.
    private readonly ArrayBufferWriter<byte> _parts = new();

    /// <summary>Reads all rows up to the claim of the head, and returns the complete head.</summary>
    public async Task<LogHead> LoadAsync(CancellationToken ct)
    {
        var row = await database.Control.ReadAsync(
            session => PartitionRow.GetAsync(session, head),
            ct
        );
        var tables = database.Tables;
        await ReadAsync(
            0,
            row.Parts - 1,
            (from, to) => new(tables.Checkpoints, ReadParts, head.Id, from, to, row.Checkpoint),
            found => _checkpoint.Decode((byte[])found.GetValue(1)),
            ct
        );
        await ReadAsync(
            row.Position + 1,
            head.Position,
            (from, to) => new(tables.Log, ReadEntries, head.Id, from, to),
            AddEntry,
            ct
        );

        // A former owner can have completed a checkpoint meanwhile, which empties the last row that it
        // covers.
        var after = await database.Control.ReadAsync(
            session => PartitionRow.GetAsync(session, head),
            ct
        );
        if (after.Checkpoint != row.Checkpoint)
        {
            throw PartitionRow.Missing(head.Partition);
        }

        if (row.Position > head.Position)
        {
            throw LogRows.NotOwner(head.Partition);
        }

        return head with
        {
            IsRestored = row.Restored == (long)head.Revision,
            CheckpointBytes = _checkpoint.Bytes,
        };
    }

    /// <summary>Reads the rows whose first columns are the numbers of a range.</summary>
    private async Task ReadAsync(
        long next,
        long last,
        Func<long, long, Statement> select,
        Action<DbDataReader> add,
        CancellationToken ct
    )
    {
        while (next <= last)
        {
            var to = Math.Min(next + PageRows - 1, last);
            await database.Copies.ReadAsync(
                async session =>
                {
                    await session.ReadAsync(select(next, to), Add);
                    return next > to ? true : throw PartitionRow.Missing(head.Partition);
                },
                ct,
                Timeout.InfiniteTimeSpan
            );
        }

        void Add(DbDataReader row)
        {
            if (row.GetInt64(0) != next)
            {
                throw PartitionRow.Missing(head.Partition);
            }

            add(row);
            next++;
        }
    }

    private void AddEntry(DbDataReader row)
    {
        var kind = (RowKind)row.GetInt64(1);
        _parts.Write((byte[])row.GetValue(2));
        if (kind == RowKind.Entry && _parts.WrittenCount > 0)
        {
            reader.AddEntry(_parts.WrittenSpan);
        }

        if (kind != RowKind.Part)
        {
            _parts.ResetWrittenCount();
        }
    }
}
