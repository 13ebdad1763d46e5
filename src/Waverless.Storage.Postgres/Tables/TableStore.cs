using Npgsql;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Log;

namespace Waverless.Storage.Postgres.Tables;

/// <summary>The right to write the rows of one partition. Not thread-safe.</summary>
/// <param name="partition">Number of the partition in its app.</param>
internal sealed class TableClaim(int partition)
{
    public int Partition => partition;

    /// <summary>Number that the position must have for the next write, which increments it.</summary>
    public long Stamp { get; set; } = Random.Shared.NextInt64(1, long.MaxValue / 2);

    /// <summary>Revision up to which the rows are exact after the next write. Null if unknown.</summary>
    public long? Revision { get; set; }

    /// <summary>Whether a write was skipped, because the position had another stamp.</summary>
    public bool IsLost { get; set; }
}

/// <summary>Reads and writes one entity table with its positions. Thread-safe.</summary>
/// <remarks>
/// The stamp of a position rejects former owners and late statements, and reveals writes that the database
/// has lost. No statement locks <c>wv_partition</c>, so a blocked table delays neither commits nor failovers.
/// </remarks>
internal sealed class TableStore(
    PostgresConnections connections,
    string name,
    CancellationToken stopping
)
{
    public const int RowsMax = 2_000;
    private const int BytesMax = 1024 * 1024;

    private const string Claim = """
        INSERT INTO wv_entity_position AS s (name, partition, epoch, stamp)
        SELECT $1, number, epoch, $4 FROM wv_partition WHERE id = $2 AND epoch = $3
        ON CONFLICT (name, partition) DO UPDATE SET epoch = $3, stamp = $4, is_complete = false
        WHERE s.epoch <= $3
        RETURNING (SELECT hidden FROM wv_entity_table WHERE name = $1)
        """;

    private const string Advance = """
        UPDATE wv_entity_position s SET stamp = s.stamp + 1, is_complete = c.revision >= 0,
            revision = greatest(c.revision, 0), as_of = CASE WHEN c.revision >= 0 THEN now() ELSE s.as_of END
        FROM unnest($2, $3, $4) AS c (partition, stamp, revision)
        WHERE s.name = $1 AND s.partition = c.partition AND s.stamp = c.stamp
        RETURNING s.stamp - 1
        """;

    // The lag of a partition whose owner does not declare the table starts with this row.
    private const string AddPositions = """
        INSERT INTO wv_entity_position (name, partition)
        SELECT t.name, p.number FROM wv_entity_table t JOIN wv_partition p USING (app)
        WHERE t.name = $1
            AND NOT EXISTS (SELECT FROM wv_entity_position WHERE name = $1 AND partition = p.number)
        ORDER BY p.number ON CONFLICT DO NOTHING
        """;

    private readonly string _table = Statement.Quote(name);

    /// <summary>Ends all earlier claims of a partition. Also returns the names to hide.</summary>
    public async Task<(TableClaim Claim, string[] Hidden)> ClaimAsync(LogHead head)
    {
        var claim = new TableClaim(head.Partition.Number);
        var statement = Statement
            .Of(Claim)
            .With(name)
            .With(head.Id)
            .With(head.Epoch)
            .With(claim.Stamp);
        return await QueryAsync(row => row.GetFieldValue<string[]>(0), statement) is [var hidden]
            ? (claim, hidden)
            : throw new StorageException(
                StorageError.Unavailable,
                $"Another node owns {head.Partition} now."
            );
    }

    /// <summary>Returns the key, the revision and the hash of all rows of a partition, in pages.</summary>
    public async IAsyncEnumerable<List<TableRow>> ReadAsync(int partition)
    {
        var sql = $"""
            SELECT wv_key, revision, wv_hash FROM {_table} WHERE wv_partition = $1 AND wv_key > $2
            ORDER BY wv_key LIMIT {RowsMax}
            """;
        for (byte[]? after = []; after is not null; )
        {
            var page = await QueryAsync(
                row => new TableRow(partition, row.GetFieldValue<byte[]>(0))
                {
                    Revision = row.GetInt64(1),
                    Hash = row.GetInt64(2),
                },
                Statement.Of(sql).With(partition).With(after)
            );
            after = page.Count == RowsMax ? page[^1].StoredKey : null;
            yield return page;
        }
    }

    /// <summary>Returns those keys that have no row.</summary>
    public Task<List<byte[]>> FindMissingAsync(int partition, byte[][] keys)
    {
        var sql = $"""
            SELECT c.key FROM unnest($2) AS c (key)
            WHERE (SELECT true FROM {_table} t WHERE t.wv_partition = $1 AND t.wv_key = c.key) IS NULL
            """;
        return QueryAsync(
            row => row.GetFieldValue<byte[]>(0),
            Statement.Of(sql).With(partition).With(keys)
        );
    }

    /// <summary>Returns the lag of the whole table. Null if the table does not exist.</summary>
    public async Task<TimeSpan?> ReadLagAsync() =>
        await QueryAsync(
            row => row.GetFieldValue<TimeSpan>(0),
            Statement.Of(AddPositions).With(name),
            Statement.Of("SELECT lag FROM wv_entity_status WHERE name = $1").With(name)
        )
            is [var lag]
            ? lag
            : null;

    /// <summary>Writes the rows of one partition, in several transactions if they are large.</summary>
    /// <exception cref="StorageException">The claim is lost, or the database has failed.</exception>
    public async Task WriteAsync(TableClaim claim, IEnumerable<TableRow> rows)
    {
        foreach (var portion in PortionsOf(rows))
        {
            await CommitAsync([(claim, portion)]);
            if (claim.IsLost)
            {
                throw new StorageException(
                    StorageError.Unavailable,
                    "Another host has taken over."
                );
            }
        }
    }

    /// <summary>Writes rows and positions in one transaction. Marks and skips lost claims.</summary>
    public async Task CommitAsync(List<(TableClaim Claim, List<TableRow> Rows)> changes)
    {
        var advance = Statement
            .Of(Advance)
            .With(name)
            .With(changes.Select(one => one.Claim.Partition).ToArray())
            .With(changes.Select(one => one.Claim.Stamp).ToArray())
            .With(changes.Select(one => one.Claim.Revision ?? -1).ToArray());
        var valid = await RunAsync(
            async (session, ct) =>
            {
                await using var transaction = await session.BeginAsync(ct);
                var stamps = await QueryAsync(session, row => row.GetInt64(0), [advance], ct);
                var rows = changes
                    .Where(one => stamps.Contains(one.Claim.Stamp))
                    .SelectMany(one => one.Rows);
                foreach (var portion in PortionsOf(rows))
                {
                    await DeleteAsync(session, [.. portion.Where(row => row.IsDeletion)], ct);
                    await PutAsync(session, [.. portion.Where(row => !row.IsDeletion)], ct);
                }

                await transaction.CommitAsync(ct);
                return stamps;
            }
        );
        changes.ForEach(one => one.Claim.IsLost = !valid.Contains(one.Claim.Stamp++));
    }

    private static IEnumerable<List<TableRow>> PortionsOf(IEnumerable<TableRow> rows)
    {
        var (portion, bytes) = (new List<TableRow>(), 0);
        foreach (var row in rows)
        {
            portion.Add(row);
            if ((bytes += row.Bytes) >= BytesMax || portion.Count == RowsMax)
            {
                yield return portion;
                (portion, bytes) = ([], 0);
            }
        }

        if (portion.Count > 0)
        {
            yield return portion;
        }
    }

    private static NpgsqlBatchCommand WithKeys(string sql, TableRow[] rows) =>
        Statement
            .Of(sql)
            .With(Array.ConvertAll(rows, row => row.Partition))
            .With(Array.ConvertAll(rows, row => row.StoredKey));

    private Task DeleteAsync(Session session, TableRow[] rows, CancellationToken ct)
    {
        // See LogStatements.DeleteRecords for the subquery.
        var sql = $"""
            DELETE FROM {_table} WHERE ctid = ANY (ARRAY(
                SELECT (SELECT t.ctid FROM {_table} t WHERE t.wv_partition = c.partition AND t.wv_key = c.key)
                FROM unnest($1, $2) AS c (partition, key)
            ))
            """;
        return rows is [] ? Task.CompletedTask : session.ExecuteAsync(ct, WithKeys(sql, rows));
    }

    /// <summary>Writes rows. A row whose data the server rejects is written without the data.</summary>
    private async Task PutAsync(Session session, TableRow[] rows, CancellationToken ct)
    {
        if (rows is [])
        {
            return;
        }

        var sql = $"""
            INSERT INTO {_table}
                (wv_partition, wv_key, wv_hash, tenant, key, revision, data, problem, expires_at)
            SELECT partition, stored, hash, tenant, key, revision, data::jsonb, problem,
                to_timestamp(nullif(least(deadline, 253402300799000), 0) / 1000::float8)
            FROM unnest($1, $2, $3, $4, $5, $6, $7, $8, $9)
                AS c (partition, stored, hash, tenant, key, revision, data, problem, deadline)
            ON CONFLICT (wv_partition, wv_key) DO UPDATE SET wv_hash = excluded.wv_hash,
                tenant = excluded.tenant, revision = excluded.revision, data = excluded.data,
                problem = excluded.problem, expires_at = excluded.expires_at
            """;
        var put = WithKeys(sql, rows)
            .With(Array.ConvertAll(rows, row => row.Hash))
            .With(Array.ConvertAll(rows, row => row.Tenant))
            .With(Array.ConvertAll(rows, row => row.Key))
            .With(Array.ConvertAll(rows, row => row.Revision))
            .With(Array.ConvertAll(rows, row => row.Data))
            .With(Array.ConvertAll(rows, row => row.Problem))
            .With(Array.ConvertAll(rows, row => row.DeadlineMs));
        try
        {
            await session.ExecuteAsync(
                ct,
                Statement.Of("SAVEPOINT put"),
                put,
                Statement.Of("RELEASE put")
            );
        }
        catch (PostgresException e)
            when (e.SqlState[..2] is "22" or "54" && rows is not [{ Data: null }])
        {
            // These classes are invalid data and exceeded limits, also in an index that a user has added.
            await session.ExecuteAsync(
                ct,
                Statement.Of("ROLLBACK TO put"),
                Statement.Of("RELEASE put")
            );
            var problem = $"PostgreSQL or an index rejected the value with SQLSTATE {e.SqlState}.";
            rows = rows is [var only]
                ? [only with { Data = null, Problem = problem, Hash = 0 }]
                : rows;
            await PutAsync(session, rows[..(rows.Length / 2)], ct);
            await PutAsync(session, rows[(rows.Length / 2)..], ct);
        }
    }

    private Task<List<T>> QueryAsync<T>(
        Func<NpgsqlDataReader, T> convert,
        params NpgsqlBatchCommand[] statements
    ) => RunAsync((session, ct) => QueryAsync(session, convert, statements, ct));

    /// <summary>Runs the first statements of a transaction, of which only the last returns rows.</summary>
    private Task<List<T>> QueryAsync<T>(
        Session session,
        Func<NpgsqlDataReader, T> convert,
        NpgsqlBatchCommand[] statements,
        CancellationToken ct
    )
    {
        // A locked table must not keep a connection of the checkpoints, nor a frozen host its positions.
        // With old statistics, the server would sort a whole partition for each page.
        var idleTimeout = connections.Deadlines.IdleLockTimeout * 2;
        var begin = $"""
            SELECT {TableSchema.AllowWrites}, set_config('lock_timeout', '2s', true),
                set_config('idle_in_transaction_session_timeout', '{idleTimeout.TotalSeconds}s', true),
                set_config('enable_sort', 'off', true), set_config('jit', 'off', true),
                pg_advisory_xact_lock_shared({TableSchema.LockKey})
            """;
        return session.ReadAsync(
            async reader =>
            {
                await reader.NextResultAsync(ct);
                return await Session.RowsAsync(reader, convert, ct);
            },
            ct,
            [Statement.Of(begin).With(name), .. statements]
        );
    }

    private Task<T> RunAsync<T>(Func<Session, CancellationToken, Task<T>> work) =>
        connections.Checkpoints.RunAsync(work, CheckpointWriter.StatementTimeout, stopping);
}
