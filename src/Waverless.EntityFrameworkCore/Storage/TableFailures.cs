using Waverless.History;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>Keeps the history of failures in a table of a context.</summary>
/// <remarks>
/// Ids, apps and traces are stored as hashes, and each search checks the records themselves. The rows with
/// the end time -1 have the lowest generation that is stored for an app.
/// </remarks>
internal sealed class TableFailures(StorageDatabase database) : IFailureStore
{
    public const string Insert =
        "INSERT INTO [] ([Ended], [Hash], [App], [Trace], [Generation], [Size], [Data]) VALUES ";
    public const string List = "SELECT [Ended], [Hash], [Size]" + Selected;
    public const string Read = "SELECT [Ended], [Hash], [Data]" + Selected;
    public const string ReadFloors = "SELECT [Hash], [Generation] FROM [] WHERE [Ended] = -1";
    public const string RaiseFloor =
        "UPDATE [] SET [Generation] = @1 WHERE [Ended] = -1 AND [Hash] = @0 AND [Generation] < @1";
    public const string DeleteGenerations =
        "DELETE FROM [] WHERE [Ended] >= 0 AND [App] = @0 AND [Generation] < @1";
    public const string DeleteBetween = "DELETE FROM [] WHERE [Ended] BETWEEN @0 AND @1";
    public const string DeleteOne = "DELETE FROM [] WHERE [Ended] = @0 AND [Hash] = @1";
    public const string Replace = "UPDATE [] SET [Data] = @2 WHERE [Ended] = @0 AND [Hash] = @1";

    private const string Selected =
        " FROM [] WHERE [Ended] BETWEEN @0 AND @1 AND (@2 = 0 OR [App] = @2) AND (@3 = 0 OR [Hash] = @3) "
        + "AND (@4 = 0 OR [Trace] = @4) ORDER BY [Ended] DESC";

    private const int PageRecords = 100;

    private Relational.MappedTable Table => database.Tables.Failures;

    public async Task AppendAsync(IReadOnlyList<FailureRecord> records)
    {
        var rows = records.Select(RowOf).DistinctBy(row => (row[0], row[1])).ToList();
        var times = rows.ConvertAll(row => (long)row[0]);
        var stored = await ListAsync(new(times.Min(), times.Max()));
        var keys = stored.Select(key => (key.Ended, key.Hash)).ToHashSet();
        rows.RemoveAll(row => keys.Contains(((long)row[0], (long)row[1])));
        while (rows.Count > 0)
        {
            var bytes = 0L;
            var page = rows.Take(PageRecords)
                .TakeWhile(
                    (row, index) => (bytes += (long)row[5]) <= LogRows.PartBytesMax || index == 0
                )
                .ToList();
            await InsertAsync(page);
            rows.RemoveRange(0, page.Count);
        }

        // A deletion that these inserts have missed has raised its floor before.
        var floors = await ReadFloorsAsync();
        var late = records.Where(one =>
            one.Generation < floors.GetValueOrDefault(PartitionRow.HashOf(one.App))
        );
        foreach (var app in late.Select(one => PartitionRow.HashOf(one.App)).Distinct())
        {
            await ExecuteAsync(DeleteGenerations, app, floors[app]);
        }
    }

    public async Task ReadAsync(IHistorySearch search, HistoryFilter filter, HistoryId? id)
    {
        var selection = new Selection(
            Math.Max(0, filter.SinceMicros),
            Math.Max(0, filter.After.EndedMicros)
        )
        {
            App = filter.AppUtf8 is { Length: > 0 } app ? PartitionRow.HashOf(app) : 0,
            Hash = id is { } one ? HashOf(one) : 0,
            Trace = filter.Trace is var (high, low) ? (long)(high ^ low) : 0,
        };
        await foreach (var page in ReadAsync(selection))
        {
            page.ForEach(row => search.Visit(row.Data));
            var older = new HistoryRange { OldestMicros = 0 };
            older.Add(page[^1].Data);
            if (!search.MayBeIn(older))
            {
                return;
            }
        }
    }

    public async Task TrimAsync(long oldestMicros, long bytesMax)
    {
        var bytes = 0L;
        var keys = await ListAsync(new());
        var surplus = keys.SkipWhile(key =>
            key.Ended >= oldestMicros && (bytes += key.Size) <= bytesMax
        );
        foreach (var page in surplus.Chunk(10 * PageRecords))
        {
            await ExecuteAsync(DeleteBetween, page[^1].Ended, page[0].Ended);
        }
    }

