using Npgsql;
using Waverless.Kv;

namespace Waverless.Storage.Postgres.Database;

/// <summary>Opens connections to the primary server of the cluster's database.</summary>
internal sealed class PostgresConnections : IAsyncDisposable
{
    /// <summary>Maximum time to connect to one server.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Session settings that let the database server detect within seconds that a node's machine is
    /// unreachable. Otherwise, the locks of that node's last transaction would block other nodes for
    /// a long time.
    /// </summary>
    private const string Session = """
        SET tcp_keepalives_idle = 5;
        SET tcp_keepalives_interval = 1;
        SET tcp_keepalives_count = 3;
        SET idle_in_transaction_session_timeout = '30s'
        """;

    private readonly NpgsqlDataSource _source;

    /// <param name="connectionString">
    /// Npgsql connection string. If it lists several hosts, the writable host is used.
    /// </param>
    /// <param name="isOfFunctions">
    /// Whether functions use the connections. If true, session state such as the search path is
    /// reset when a connection is closed.
    /// </param>
    /// <exception cref="ArgumentException">The connection string is invalid.</exception>
    public PostgresConnections(string connectionString, bool isOfFunctions = false)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString);
        void Default(string key, object value)
        {
            if (!settings.ContainsKey(key) || !settings.ShouldSerialize(key))
            {
                settings[key] = value;
            }
        }

        Default("Application Name", "waverless");
        Default("Timeout", (int)ConnectTimeout.TotalSeconds);
        if (settings.Host?.Contains('/', StringComparison.Ordinal) != true)
        {
            // Enable keepalives only for TCP connections, because Unix sockets do not support them.
            Default("Tcp Keepalive", true);
            Default("Tcp Keepalive Time", 5);
            Default("Tcp Keepalive Interval", 1);
        }

        if (!isOfFunctions)
        {
            // With the default of 8 KiB, loading a large partition needs many more system calls.
            Default("Read Buffer Size", 256 * 1024);
        }

        Default("Max Auto Prepare", 32);
        Default("Auto Prepare Min Usages", 2);
        Default("Host Recheck Seconds", 1);
        settings.NoResetOnClose = !isOfFunctions;
        Settings = settings;
        var builder = new NpgsqlDataSourceBuilder(settings.ConnectionString);
        if (!isOfFunctions)
        {
            builder.UsePhysicalConnectionInitializer(Prepare, PrepareAsync);
        }

        _source =
            settings.Host?.Contains(',', StringComparison.Ordinal) == true
                ? builder.BuildMultiHost().WithTargetSession(TargetSessionAttributes.Primary)
                : builder.Build();
    }

    /// <summary>The settings, with defaults for those that the user did not set.</summary>
    public NpgsqlConnectionStringBuilder Settings { get; }

    /// <summary>Opens a connection.</summary>
    /// <exception cref="NpgsqlException">The database cannot be reached.</exception>
    public ValueTask<NpgsqlConnection> OpenAsync(CancellationToken ct) =>
        _source.OpenConnectionAsync(ct);

    /// <summary>Opens a connection synchronously.</summary>
    /// <exception cref="NpgsqlException">The database cannot be reached.</exception>
    public NpgsqlConnection Open() => _source.OpenConnection();

    /// <summary>Runs a database operation and converts its errors.</summary>
    /// <exception cref="StorageException">
    /// The database cannot be reached, or has failed.
    /// </exception>
    public async Task<T> RunAsync<T>(
        Func<NpgsqlConnection, CancellationToken, Task<T>> work,
        CancellationToken ct
    )
    {
        try
        {
            await using var connection = await OpenAsync(ct);
            return await work(connection, ct);
        }
        catch (Exception e) when (IsFailure(e))
        {
            throw Failure(e);
        }
    }

    /// <summary>
    /// Returns whether an exception reports an error of the database or the connection.
    /// </summary>
    public static bool IsFailure(Exception e) =>
        e
            is NpgsqlException
                or IOException
                or System.Net.Sockets.SocketException
                or TimeoutException;

    public static StorageException Failure(Exception e) =>
        new(StorageError.Unavailable, $"The database cannot be used: {e.Message}", e);

    public ValueTask DisposeAsync() => _source.DisposeAsync();

    private static void Prepare(NpgsqlConnection connection)
    {
        using var command = new NpgsqlCommand(Session, connection);
        command.ExecuteNonQuery();
    }

    private static async Task PrepareAsync(NpgsqlConnection connection)
    {
        await using var command = new NpgsqlCommand(Session, connection);
        await command.ExecuteNonQueryAsync();
    }
}
