using System.Buffers.Binary;
using System.Text;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Database;

/// <summary>Keeps the history of failures among the cluster's own rows of <c>wv_record</c>.</summary>
/// <remarks>
/// A key consists of <c>failure/</c> (8 bytes), the end time (8), the id (20), the generation (8) and the
/// app. The row <c>failure-floor/APP</c> has the lowest generation that is stored. Numbers are big-endian.
/// </remarks>
internal sealed class PostgresFailures(PostgresConnections connections) : IFailureStore
{
    private const int PageRecords = 256;
    private const string IsFailure = "partition = 0 AND key >= 'failure/' AND key < 'failure0'";

    private const string Append = """
        INSERT INTO wv_record (partition, key, value)
        SELECT 0, n.key, n.value FROM unnest($1::bytea[], $2::bytea[]) AS n (key, value)
        WHERE substr(n.key, 37, 8) >= coalesce(
            (SELECT value FROM wv_record WHERE partition = 0 AND key = 'failure-floor/' || substr(n.key, 45)),
            ''
        )
        ON CONFLICT DO NOTHING
        """;

    private const string Read = """
        SELECT key, value FROM wv_record
        WHERE partition = 0 AND key >= $1 AND key < $2 AND $3 IN ('', substr(key, 45))
            AND $4 IN ('', substr(key, 17, 20)) AND ($5 = '' OR $5 = substr(value, 45, 16))
        ORDER BY key DESC LIMIT $6
        """;

    private const string Trim = $"""
        DELETE FROM wv_record WHERE {IsFailure} AND key <= (
            SELECT key FROM (
                SELECT key, sum(length(key) + length(value)) OVER (ORDER BY key DESC) AS total
                FROM wv_record WHERE {IsFailure}
            ) AS newest
            WHERE key < $1 OR total > $2 ORDER BY key DESC LIMIT 1
        )
        """;

    private const string ReadUnredacted = $"""
        SELECT key, value FROM wv_record
        WHERE {IsFailure} AND key < $1 AND substr(key, 45) = $2 AND get_byte(value, 3) & $3 = 0
        ORDER BY key DESC LIMIT $4
        """;

    private const string Replace = """
        UPDATE wv_record r SET value = n.value FROM unnest($1::bytea[], $2::bytea[]) AS n (key, value)
        WHERE r.partition = 0 AND r.key = n.key
        """;

    private const string RaiseFloor = """
        INSERT INTO wv_record (partition, key, value) VALUES (0, 'failure-floor/' || $1, $2)
        ON CONFLICT (partition, key) DO UPDATE SET value = greatest(wv_record.value, excluded.value)
        """;

    private const string Delete = $"""
        DELETE FROM wv_record WHERE {IsFailure} AND substr(key, 45) = $1 AND substr(key, 37, 8) < $2
        """;

    public Task AppendAsync(IReadOnlyList<FailureRecord> records) =>
        ExecuteAsync(
            Statement
                .Of(Append)
                .With(records.Select(KeyOf).ToArray())
                .With(records.Select(record => record.Bytes).ToArray())
        );

    public async Task ReadAsync(IHistorySearch search, HistoryFilter filter, HistoryId? id)
    {
        var before = KeyAt(Math.Clamp(filter.After.EndedMicros, 0, long.MaxValue - 1) + 1);
        while (true)
        {
            var read = Statement
                .Of(Read)
                .With(KeyAt(filter.SinceMicros))
                .With(before)
                .With(filter.AppUtf8 ?? [])
                .With(id is { } one ? Encode(one) : [])
                .With(TraceOf(filter))
                .With(PageRecords);
            var rows = await connections.Loads.RunAsync(
                (session, ct) =>
                    session.QueryAsync(
                        row => (Key: (byte[])row[0], Record: (byte[])row[1]),
                        ct,
                        read
                    ),
                connections.Deadlines.RequestTimeout,
                CancellationToken.None
            );
            rows.ForEach(row => search.Visit(row.Record));
            if (rows.Count < PageRecords)
            {
                return;
            }

            var older = new HistoryRange { OldestMicros = 0 };
            older.Add(rows[^1].Record);
            if (!search.MayBeIn(older))
            {
                return;
            }

            before = rows[^1].Key;
        }
    }

    public Task TrimAsync(long oldestMicros, long bytesMax) =>
        ExecuteAsync(Statement.Of(Trim).With(KeyAt(oldestMicros)).With(bytesMax));

    public async Task RedactAsync(string app, UsedKeys? used)
    {
        for (var before = KeyAt(long.MaxValue); ; )
        {
            var rows = await connections.QueryAsync(
                row => (Key: (byte[])row[0], Record: (byte[])row[1]),
                CancellationToken.None,
                Statement
                    .Of(ReadUnredacted)
                    .With(before)
                    .With(Encoding.UTF8.GetBytes(app))
                    .With((int)HistoryRecordHeader.Redacted)
                    .With(PageRecords)
            );
            if (rows.Count == 0)
            {
                return;
            }

            before = rows[^1].Key;
            rows.RemoveAll(row =>
                used is { } keys
                && new HistoryRecordHeader(row.Record).Keys?.MayContain(keys) != true
            );
            if (rows.Count == 0)
            {
                continue;
            }

            await ExecuteAsync(
                Statement
                    .Of(Replace)
                    .With(rows.Select(row => row.Key).ToArray())
                    .With(rows.Select(row => HistoryCodec.Erase(row.Record)).ToArray())
            );
        }
    }

    public Task DeleteAsync(string app, long generation)
    {
        var (name, floor) = (Encoding.UTF8.GetBytes(app), Encode(generation));
        return ExecuteAsync(
            Statement.Of(RaiseFloor).With(name).With(floor),
            Statement.Of(Delete).With(name).With(floor)
        );
    }

    public Task DeleteAsync(Predicate<HistoryEntry> isSelected) =>
        RowDeletion.RunAsync(
            connections,
            $"wv_record WHERE {IsFailure}",
            record => HistoryCodec.Decode(record) is { } entry && isSelected(entry),
            CancellationToken.None
        );

    private static byte[] KeyAt(long micros) => [.. "failure/"u8, .. Encode(micros)];

    private static byte[] KeyOf(FailureRecord record)
    {
        var head = new HistoryRecordHeader(record.Bytes);
        return
        [
            .. KeyAt(head.EndedMicros),
            .. Encode(head.Id),
            .. Encode(record.Generation),
            .. Encoding.UTF8.GetBytes(record.App),
        ];
    }

    /// <summary>Returns the trace id as <see cref="HistoryRecordHeader"/> has it. Empty for none.</summary>
    private static byte[] TraceOf(HistoryFilter filter) =>
        filter.Trace is var (high, low)
            ?
            [
                .. Encode((long)BinaryPrimitives.ReverseEndianness(high)),
                .. Encode((long)BinaryPrimitives.ReverseEndianness(low)),
            ]
            : [];

    private static byte[] Encode(HistoryId id) =>
        [.. Encode(id.Node).AsSpan(sizeof(uint)), .. Encode(id.Boot), .. Encode((long)id.Number)];

    private static byte[] Encode(long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }

    private Task<int> ExecuteAsync(params Npgsql.NpgsqlBatchCommand[] statements) =>
        connections.Loads.RunAsync(
            (session, ct) => session.ExecuteAsync(ct, statements),
            connections.Deadlines.ControlTimeout,
            CancellationToken.None
        );
}
