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
    private readonly Lock _lock = new();
    private FunctionContext? _context;
    private FunctionTransaction? _transaction;
    private NpgsqlConnection? _connection;
    private Task<NpgsqlTransaction>? _beginning;
    private Action<NpgsqlTransaction>? _onBegun;
    private bool _isRequested;
    private bool _hasBegunSynchronously;
    private bool _isOpening;
    private bool _isDisposed;

    // A connection that was opened in advance, and the connection of the transaction.
    private ConnectionSlot? _spare;
    private ConnectionSlot? _used;

    public ISharedTransaction? Transaction => _transaction;

    /// <summary>Whether the service scope belongs to a function or a workflow step.</summary>
    public bool IsInFunction => _context is not null;

    /// <summary>Whether the next user of the connection can wait until its first statement.</summary>
    /// <remarks>
    /// A workflow must know which of its steps hold connections before it starts another. A second user
    /// could run a statement between the opening and the transaction.
    /// </remarks>
    public bool CanBeginLate =>
        Context is { Behaviors.ConnectContextsLate: true, Call.Function.IsWorkflow: false }
        && _connection is null;

    private FunctionContext Context =>
        _context
        ?? throw new InvalidOperationException(
            "An NpgsqlTransaction was requested outside of a function. It is available only to "
                + "functions and to the steps of workflows. Other code must open its own connection."
        );

    private FunctionConnections Connections =>
        cluster?.Functions
        ?? throw new InvalidOperationException(
            cluster is null
                ? "The test host keeps its data in memory, so functions have no database transaction. "
                    + "Test SQL in a host that calls UsePostgres with a test database, without "
                    + "WaverlessTestHost and AddWaverlessTesting."
                : "The host has not connected to its database yet."
        );

    /// <summary>Returns the instance of a service scope. Null if the host does not use PostgreSQL.</summary>
    public static FunctionDatabase? Of(IServiceProvider scope) =>
        scope.GetService(typeof(ITransactionScope)) as FunctionDatabase;

    /// <summary>Adds one of the <see cref="FunctionTransaction.Checks"/>.</summary>
    public void CheckBeforeCommit(Func<string?> check) => _transaction!.Checks.Add(check);

    public void Open(FunctionContext context) => _context = context;

    public async ValueTask ConnectAsync(CancellationToken ct) =>
        _spare ??= await OpenAsync(Connections.Node.Sources.Functions.CreateConnection(), ct);

    public bool KeepConnectionIfUsed()
    {
        if (Interlocked.Exchange(ref _spare, null) is { } unused)
        {
            Connections.Close(unused);
        }

        return _hasBegunSynchronously;
    }

    /// <summary>Returns the connection of the transaction, which can be closed until that begins.</summary>
    /// <exception cref="InvalidOperationException">No function runs in this scope.</exception>
    public NpgsqlConnection GetConnection()
    {
        Context.DemandTransaction();
        lock (_lock)
        {
            if (_connection is null)
            {
                _used = Interlocked.Exchange(ref _spare, null);
                _connection =
                    _used?.Connection ?? Connections.Node.Sources.Functions.CreateConnection();
            }

            return _connection;
        }
    }

    /// <summary>Passes the transaction to a user of the connection, before any statement can run.</summary>
    public void Join(Action<NpgsqlTransaction> onBegun)
    {
        lock (_lock)
        {
            if (_used is null)
            {
                _onBegun += onBegun;
                _connection!.StateChange += RefuseOtherOpening;
                return;
            }
        }

        onBegun(Wait(BeginAsync(default)));
    }

    /// <summary>Returns the transaction, and begins it if necessary.</summary>
    /// <exception cref="InvalidOperationException">No function runs in this scope.</exception>
    public NpgsqlTransaction Begin()
    {
        _hasBegunSynchronously |= !_isRequested;
        return Wait(RequestAsync(default));
    }

    /// <inheritdoc cref="Begin"/>
    public Task<NpgsqlTransaction> RequestAsync(CancellationToken ct)
    {
        _isRequested = true;
        return BeginAsync(ct);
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
    private static NpgsqlTransaction Wait(Task<NpgsqlTransaction> opening)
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
        lock (_lock)
        {
            _isDisposed = true;
            _transaction?.Dispose();
            return Interlocked.Exchange(ref _used, null);
        }
    }

    // Statements on a connection that other code has opened would commit on their own.
    private void RefuseOtherOpening(object sender, StateChangeEventArgs change)
    {
        if (change.CurrentState == ConnectionState.Open && !_isOpening)
        {
            throw new InvalidOperationException(
                "Do not open the function's connection. Get it from Database.GetDbConnection()."
            );
        }
    }

    private Task<NpgsqlTransaction> BeginAsync(CancellationToken ct)
    {
        lock (_lock)
        {
            if (_beginning is null || (_beginning.IsCompleted && _transaction is null))
            {
                _beginning = OpenAndBeginAsync(GetConnection(), ct);
            }

            return _beginning;
        }
    }

    private async Task<NpgsqlTransaction> OpenAndBeginAsync(
        NpgsqlConnection connection,
        CancellationToken ct
    )
    {
        var (context, slot) = (Context, _used);
        if (slot is null)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(
                context.CancellationToken,
                ct
            );
            slot = await OpenAsync(connection, either.Token).ConfigureAwait(false);
        }

        return BeginOn(slot, context);
    }

    private NpgsqlTransaction BeginOn(ConnectionSlot slot, FunctionContext context)
    {
        lock (_lock)
        {
            if (_isDisposed)
            {
                // The function has ended without awaiting its statement.
                Connections.Close(slot);
                throw CallGate.Ended(context.Address);
            }

            _used = slot;

            // Without a level, Npgsql would request READ COMMITTED instead of the database's default.
            var transaction = slot.Connection!.BeginTransaction(
                context.Behaviors.ReadCommittedSql
                    ? IsolationLevel.ReadCommitted
                    : Connections.Node.Server.Isolation
            );
            Connections.Marks.Apply(slot);
            _transaction = new(slot, transaction, Connections, context.Address, context.Call.Home);
            _onBegun?.Invoke(transaction);
            return transaction;
        }
    }

    private async Task<ConnectionSlot> OpenAsync(NpgsqlConnection connection, CancellationToken ct)
    {
        var host = _context!.Host as InvocationHost;
        var slot = new ConnectionSlot(ShareKey.Of(_context.Call, host?.Run), host?.Run);
        var (threads, key) = (host?.Threads, _context.Call.FairnessKey);
        _isOpening = true;
        var opening = Connections.OpenAsync(slot, connection, ct);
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
            _isOpening = false;
            queue?.CountConnectionWait(key!, -1, threads);
            if (queue is null)
            {
                threads?.EndConnectionWait();
            }
        }
    }
}
