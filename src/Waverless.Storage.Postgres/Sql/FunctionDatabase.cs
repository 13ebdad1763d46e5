using System.Data;
using System.Diagnostics.CodeAnalysis;
using Npgsql;
using Waverless.Hosting.Threads;
using Waverless.Invocations;
using Waverless.Kv.Logs;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// The database connection and transaction of an invocation. They are opened when the function
/// requests the transaction, and closed with the service scope of the invocation.
/// </summary>
internal sealed class FunctionDatabase(PostgresCluster? cluster)
    : ITransactionScope,
        IAsyncDisposable,
        IDisposable
{
    private FunctionContext? _context;
    private FunctionTransaction? _transaction;

    // A connection that was opened in advance, and the connection of the transaction.
    private ConnectionSlot? _spare;
    private ConnectionSlot? _used;

    public ISharedTransaction? Transaction => _transaction;

    private FunctionConnections Connections =>
        cluster?.Functions
        ?? throw new InvalidOperationException(
            cluster is null
                ? "The test host keeps its data in memory, so functions have no database transaction. "
                    + "Test SQL in a host that calls UsePostgres with a test database, without "
                    + "WaverlessTestHost and AddWaverlessTesting."
                : "The host has not connected to its database yet."
        );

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

    public async ValueTask ConnectAsync(CancellationToken ct) => _spare ??= await OpenAsync(ct);

    public bool KeepConnectionIfUsed()
    {
        if (Interlocked.Exchange(ref _spare, null) is { } unused)
        {
            Connections.Close(unused);
        }

        return _transaction is not null;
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
        var slot = _used =
            Interlocked.Exchange(ref _spare, null) ?? Wait(OpenAsync(context.CancellationToken));

        // Without a level, Npgsql would request READ COMMITTED instead of the database's default.
        var transaction = slot.Connection!.BeginTransaction(
            context.Behaviors.ReadCommittedSql
                ? IsolationLevel.ReadCommitted
                : Connections.Node.Server.Isolation
        );
        Connections.Marks.Apply(slot);
        _transaction = new FunctionTransaction(
            slot,
            transaction,
            Connections,
            context.Address,
            context.Call.Home
        );
        return transaction;
    }

    public TransactionFailure? FailureOf(Exception exception)
    {
        var failure = cluster?.Functions?.HandleFailure(exception, _used);
        return failure is null ? null : _transaction?.Fail(failure) ?? failure;
    }

    public async ValueTask DisposeAsync()
    {
        if (TakeUsed() is { } slot)
        {
            await (_transaction?.WhenIdle ?? Task.CompletedTask).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing
            );
            await Connections.CloseAsync(slot);
        }
    }

    public void Dispose()
    {
        if (TakeUsed() is { } slot)
        {
            Connections.Close(slot);
        }
    }

    /// <summary>Blocks the thread, and gives the pool another one meanwhile.</summary>
    [SuppressMessage(
        "Usage",
        "VSTHRD002:Avoid problematic synchronous waits",
        Justification = "Services are resolved synchronously."
    )]
    private static ConnectionSlot Wait(Task<ConnectionSlot> opening)
    {
        var isReplaced = !opening.IsCompleted && PoolReserve.TryChange(1);
        try
        {
            return opening.GetAwaiter().GetResult();
        }
        finally
        {
            _ = isReplaced && PoolReserve.TryChange(-1);
        }
    }

    private ConnectionSlot? TakeUsed()
    {
        KeepConnectionIfUsed();
        _transaction?.Dispose();
        return Interlocked.Exchange(ref _used, null);
    }

    private async Task<ConnectionSlot> OpenAsync(CancellationToken ct)
    {
        var host = _context!.Host as InvocationHost;
        var slot = new ConnectionSlot(ShareKey.Of(_context.Call, host?.Run), host?.Run);
        var (threads, key) = (host?.Threads, _context.Call.FairnessKey);
        var opening = Connections.OpenAsync(slot, ct);
        var queue = opening.IsCompleted || key is null ? null : host?.Run.Attempt.Lane?.Queue;
        queue?.CountConnectionWait(key!, 1, threads);
        if (queue is null)
        {
            threads?.BeginConnectionWait();
        }

        try
        {
            await opening.ConfigureAwait(false);
            return slot;
        }
        finally
        {
            queue?.CountConnectionWait(key!, -1, threads);
            if (queue is null)
            {
                threads?.EndConnectionWait();
            }
        }
    }
}
