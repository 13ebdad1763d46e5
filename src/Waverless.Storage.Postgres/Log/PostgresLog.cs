using Npgsql;
using Waverless.Cluster;
using Waverless.Cluster.Placement;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Storage.Postgres.Database;
using Waverless.Storage.Postgres.Sql;

namespace Waverless.Storage.Postgres.Log;

/// <summary>The shared log and checkpoint of all partitions, in PostgreSQL.</summary>
/// <param name="connections">Connections to the database.</param>
/// <param name="writer">Appends entries.</param>
/// <param name="self">Returns the id of this node.</param>
internal sealed class PostgresLog(
    PostgresConnections connections,
    LogWriter writer,
    Func<NodeId> self
) : ISharedLog
{
    /// <summary>
    /// Minimum average value size, in bytes, at which a checkpoint is read in key order. Sorted
    /// records are faster to import, but sorting small values costs more time than it saves.
    /// </summary>
    private const long OrderedValueBytesMin = 32 * 1024;

    public Task<IReadOnlyList<LogHead>> FindAsync(
        IReadOnlyCollection<int> shards,
        CancellationToken ct
    ) =>
        connections.RunAsync<IReadOnlyList<LogHead>>(
            async (connection, ct) =>
            {
                await using var command = Command(connection, LogStatements.Find, shards.ToArray());
                await using var reader = await command.ExecuteReaderAsync(ct);
                var found = new List<LogHead>();
                while (await reader.ReadAsync(ct))
                {
                    found.Add(
                        new LogHead(
                            new PartitionId(reader.GetString(1), reader.GetInt32(2)),
                            reader.GetInt64(0),
                            reader.GetInt64(3),
                            (uint)reader.GetInt64(4),
                            (ulong)reader.GetInt64(5)
                        )
                    );
                }

                return found;
            },
            ct
        );

    public Task<LogHead> OpenAsync(PartitionId partition, LogStart first, CancellationToken ct) =>
        connections.RunAsync(
            async (connection, ct) =>
            {
                var (app, number, node) = (partition.App, partition.Number, (int)self().Value);
                await using var create = Command(
                    connection,
                    LogStatements.Create,
                    PartitionOwners.ShardOf(partition),
                    node,
                    app,
                    number,
                    (long)first.Revision,
                    (long)first.Incarnation,
                    first.Records
                );
                await create.ExecuteNonQueryAsync(ct);
                await using var find = Command(
                    connection,
                    LogStatements.FindOne,
                    app,
                    number,
                    node
                );
                await using var reader = await find.ExecuteReaderAsync(ct);
                return await reader.ReadAsync(ct)
                    ? new LogHead(
                        partition,
                        reader.GetInt64(0),
                        reader.GetInt64(1),
                        (uint)reader.GetInt64(2),
                        (ulong)reader.GetInt64(3)
                    )
                    : throw NotOwner(partition);
            },
            ct
        );

    public Task<LogHead> ReadAsync(LogHead head, ILogReader reader, CancellationToken ct) =>
        connections.RunAsync(
            async (connection, ct) =>
            {
                var (claimed, flushed) = await ClaimAsync(connection, head, ct);
                await ReadRecordsAsync(connection, head.Id, reader, ct);
                await ReadEntriesAsync(connection, head.Id, flushed, reader, ct);
                return claimed;
            },
            ct
        );

    public Task<ulong?> ReadOldestAsync(LogHead head, LogPortion portion, ILogReader reader) =>
        connections.RunAsync(
            async (connection, ct) =>
            {
                await using var command = Command(
                    connection,
                    LogStatements.ReadOldest,
                    head.Id,
                    (long)portion.Through,
                    portion.EntriesMax,
                    portion.BytesMax
                );
                await using var rows = await command.ExecuteReaderAsync(ct);
                ulong? last = null;
                while (await rows.ReadAsync(ct))
                {
                    last = (ulong)rows.GetInt64(0);
                    reader.AddEntry(rows.GetFieldValue<byte[]>(1));
                }

                return last;
            },
            CancellationToken.None
        );

    public ValueTask<LogOutcome> AppendAsync(
        LogHead head,
        ulong before,
        ulong revision,
        ReadOnlyMemory<byte> records,
        ISharedTransaction? within
    ) =>
        within is FunctionTransaction transaction
            ? transaction.AppendAsync(
                new LogEntry(head, before, revision, records) { IsOfFunction = true },
                writer
            )
            : writer.AppendAsync(new LogEntry(head, before, revision, records));

    public Task<bool> CheckpointAsync(
        LogHead head,
        ulong revision,
        IEnumerable<MovedRecord> changes
    ) =>
        connections.RunAsync(
            async (connection, ct) =>
            {
                var writer = await CheckpointWriter.BeginAsync(connection, head, ct);
                if (writer is null)
                {
                    return false;
                }

                foreach (var change in changes)
                {
                    await writer.AddAsync(change, ct);
                }

                return await writer.CompleteAsync((long)revision, ct);
            },
            CancellationToken.None
        );

    /// <summary>Creates a command with positional parameters.</summary>
    public static NpgsqlCommand Command(
        NpgsqlConnection connection,
        string sql,
        params object?[] parameters
    )
    {
        var command = new NpgsqlCommand(sql, connection) { CommandTimeout = 0 };
        foreach (var parameter in parameters)
        {
            command.Parameters.Add(new NpgsqlParameter { Value = parameter ?? DBNull.Value });
        }

        return command;
    }

    /// <summary>Runs a statement. Returns the number of changed rows.</summary>
    public static async Task<int> RunAsync(
        NpgsqlConnection connection,
        string sql,
        CancellationToken ct,
        params object?[] parameters
    )
    {
        await using var command = Command(connection, sql, parameters);
        return await command.ExecuteNonQueryAsync(ct);
    }

    private static StorageException NotOwner(PartitionId partition) =>
        new(StorageError.Unavailable, $"Another node owns {partition} now.");

    private async Task<(LogHead Claimed, long Flushed)> ClaimAsync(
        NpgsqlConnection connection,
        LogHead head,
        CancellationToken ct
    )
    {
        await using var claim = Command(
            connection,
            LogStatements.Claim,
            head.Id,
            (int)self().Value
        );
        await using var row = await claim.ExecuteReaderAsync(ct);
        return await row.ReadAsync(ct)
            ? (
                head with
                {
                    Epoch = row.GetInt64(0),
                    Revision = (ulong)row.GetInt64(1),
                },
                row.GetInt64(2)
            )
            : throw NotOwner(head.Partition);
    }

    private static async Task ReadRecordsAsync(
        NpgsqlConnection connection,
        long partition,
        ILogReader into,
        CancellationToken ct
    )
    {
        await using var measure = Command(connection, LogStatements.MeanValueBytes, partition);
        var inOrder = await measure.ExecuteScalarAsync(ct) is >= OrderedValueBytesMin;
        await using var copy = await connection.BeginRawBinaryCopyAsync(
            LogStatements.ReadRecords(partition, inOrder),
            ct
        );
        await CopyReader.ReadAsync(copy, into, ct);
    }

    private static async Task ReadEntriesAsync(
        NpgsqlConnection connection,
        long partition,
        long after,
        ILogReader into,
        CancellationToken ct
    )
    {
        await using var command = Command(connection, LogStatements.ReadEntries, partition, after);
        await using var rows = await command.ExecuteReaderAsync(ct);
        while (await rows.ReadAsync(ct))
        {
            into.AddEntry(rows.GetFieldValue<byte[]>(0));
        }
    }
}
