using Npgsql;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Database;

namespace Waverless.Storage.Postgres.Registry;

/// <summary>Receives the notifications with which nodes announce changes to the registry.</summary>
internal sealed class ChangeListener(PostgresConnections connections) : IAsyncDisposable
{
    private NpgsqlConnection? _listening;

    /// <summary>
    /// Completes at the next notification. If the node cannot listen, waits until the token is
    /// cancelled; the node then finds changes when it renews its lease.
    /// </summary>
    /// <exception cref="Kv.StorageException">The database cannot be reached.</exception>
    public async Task WaitAsync(CancellationToken ct)
    {
        if (!connections.CanListen)
        {
            await Task.Delay(Timeout.Infinite, ct);
        }

        try
        {
            var connection = _listening;
            if (connection is null)
            {
                _listening = connection = await DataSources.OpenAsync(connections.Sources.Node, ct);
                await using var listen = new NpgsqlCommand($"LISTEN {Schema.Channel}", connection);
                await listen.ExecuteNonQueryAsync(ct);
            }

            await connection.WaitAsync(ct);
        }
        catch (Exception e) when (ConnectionQuota.IsFailure(e))
        {
            await DisposeAsync();
            throw ConnectionQuota.Failure(e);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _listening, null) is { } connection)
        {
            // The connection must be closed: in the pool, it would continue to listen.
            connections.Sources.Node.Clear();
            await connection.DisposeAsync();
        }
    }
}
