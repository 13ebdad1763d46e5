using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Npgsql;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Log;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// Connections for the SQL of functions. Their number is limited, so that functions that hold a
/// connection for a long time do not delay commits. Thread-safe.
/// </summary>
internal sealed class FunctionConnections(PostgresConnections node, ILogger logger) : IDisposable
{
    /// <summary>Number of connections if <c>Maximum Pool Size</c> is not set.</summary>
    private const int ConnectionsMaxDefault = 32;

    /// <summary>The same behind a pooler, which often has only 15 or 20 connections for all hosts.</summary>
    private const int PooledConnectionsMaxDefault = 8;

    private const long ReportIntervalMs = 60_000;

    private readonly SemaphoreSlim _free = new(SizeOf(node));
    private readonly ConcurrentDictionary<FunctionAddress, CheckPolicy> _policies = new();
    private readonly ConcurrentDictionary<(string App, bool IsNested), SemaphoreSlim> _shares =
        new();
    private long _nextReport;

    /// <summary>The node's own connections to the same database.</summary>
    public PostgresConnections Node => node;

    public StagingStatements Staging => field ??= new(node.Schema);

    /// <summary>Whether several functions have a connection.</summary>
    public bool IsBusy => SizeOf(node) - _free.CurrentCount > 1;

    public CheckPolicy PolicyOf(FunctionAddress function) =>
        _policies.GetOrAdd(function, static _ => new());

    /// <summary>Returns the slots for the connections of a script's app. Null for other apps.</summary>
    /// <remarks>Called functions have their own slots, because their callers can hold all others.</remarks>
    public SemaphoreSlim? ShareOf(Invocation call) =>
        call.App is { Loaded.Traits.IsSandboxed: true }
            ? _shares.GetOrAdd(
                (call.Address.App, call.CallDepth > 0),
                static (_, size) => new(Math.Max(1, size / 4)),
                SizeOf(node)
            )
            : null;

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

    /// <summary>
    /// Replaces unusable connections. Returns the database error that caused an exception, or null.
    /// </summary>
    public TransactionFailure? HandleFailure(Exception exception, NpgsqlConnection? connection)
    {
        PreparedStatements.ClearPoolIfLost(node.Sources.Functions, exception);
        return DatabaseFailure.Of(exception, connection);
    }

    /// <summary>Logs, at most once per minute, that a function had to give way to the node.</summary>
    public void ReportStarvation()
    {
        var (next, now) = (Volatile.Read(ref _nextReport), Environment.TickCount64);
        if (
            now >= next
            && Interlocked.CompareExchange(ref _nextReport, now + ReportIntervalMs, next) == next
        )
        {
            PostgresLogMessages.PoolerExhausted(logger, SizeOf(node));
        }
    }

    public void Dispose() => _free.Dispose();

    private static int SizeOf(PostgresConnections node) =>
        node.Sources.FunctionsMax
        ?? (node.Server.IsPooled ? PooledConnectionsMaxDefault : ConnectionsMaxDefault);
}
