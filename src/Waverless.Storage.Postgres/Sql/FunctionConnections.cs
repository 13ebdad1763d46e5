using Npgsql;
using Waverless.Storage.Postgres.Database;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// Connections for the SQL of functions. They are separate from the connections of the node, so
/// that functions that hold a connection for a long time do not delay commits. Thread-safe.
/// </summary>
internal sealed class FunctionConnections : IAsyncDisposable
{
    /// <summary>
    /// Maximum number of connections if the connection string has no <c>Maximum Pool Size</c>.
    /// </summary>
    private const int ConnectionsMax = 32;

    private readonly PostgresConnections _connections;
    private readonly SemaphoreSlim _free;

    public FunctionConnections(string connectionString)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString);
        if (!settings.ShouldSerialize("Maximum Pool Size"))
        {
            settings.MaxPoolSize = ConnectionsMax;
        }

        _connections = new PostgresConnections(settings.ConnectionString, isOfFunctions: true);
        _free = new SemaphoreSlim(settings.MaxPoolSize);
    }

    /// <summary>Opens a connection. If all connections are in use, waits until one is free.</summary>
    /// <exception cref="NpgsqlException">The database cannot be reached.</exception>
    public async ValueTask<NpgsqlConnection> OpenAsync(CancellationToken ct)
    {
        await _free.WaitAsync(ct);
        try
        {
            return await _connections.OpenAsync(ct);
        }
        catch
        {
            _free.Release();
            throw;
        }
    }

    /// <summary>Opens a connection synchronously. See <see cref="OpenAsync"/>.</summary>
    public NpgsqlConnection Open(CancellationToken ct)
    {
        _free.Wait(ct);
        try
        {
            return _connections.Open();
        }
        catch
        {
            _free.Release();
            throw;
        }
    }

    public void Close(NpgsqlConnection connection)
    {
        try
        {
            connection.Dispose();
        }
        finally
        {
            _free.Release();
        }
    }

    public async ValueTask CloseAsync(NpgsqlConnection connection)
    {
        try
        {
            await connection.DisposeAsync();
        }
        finally
        {
            _free.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _connections.DisposeAsync();
        _free.Dispose();
    }
}
