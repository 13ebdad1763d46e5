using System.Data;
using Npgsql;
using Waverless.Concurrency;
using Waverless.Kv.Logs;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// The database connection and transaction of an invocation. They are opened when the function
/// requests the transaction, and closed with the service scope of the invocation.
/// </summary>
internal sealed class FunctionDatabase(PostgresCluster cluster)
    : ITransactionScope,
        IAsyncDisposable,
        IDisposable
{
    private FunctionContext? _context;
    private FunctionConnections? _connections;
    private NpgsqlConnection? _connection;
    private FunctionTransaction? _transaction;
    private SemaphoreSlim? _share;

    public ISharedTransaction? Transaction => _transaction;

    private IFunctionThreads? Threads => (_context?.Host as INodeHost)?.Threads;

    /// <summary>
    /// Returns whether a service scope belongs to a function or a workflow step. Null if the host does
    /// not use PostgreSQL.
    /// </summary>
    public static bool? IsInFunction(IServiceProvider scope) =>
        scope.GetService(typeof(ITransactionScope)) is FunctionDatabase database
            ? database._context is not null
            : null;

    /// <summary>
    /// Adds a check to the transaction of a scope. See <see cref="FunctionTransaction.Checks"/>.
    /// </summary>
    public static void CheckBeforeCommit(IServiceProvider scope, Func<string?> check) =>
        ((FunctionDatabase)scope.GetService(typeof(ITransactionScope))!)._transaction!.Checks.Add(
            check
        );

    public void Open(FunctionContext context) => _context = context;

    public async ValueTask ConnectAsync(CancellationToken ct)
    {
        var connections = GetConnections();
        var threads = Threads;
        threads?.BeginConnectionWait();
        try
        {
            if (_share is null && connections.ShareOf(_context!.Call) is { } share)
            {
                await share.WaitAsync(ct);
                _share = share;
            }

            _connection = await connections.OpenAsync(ct);
        }
        finally
        {
            threads?.EndConnectionWait();
        }

        _connections = connections;
    }

    /// <summary>Begins the transaction.</summary>
    /// <exception cref="InvalidOperationException">No function runs in this scope.</exception>
    public NpgsqlTransaction Begin()
    {
        if (_context is not { } context)
        {
            throw new InvalidOperationException(
                "An NpgsqlTransaction was requested outside of a function. It is available only to "
                    + "functions and to the steps of workflows. "
                    + "Other code must open its own connection."
            );
        }

        context.DemandTransaction();
        if (_connection is null)
        {
            var connections = GetConnections();
            var threads = Threads;
            threads?.BeginConnectionWait();
            try
            {
                if (_share is null && connections.ShareOf(context.Call) is { } share)
                {
                    share.Wait(context.CancellationToken);
                    _share = share;
                }

                _connection = connections.Open(context.CancellationToken);
            }
            finally
            {
                threads?.EndConnectionWait();
            }

            _connections = connections;
        }

        // Without a level, Npgsql would request READ COMMITTED instead of the database's default.
        var transaction = _connection.BeginTransaction(
            context.Behaviors.ReadCommittedSql
                ? IsolationLevel.ReadCommitted
                : _connections!.Node.Server.Isolation
        );
        _transaction = new FunctionTransaction(
            _connection,
            transaction,
            _connections!,
            context.Address,
            context.Call.Home
        );
        return transaction;
    }

    public TransactionFailure? FailureOf(Exception exception)
    {
        var failure = _connections is null
            ? DatabaseFailure.Of(exception, _connection)
            : _connections.HandleFailure(exception, _connection);
        return failure is null ? null : _transaction?.Fail(failure) ?? failure;
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            if (Interlocked.Exchange(ref _connection, null) is { } connection)
            {
                _transaction?.Dispose();
                await (_transaction?.WhenIdle ?? Task.CompletedTask).ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing
                );
                await _connections!.CloseAsync(connection);
            }
        }
        finally
        {
            ReleaseShare();
        }
    }

    public void Dispose()
    {
        ReleaseShare();
        if (Interlocked.Exchange(ref _connection, null) is { } connection)
        {
            _transaction?.Dispose();
            _connections!.Close(connection);
        }
    }

    private void ReleaseShare() => Interlocked.Exchange(ref _share, null)?.Release();

    private FunctionConnections GetConnections() =>
        cluster.Functions
        ?? throw new InvalidOperationException("The host has not connected to its database yet.");
}
