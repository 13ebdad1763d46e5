using System.Data;
using System.Diagnostics.CodeAnalysis;
using Npgsql;
using Waverless.Events;
using Waverless.Hosting.Threads;
using Waverless.Invocations;
using Waverless.Kv.Logs;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Sql;
using Waverless.Storage.Postgres.Connections;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// The database connection and transaction of an invocation. They are opened when the function
/// requests the transaction, and closed with the service scope of the invocation.
/// </summary>
internal sealed class FunctionDatabase(ApplicationDatabase database, IContextCompletion completion)
    : ITransactionScope,
        IDisposable
{
    /// <summary>Most rounds of saves, whose interceptors can make further changes.</summary>
    private const int SaveRoundsMax = 16;

    private readonly Lock _lock = new();
    private List<IUnsavedChanges>? _unsaved;
    private System.Transactions.Transaction? _ambient;
    private volatile string? _rollback;
    private FunctionContext? _context;
    private FunctionTransaction? _transaction;
    private NpgsqlConnection? _connection;
    private Task<NpgsqlTransaction>? _beginning;
    private Action<NpgsqlTransaction>? _onBegun;
    private bool _isRequested;
    private bool _hasBegunSynchronously;
    private bool _isOpening;
    private bool _isDisposed;
    private bool _isBorrowed;

    // A connection that was opened in advance, and the connection of the transaction.
    private ConnectionSlot? _spare;
    private ConnectionSlot? _used;
    private ConnectionSlot? _lastRequested;

    public ISharedTransaction? Transaction => _transaction;

    public bool IsUnreached => _lastRequested is { IsConnecting: true } or { WasDead: true };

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

    public bool CompletesContexts => completion is SavedContexts;

    /// <summary>Whether keys or messages would be committed despite a rollback or unsaved rows.</summary>
    public bool IsTorn => WriteCount > 0 && (_rollback is not null || FindUnsaved() is not []);

    public bool NeedsSharedSource => Context.Behaviors.RefuseOtherDataSources;

    public bool RefusesStaleEntities => Context.Behaviors.StrictBatches;

    public EventBatch? Batch => Context.Call.Batch;

    public DataSources Sources => Connections.Node.Sources;

    public bool NeedsSave => (_unsaved is not null || _rollback is not null) && completion.IsNeeded;

    /// <summary>Number of uncommitted writes and messages of the function or the calling step.</summary>
    public int WriteCount =>
        (StepScope.Of(Context) is { } step ? step.Store?.Host : Context.Host)
            is InvocationHost { Run.Transaction: { HasWrites: true } open }
            ? open.Writes.Messages.Count + open.Writes.Buffered.OperationCount
            : 0;

    private FunctionContext Context =>
        _context
        ?? throw new InvalidOperationException(
            "An NpgsqlTransaction was requested outside of a function. It is available only to "
                + "functions and to the steps of workflows. Other code must open its own connection."
        );

    private OpenSavepoints Savepoints => field ??= new();

    private FunctionConnections Connections => database.Connections;

    /// <summary>Returns the instance of a service scope. Null if the host does not use PostgreSQL.</summary>
    public static FunctionDatabase? Of(IServiceProvider scope) =>
        scope.GetService(typeof(ITransactionScope)) as FunctionDatabase;

    /// <summary>Adds one of the <see cref="FunctionTransaction.Checks"/>.</summary>
    public void CheckBeforeCommit(Func<string?> check)
    {
        lock (_lock)
        {
            _transaction!.Checks.Add(check);
        }
    }

    public void Open(FunctionContext context, ITransactionScope? earlier)
    {
        _context = context;
        if (earlier is FunctionDatabase lender)
        {
            (_connection, _used) = (lender._connection, lender._used);
            (_transaction, _beginning) = (lender._transaction, lender._beginning);
            _hasBegunSynchronously = lender._hasBegunSynchronously;
            _isBorrowed = _isRequested = true;
        }
    }

    public void SaveBeforeCommit(IUnsavedChanges changes)
    {
        lock (_lock)
        {
            // A run can create a context for each row. Sweep only before the list would grow.
            if (_unsaved?.Count == _unsaved?.Capacity)
            {
                _unsaved?.RemoveAll(static one => one.IsFinished);
            }

            (_unsaved ??= []).Add(changes);
        }
    }

    /// <summary>Records a rollback, with the sentences that explain it to the user.</summary>
    public void OnRollback(string reason) => _rollback ??= reason;

    /// <summary>Records a new savepoint, and returns its name.</summary>
    public string OnSavepoint(string name)
    {
        Savepoints.Add(name, WriteCount);
        return name;
    }

    /// <summary>Records the release of a savepoint, and returns its name.</summary>
    public string OnReleased(string name)
    {
        Savepoints.Remove(name);
        return name;
    }

    /// <summary>Records a rollback to a savepoint, and returns its name.</summary>
    public string OnUndone(string name)
    {
        if (WriteCount > Savepoints.Remove(name))
        {
            OnRollback($"Keys or messages were written after the savepoint '{name}'.");
        }

        completion.OnUndone(_unsaved);

        return OnSavepoint(name);
    }

    public void ObserveAmbient()
    {
        try
        {
            if (System.Transactions.Transaction.Current is { } current && current != _ambient)
            {
                _ambient = current;
                current.TransactionCompleted += (_, ended) =>
                {
                    if (
                        ended.Transaction!.TransactionInformation.Status
                        != System.Transactions.TransactionStatus.Committed
                    )
                    {
                        OnRollback("A TransactionScope was not completed.");
                    }
                };
            }
        }
        catch (InvalidOperationException)
        {
            // The scope has been completed, so it no longer has a current transaction.
        }
    }

    public ValueTask SaveAsync(bool isError, CancellationToken ct) =>
        completion.CompleteAsync(this, Context.Address, isError, ct);

    /// <summary>Saves the contexts, or fails the transaction after a rollback.</summary>
    public async ValueTask SaveContextsAsync(bool isError, CancellationToken ct)
    {
        // Code that rejects its input abandons its changes, and with them the work that depends on them.
        if (isError && FindUnsaved() is not [] && WriteCount > 0)
        {
            OnRollback("It ended with an error status and unsaved changes.");
        }

        for (
            var round = 0;
            !isError && _rollback is null && FindUnsaved() is [_, ..] unsaved;
            round++
        )
        {
            if (round == SaveRoundsMax)
            {
                throw new InvalidOperationException(
                    $"A DbContext still has changes after {SaveRoundsMax} saves. Check its interceptors."
                );
            }

            foreach (var changes in unsaved)
            {
                await changes.SaveAsync(ct);
            }
        }

        if (_rollback is { } reason)
        {
            // Code that only reads often disposes its transaction without a commit.
            await using var hasRows = new NpgsqlCommand(
                "SELECT txid_current_if_assigned() IS NOT NULL",
                (await RequestAsync(ct)).Connection
            );
            if (
                WriteCount > 0
                || FindUnsaved() is not []
                || await hasRows.ExecuteScalarAsync(ct) is true
            )
            {
                _transaction!.Fail(
                    new(InvocationStatus.Failed, $"The whole run was rolled back. {reason}")
                    {
                        IsRequested = true,
                    }
                );
                if (!isError)
                {
                    throw new InvalidOperationException($"The whole run was rolled back. {reason}");
                }
            }
        }
    }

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
        ObserveAmbient();
        return BeginAsync(ct);
    }

    public TransactionFailure? FailureOf(Exception exception)
    {
        var failure = database.Connected?.HandleFailure(exception, _used);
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

    private List<IUnsavedChanges> FindUnsaved() => _unsaved?.FindAll(one => one.HasChanges()) ?? [];

    private ConnectionSlot? TakeUsed()
    {
        KeepConnectionIfUsed();
        lock (_lock)
        {
            _isDisposed = true;
            _transaction?.Dispose();
            return _isBorrowed ? null : Interlocked.Exchange(ref _used, null);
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
        var slot = new ConnectionSlot(ShareKey.Of(_context.Call, host?.Run), host?.Run)
        {
            Step = StepScope.Of(_context)?.Strand,
        };
        var (threads, key) = (host?.Threads, _context.Call.FairnessKey);
        (_lastRequested, _isOpening) = (slot, true);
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