    public async Task RedactAsync(string app, UsedKeys? used)
    {
        await foreach (var page in ReadAsync(new() { App = PartitionRow.HashOf(app) }))
        {
            foreach (var (ended, hash, data) in page.Where(row => IsSelected(row.Data)))
            {
                await ExecuteAsync(Replace, ended, hash, HistoryCodec.Erase(data));
            }
        }

        bool IsSelected(byte[] record)
        {
            var head = new HistoryRecordHeader(record);
            return !head.IsRedacted
                && (used is not { } keys || head.Keys?.MayContain(keys) == true);
        }
    }

    public async Task DeleteAsync(string app, long generation)
    {
        var hash = PartitionRow.HashOf(app);
        if (!(await ReadFloorsAsync()).ContainsKey(hash))
        {
            try
            {
                await InsertAsync([
                    [-1L, hash, hash, 0L, generation, 0L, Array.Empty<byte>()],
                ]);
            }
            catch (StorageException)
            {
                // Each node deletes the app, so another one can have inserted the row.
                if (!(await ReadFloorsAsync()).ContainsKey(hash))
                {
                    throw;
                }
            }
        }

        await ExecuteAsync(RaiseFloor, hash, generation);
        await ExecuteAsync(DeleteGenerations, hash, generation);
    }

    public async Task DeleteAsync(Predicate<HistoryEntry> isSelected)
    {
        await foreach (var page in ReadAsync(new()))
        {
            foreach (
                var row in page.Where(row =>
                    HistoryCodec.Decode(row.Data) is { } entry && isSelected(entry)
                )
            )
            {
                await ExecuteAsync(DeleteOne, row.Ended, row.Hash);
            }
        }
    }

    private static long HashOf(HistoryId id) =>
        PartitionRow.HashOf($"{id.Node:x}-{id.Boot:x}-{id.Number:x}");

    private static object[] RowOf(FailureRecord record)
    {
        var head = new HistoryRecordHeader(record.Bytes);
        return
        [
            Math.Max(0, head.EndedMicros),
            HashOf(head.Id),
            PartitionRow.HashOf(record.App),
            (long)(head.Trace.TraceHigh ^ head.Trace.TraceLow),
            record.Generation,
            (long)record.Bytes.Length,
            record.Bytes,
        ];
    }

    /// <summary>Returns the selected records, newest first, in pages that are not empty.</summary>
    private async IAsyncEnumerable<List<(long Ended, long Hash, byte[] Data)>> ReadAsync(
        Selection selection
    )
    {
        // SQL has no portable way to limit the number of rows.
        var keys = await ListAsync(selection);
        foreach (var times in keys.Select(key => key.Ended).Distinct().Chunk(PageRecords))
        {
            var page = await database.Copies.QueryAsync(
                new(Table, Read, (selection with { From = times[^1], To = times[0] }).Values),
                static row => (row.GetInt64(0), row.GetInt64(1), (byte[])row.GetValue(2)),
                default
            );
            if (page.Count > 0)
            {
                yield return page;
            }
        }
    }

    private Task<List<(long Ended, long Hash, long Size)>> ListAsync(Selection selection) =>
        database.Copies.QueryAsync(
            new(Table, List, selection.Values),
            static row => (row.GetInt64(0), row.GetInt64(1), row.GetInt64(2)),
            default
        );

    private async Task<Dictionary<long, long>> ReadFloorsAsync() =>
        (
            await database.Copies.QueryAsync(
                new(Table, ReadFloors),
                static row => (row.GetInt64(0), row.GetInt64(1)),
                default
            )
        ).ToDictionary();

    private Task<int> InsertAsync(List<object[]> rows)
    {
        var names = Enumerable
            .Range(0, rows.Count * rows[0].Length)
            .Select(index => Table.Syntax.GenerateParameterNamePlaceholder($"p{index}"));
        var lists = names.Chunk(rows[0].Length).Select(row => $"({string.Join(", ", row)})");
        var text = Table.Translate(Insert) + string.Join(", ", lists);
        return database.Copies.ExecuteAsync(new(text, [.. rows.SelectMany(row => row)]), default);
    }

    private Task<int> ExecuteAsync(string sql, params object[] values) =>
        database.Copies.ExecuteAsync(new(Table, sql, values), default);

    /// <summary>A range of end times. A hash of 0 selects all rows.</summary>
    private sealed record Selection(long From = 0, long To = long.MaxValue)
    {
        public long App { get; init; }

        public long Hash { get; init; }

        public long Trace { get; init; }

        public object[] Values => [From, To, App, Hash, Trace];
    }
}
