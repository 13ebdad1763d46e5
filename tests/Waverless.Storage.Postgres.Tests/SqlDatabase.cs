using System.Text.Json;
using Npgsql;
using Waverless.Invocations;

namespace Waverless.Storage.Postgres;

/// <summary>The tables of the functions in these tests.</summary>
internal static class SqlDatabase
{
    public const string Tables = """
        CREATE TABLE orders (id integer PRIMARY KEY, item text NOT NULL);
        CREATE TABLE lines (
            number integer REFERENCES orders (id) DEFERRABLE INITIALLY DEFERRED
        );
        """;

    public static async Task<object?> RunAsync(string connectionString, string sql)
    {
        // A pooled connection could be broken after a crash of the server.
        await using var connection = new NpgsqlConnection($"{connectionString};Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    /// <summary>Runs a statement in a function's transaction, and returns its first value as text.</summary>
    public static async Task<string> RunAsync(NpgsqlTransaction sql, string text)
    {
        await using var command = new NpgsqlCommand(text, sql.Connection, sql);
        return $"{await command.ExecuteScalarAsync()}";
    }

    public static async Task<long> CountAsync(string connectionString, string table) =>
        (long)(await RunAsync(connectionString, $"SELECT count(*) FROM {table}"))!;

    /// <summary>Waits until a query returns true.</summary>
    public static Task WaitAsync(string connectionString, string sql) =>
        Eventually.HoldsAsync(async () => await RunAsync(connectionString, sql) is true);

    /// <summary>Waits until an app has a checkpoint, and the entries that it replaces are deleted.</summary>
    public static Task WaitForCheckpointAsync(string connectionString, string app) =>
        WaitAsync(
            connectionString,
            $"""
            SELECT flushed > 0 AND NOT EXISTS (
                SELECT FROM wv_log l WHERE l.partition = p.id AND l.revision <= p.flushed
            )
            FROM wv_partition p WHERE app = '{app}'
            """
        );

    public static Payload Json<T>(T value) =>
        Payload.From(
            JsonSerializer.SerializeToUtf8Bytes(value, JsonSerializerOptions.Web),
            "application/json"
        );
}
