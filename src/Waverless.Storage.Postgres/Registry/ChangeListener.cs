using System.Diagnostics.CodeAnalysis;
using Npgsql;
using Waverless.Concurrency;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Database;

namespace Waverless.Storage.Postgres.Registry;

/// <summary>Receives the notifications with which nodes announce changes to the registry.</summary>
internal sealed class ChangeListener(PostgresConnections connections) : IAsyncDisposable
{
    [SuppressMessage(
        "Usage",
        "CA2213:Disposable fields should be disposed",
        Justification = "It has no timer, and a later wait still reads its token."
    )]
    private readonly CancellationTokenSource _disposed = new();

    // Npgsql cannot close a connection while it waits.
    private readonly Gate _mutex = new(concurrency: 1, queueMax: int.MaxValue);
    private NpgsqlConnection? _listening;

    /// <summary>
    /// Completes at the next notification. If the node cannot listen, waits until the token is
    /// cancelled; the node then finds changes when it renews its lease.
    /// </summary>
    /// <exception cref="Kv.StorageException">The database cannot be reached.</exception>
    public async Task WaitAsync(CancellationToken ct)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct, _disposed.Token);
        if (!connections.CanListen)
        {
            await Task.Delay(Timeout.Infinite, stop.Token);
        }

        await _mutex.EnterAsync(CancellationToken.None);
        try
        {
            stop.Token.ThrowIfCancellationRequested();
            await ListenAsync(stop.Token);
        }
        catch (Exception e) when (ConnectionQuota.IsFailure(e))
        {
            await CloseAsync();
            throw ConnectionQuota.Failure(e);
        }
        finally
        {
            _mutex.Exit();
        }
    }

    /// <summary>Cancels a running wait, and closes the connection.</summary>
    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync();
        await _mutex.EnterAsync(CancellationToken.None);
        try
        {
            await CloseAsync();
        }
        finally
        {
            _mutex.Exit();
        }
    }

    private async Task ListenAsync(CancellationToken ct)
    {
        if (_listening is null)
        {
            _listening = await DataSources.OpenAsync(connections.Sources.Node, ct);
            await using var listen = new NpgsqlCommand($"LISTEN {Schema.Channel}", _listening);
            await listen.ExecuteNonQueryAsync(ct);
        }

        await _listening.WaitAsync(ct);
    }

    private async ValueTask CloseAsync()
    {
        if (Interlocked.Exchange(ref _listening, null) is { } connection)
        {
            // The connection must be closed: in the pool, it would continue to listen.
            connections.Sources.Node.Clear();
            await connection.DisposeAsync();
        }
    }
}
