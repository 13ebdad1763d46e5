using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Sql;

namespace Waverless.Workflows;

/// <summary>
/// The dependency injection scope for one attempt of a workflow step, or for the workflow's own code
/// while it is in memory. The scope is created on first use. Thread-safe.
/// </summary>
/// <param name="context">The invocation.</param>
/// <param name="isOfStep">
/// Whether the scope belongs to a step. Only steps can have a database transaction.
/// </param>
/// <param name="ct">Cancels the attempt.</param>
internal sealed class StepScope(
    FunctionContext context,
    bool isOfStep,
    CancellationToken ct = default
) : NestedTransaction
{
    private readonly Lock _lock = new();
    private AsyncServiceScope? _scope;
    private ITransactionScope? _database;
    private FunctionContext? _own;
    private NestedStrand? _strand;
    private Task? _abandoned;
    private IRunBuffer? _buffer;
    private bool _isClosed;
    private bool _isReleased;

    /// <summary>Null unless the step has named limits.</summary>
    public LimitPermit? Permit { get; init; }

    /// <summary>Number of the step. 0 for the workflow's own code.</summary>
    public long Number { get; init; }

    /// <inheritdoc cref="OpenStep.Key"/>
    public StepKey Key { get; init; }

    /// <summary>Whether the attempt has read its idempotency key.</summary>
    public bool HasReadKey { get; set; }

    /// <summary>Length of the history at the start of the attempt. These items no longer change.</summary>
    public int HistoryCount { get; init; }

    /// <summary>Whether no other step, wait, limit or middleware depends on the end of this step.</summary>
    public bool IsAlone { get; init; }

    /// <summary>The earlier run that replaces the step's code. Null for none.</summary>
    public UnsentStep? Unsent { get; init; }

    /// <summary>Identifies the attempt as a holder of locks, keys and rows.</summary>
    public NestedStrand Strand =>
        LazyInitializer.EnsureInitialized(
            ref _strand,
            () =>
                new(
                    context.Call,
                    ((InvocationHost)context.Host).Run.Contention.NewWaiterId(),
                    Permit
                )
        );

    /// <summary>Whether a failure of the step's code counts as a conflict.</summary>
    /// <remarks>A step that has used only SQL gets its <see cref="Store"/> here, for the conflict.</remarks>
    public bool MustRunAgain =>
        Store is { IsConflicted: true }
        || (_strand is { HasGivenWay: true } && (Store is not null || Context is not null));

    /// <summary>The step's transaction in the store. Null if no service has joined the step.</summary>
    public IStepTransaction? Store { get; private set; }

    /// <summary>The database transaction, if the step has ended and its SQL must be committed.</summary>
    public ISharedTransaction? ChangedRows { get; set; }

    /// <summary>Whether the step has queried rows without a database transaction.</summary>
    public bool HasQueried { get; set; }

    public bool HasWrites =>
        ChangedRows is not null || Store is { HasWrites: true } or { IsConflicted: true };

    public override FunctionContext? Context
    {
        get
        {
            lock (_lock)
            {
                if (_isClosed || context.Gate.IsClosed)
                {
                    return null;
                }

                if (_own is null)
                {
                    Store = ((INodeHost)context.Host).Workflows.BeginStep(Strand, ct);
                    _own = new(context.Resources.Environment, context.Call, Store.Host, ct);
                    _ = Services;
                    _own.Resources.Borrow(_scope!.Value);
                }

                return _own;
            }
        }
    }

    /// <summary>Database transaction of the step. Null if the step has not requested one.</summary>
    public ISharedTransaction? Transaction => _database?.Transaction;

    /// <inheritdoc cref="ITransactionScope.IsUnreached"/>
    public bool IsDatabaseUnreached => _database is { IsUnreached: true };

    /// <exception cref="InvalidOperationException">The step or the invocation has ended.</exception>
    public IServiceProvider Services
    {
        get
        {
            lock (_lock)
            {
                if (_isReleased)
                {
                    throw new InvalidOperationException(
                        $"Services of '{context.Address}' were requested after the step had ended."
                    );
                }

                if (_scope is null)
                {
                    _scope = context.CreateScope();
                    _database = isOfStep
                        ? _scope.Value.ServiceProvider.GetService<ITransactionScope>()
                        : null;
                    _database?.Open(context);
                }

                return _scope.Value.ServiceProvider;
            }
        }
    }

    /// <summary>
    /// Returns the scope of the step that the calling code belongs to. Null if there is none.
    /// </summary>
    public static StepScope? Of(FunctionContext invocation) => (StepScope?)In(invocation);

    /// <summary>
    /// Sets this object as the current step scope for the calling asynchronous method and the code
    /// that it calls.
    /// </summary>
    public void Enter()
    {
        MakeCurrent();

        // Sets a tenant in an AsyncLocal, also for a step that requests no service.
        _ = context.Call.Context.Baggage.Scoped is null ? null : Services;
    }

    /// <summary>
    /// Opens the database connection asynchronously, so that the step does not block its thread to
    /// open it later.
    /// </summary>
    public ValueTask ConnectAsync(CancellationToken ct) =>
        Services.GetRequiredService<ITransactionScope>().ConnectAsync(ct);

    /// <summary>After the step's code, checks its blobs and contexts, and writes its statements.</summary>
    public Task<byte[]> SaveAfterAsync(Task<byte[]> code)
    {
        // Most steps that end at once have used no service.
        var isUnused = code.IsCompleted && _scope is null;
        return isUnused ? code : SaveAsync();

        async Task<byte[]> SaveAsync()
        {
            var result = await code;
            if (
                !_isClosed
                && Store?.Host is InvocationHost host
                && host.Run.Find<InvocationBlobs>()?.FindUnset() is { } unset
            )
            {
                throw new StepFailedException(unset);
            }

            if (!_isClosed && _database is { NeedsSave: true })
            {
                var token = context.Resources.IsLate ? context.Resources.CallerToken : ct;
                await _database.SaveAsync(isError: false, token);
            }

            return result;
        }
    }

    /// <inheritdoc cref="ScopeReuse.StepsChanged"/>
    public void OnSteps(StepMoment moment) =>
        (_isReleased ? null : _scope)?.ServiceProvider.GetService<ScopeReuse>()?.OnSteps(moment);

    /// <summary>Prepares the services for another turn. Returns false if they cannot stay.</summary>
    public bool TryReset()
    {
        try
        {
            return _scope?.ServiceProvider.GetService<ScopeReuse>()?.TryReset() != false;
        }
        catch (Exception)
        {
            // The host or a service is disposed.
            return false;
        }
    }

    /// <summary>Returns the attempt's buffer, and creates it on first use. Null after the step.</summary>
    public IRunBuffer? OpenBuffer(Func<IRunBuffer> create)
    {
        lock (_lock)
        {
            return _isClosed ? null : _buffer ??= create();
        }
    }

    /// <inheritdoc cref="IRunBuffer.CloseAsync"/>
    public ValueTask<InvocationRefusedException?> FlushAsync() => _buffer?.CloseAsync() ?? default;

    /// <inheritdoc cref="IRunBuffer.DiscardAsync"/>
    public ValueTask DiscardAsync() => _buffer?.DiscardAsync() ?? default;

    /// <summary>Closes a step that has used SQL, and throws if a key that it read has changed.</summary>
    public async ValueTask RequireCurrentReadsAsync()
    {
        if (Store is null || !(Transaction?.MayDependOnReads ?? HasQueried))
        {
            return;
        }

        await CloseAsync();
        if (await Store.FindConflictAsync())
        {
            throw new InvocationRefusedException(
                InvocationStatus.Conflict,
                $"Another commit changed data that a step of '{context.Address}' had read."
            );
        }
    }

    /// <summary>Called if the attempt ends before its code.</summary>
    public void Abandon(Task running) => _abandoned = _database?.AbandonAsync(running);

    /// <summary>Waits for the running operations of services, and refuses further ones.</summary>
    public ValueTask CloseAsync()
    {
        lock (_lock)
        {
            _isClosed = true;
            return _own?.Gate.CloseAsync(isCancelled: false) ?? default;
        }
    }

    /// <summary>
    /// Disposes the service scope. A transaction that was not committed is rolled back.
    /// </summary>
    public async ValueTask ReleaseAsync()
    {
        await CloseAsync();
        await FlushAsync();
        lock (_lock)
        {
            if (_isReleased)
            {
                return;
            }

            _isReleased = true;
        }

        Store?.Dispose();
        await (_own?.Resources.ReleaseAsync() ?? default);
        if ((_abandoned ?? Transaction?.WhenIdle) is { IsCompleted: false } idle)
        {
            // Dispose the scope later. Closing the connection now could cancel a commit that is
            // waiting for a standby database server.
            _ = DisposeAfterAsync(idle);
        }
        else if (_scope is { } scope)
        {
            await context.DisposeScopeAsync(scope);
        }
    }

    protected override bool BelongsTo(FunctionContext invocation) => invocation == context;

    private async Task DisposeAfterAsync(Task idle)
    {
        await idle.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
        await context.DisposeScopeAsync(_scope!.Value);
    }
}
