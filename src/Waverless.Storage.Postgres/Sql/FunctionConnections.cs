using Npgsql;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// Connections for the SQL of functions. Their number is limited, so that functions that hold a
/// connection for a long time do not delay commits. Thread-safe.
/// </summary>
internal sealed class FunctionConnections(PostgresConnections node) : IDisposable
{
    private readonly SemaphoreSlim _free = new(node.Sources.FunctionsMax);

    /// <summary>The node's own connections to the same database.</summary>
    public PostgresConnections Node => node;

    /// <summary>Opens a connection. If all connections are in use, waits until one is free.</summary>
    /// <exception cref="NpgsqlException">The database cannot be reached.</exception>
    public async ValueTask<NpgsqlConnection> OpenAsync(CancellationToken ct)
    {
        await _free.WaitAsync(ct);
        try
        {
            return await DataSources.OpenAsync(node.Sources.Functions, ct);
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
            return DataSources.Open(node.Sources.Functions);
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

    public void Dispose() => _free.Dispose();
}
