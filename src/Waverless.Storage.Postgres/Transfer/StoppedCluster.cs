using Npgsql;
using Waverless.Kv;
using Waverless.Storage.Postgres.Database;
using Waverless.Storage.Postgres.Log;

namespace Waverless.Storage.Postgres.Transfer;

/// <summary>Checks that no host uses a database while its data is copied.</summary>
internal static class StoppedCluster
{
    /// <summary>
    /// Opens the database and checks that no host uses it. A host that was killed counts as running
    /// for a few more seconds.
    /// </summary>
    /// <exception cref="StorageException">
    /// The database cannot be used, or a host uses it.
    /// </exception>
    public static async Task<PostgresConnections> OpenAsync(
        string connectionString,
        CancellationToken ct
    )
    {
        PostgresConnections connections;
        try
        {
            connections = new PostgresConnections(connectionString);
        }
        catch (ArgumentException e)
        {
            throw new StorageException(
                StorageError.Failed,
                $"The connection string for PostgreSQL is invalid: {e.Message}",
                e
            );
        }

        try
        {
            await ClusterTables.OpenAsync(connections, "waverless", TimeProvider.System);
            var running = await connections.RunAsync(
                (connection, ct) => CountAsync(connection, CountRunning, ct),
                ct
            );
            return running == 0
                ? connections
                : throw new StorageException(
                    StorageError.Failed,
                    $"{running} hosts are using the database. Stop them first."
                );
        }
        catch
        {
            await connections.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs a statement that returns a number.</summary>
    public static async Task<long> CountAsync(
        NpgsqlConnection connection,
        string sql,
        CancellationToken ct,
        params object[] parameters
    )
    {
        await using var command = PostgresLog.Command(connection, sql, parameters);
        return Convert.ToInt64(
            await command.ExecuteScalarAsync(ct),
            System.Globalization.CultureInfo.InvariantCulture
        );
    }

    private const string CountRunning = """
        SELECT count(*) FROM wv_node WHERE present AND seen > now() - interval '10 seconds'
        """;
}
