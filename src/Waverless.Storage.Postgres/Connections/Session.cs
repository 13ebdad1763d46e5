using System.Data;
using Npgsql;

namespace Waverless.Storage.Postgres.Connections;

/// <summary>
/// Runs the node's statements on a connection. Each call is one round trip and, unless
/// <see cref="BeginAsync"/> was called, one transaction. Not thread-safe.
/// </summary>
/// <param name="connection">An open connection.</param>
/// <param name="settings">Applied in each transaction. Null if none are needed.</param>
/// <param name="isPreparing">Whether statements are prepared on the server.</param>
internal sealed class Session(
    NpgsqlConnection connection,
    SessionSettings? settings,
    bool isPreparing
)
{
    private bool _hasBegun;

    public NpgsqlConnection Connection => connection;

    /// <summary>Whether a call has received a result since this property was last reset.</summary>
    public bool HasResponded { get; set; }

    /// <summary>Begins a transaction for all further calls.</summary>
    public async Task<NpgsqlTransaction> BeginAsync(CancellationToken ct)
    {
        var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted, ct);
        _hasBegun = true;
        if (settings is not null)
        {
            await ExecuteAsync(ct, settings.ToStatement(isLocal: true));
        }

        return transaction;
    }

    /// <summary>Runs statements. Returns the number of rows that the last one has changed.</summary>
    public async Task<int> ExecuteAsync(
        CancellationToken ct,
        params NpgsqlBatchCommand[] statements
    )
    {
        await using var batch = await CreateBatchAsync(statements, ct).ConfigureAwait(false);
        await batch.ExecuteNonQueryAsync(ct).ConfigureAwait(false);
        HasResponded = true;
        return statements[^1].RecordsAffected;
    }

    /// <summary>Runs statements that all return rows. Returns the rows of the last one.</summary>
    public Task<List<T>> QueryAsync<T>(
        Func<NpgsqlDataReader, T> convert,
        CancellationToken ct,
        params NpgsqlBatchCommand[] statements
    ) =>
        ReadAsync(
            async reader =>
            {
                for (var i = 1; i < statements.Length; i++)
                {
                    await reader.NextResultAsync(ct);
                }

                return await RowsAsync(reader, convert, ct);
            },
            ct,
            statements
        );

    /// <summary>Runs statements, and passes their results to a function.</summary>
    public async Task<T> ReadAsync<T>(
        Func<NpgsqlDataReader, Task<T>> read,
        CancellationToken ct,
        params NpgsqlBatchCommand[] statements
    )
    {
        await using var batch = await CreateBatchAsync(statements, ct);
        await using var reader = await batch.ExecuteReaderAsync(ct);
        HasResponded = true;
        if (NeedsSettings)
        {
            await reader.NextResultAsync(ct);
        }

        var result = await read(reader);

        // Waits for the commit. Disposing the reader would do so too, but cannot be cancelled.
        while (await reader.NextResultAsync(ct)) { }

        return result;
    }

    /// <summary>Returns the remaining rows of a reader's current result.</summary>
    public static async Task<List<T>> RowsAsync<T>(
        NpgsqlDataReader reader,
        Func<NpgsqlDataReader, T> convert,
        CancellationToken ct
    )
    {
        var rows = new List<T>();
        while (await reader.ReadAsync(ct))
        {
            rows.Add(convert(reader));
        }

        return rows;
    }

    private bool NeedsSettings => settings is not null && !_hasBegun;

    private async ValueTask<NpgsqlBatch> CreateBatchAsync(
        NpgsqlBatchCommand[] statements,
        CancellationToken ct
    )
    {
        if (NeedsSettings)
        {
            // Npgsql sends this as a query of its own, directly after the reset of the session. A pooler
            // could otherwise release the server after the reset, in the middle of a large batch.
            await connection
                .BeginTransactionAsync(IsolationLevel.ReadCommitted, ct)
                .ConfigureAwait(false);
        }

        var batch = new NpgsqlBatch(connection) { Timeout = 0 };
        NpgsqlBatchCommand[] all = NeedsSettings
            ? [settings!.ToStatement(isLocal: true), .. statements, Statement.Of("COMMIT")]
            : statements;
        foreach (var statement in all)
        {
            batch.BatchCommands.Add(statement);
        }

        if (isPreparing)
        {
            await batch.PrepareAsync(ct).ConfigureAwait(false);
        }

        return batch;
    }
}
