using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv.Logs;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

public sealed partial class FunctionContext
{
    /// <summary>
    /// Token that is cancelled when the deadline passes, the caller cancels the invocation or the
    /// node stops. The function can still read and write for at least one second after the
    /// deadline. Do not use the token after the function has returned.
    /// </summary>
    public CancellationToken CancellationToken
    {
        get
        {
            ObservesCancellation = true;
            return _gate.IsClosed ? new CancellationToken(canceled: true) : Deadline.Token;
        }
    }

    /// <summary>
    /// Query string of the HTTP request. Null if the query string is the payload, or if there is
    /// none.
    /// </summary>
    internal string? Query => RequestInput.QueryOf(_call);

    // Token for store calls. It needs no deadline, because the invocation host limits the duration of
    // these calls. A cancelled function can still read and write, for example to undo its changes.
    private CancellationToken WaitToken
    {
        get
        {
            var token = _deadline?.Token ?? _caller;
            return token.IsCancellationRequested ? CancellationToken.None : token;
        }
    }

    private DeadlineSource Deadline
    {
        get
        {
            if (_deadline is { } present)
            {
                return present;
            }

            var fresh = _environment.Deadlines.Rent(_call.Deadline, _caller);
            var first = Interlocked.CompareExchange(ref _deadline, fresh, null);
            if (first is null)
            {
                return fresh;
            }

            _environment.Deadlines.Return(fresh);
            return first;
        }
    }

    private IServiceScope Scope
    {
        get
        {
            if (_isReleased)
            {
                throw CallGate.Ended(Address);
            }

            if (_scope is { } present)
            {
                return present;
            }

            (_host as INodeHost)?.ExpectLogs();
            var fresh = _environment.Scopes.CreateScope();
            _environment.Carried?.Write(fresh.ServiceProvider, _call.Carried);
            if (_environment.HasClients)
            {
                fresh.ServiceProvider.GetRequiredService<FunctionCaller>().Context = this;
            }

            if (_environment.HasTransactions)
            {
                TransactionsOf(fresh).Open(this);
            }

            var first = Interlocked.CompareExchange(ref _scope, fresh, null);
            if (first is null)
            {
                return fresh;
            }

            fresh.Dispose();
            return first;
        }
    }

    /// <summary>
    /// Database transaction of the function. Null if the function has not requested one.
    /// </summary>
    internal ISharedTransaction? Transaction => Transactions?.Transaction;

    private ITransactionScope? Transactions =>
        _environment.HasTransactions && _scope is { } scope ? TransactionsOf(scope) : null;

    /// <summary>
    /// Token that is cancelled at the deadline or when the caller cancels the invocation.
    /// </summary>
    internal CancellationToken InterruptToken => Deadline.Token;

    /// <summary>
    /// Whether the function has requested its cancellation token and can therefore react to its deadline.
    /// </summary>
    internal bool ObservesCancellation { get; private set; }

    /// <summary>Whether the deadline token was created and has been cancelled.</summary>
    internal bool DeadlineFired =>
        _deadline is { } present && present.Token.IsCancellationRequested;

    /// <summary>Calls another function. The token can cancel the call before the deadline.</summary>
    internal async ValueTask<InvocationResult> CallAsync(
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        CancellationToken ct
    )
    {
        DemandCarriedUnchanged();
        using var linked = ct.CanBeCanceled
            ? CancellationTokenSource.CreateLinkedTokenSource(ct, CancellationToken)
            : null;
        await BeginConcurrentAsync();
        try
        {
            ValueTask<InvocationResult> calling;
            try
            {
                // Start the call before leaving _gate. CallAsync numbers each call as it starts, and
                // the numbers must match the order in which the function made the calls.
                calling = _host.CallAsync(
                    function,
                    payload,
                    idempotencyKey,
                    linked?.Token ?? Deadline.Token
                );
            }
            finally
            {
                _gate.Leave();
            }

            return await calling;
        }
        finally
        {
            _gate.End();
        }
    }

    /// <summary>Connects to the database before the function requests its transaction.</summary>
    internal ValueTask ConnectAsync() => TransactionsOf(Scope).ConnectAsync(Deadline.Token);

    /// <summary>Called when the function requests its database transaction.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The function cannot have a database transaction.
    /// </exception>
    internal void DemandTransaction() => (_host as INodeHost)?.DemandTransaction();

    /// <summary>
    /// Returns the database error that caused an exception in the function. Null if the exception has
    /// another cause.
    /// </summary>
    internal TransactionFailure? FailureOf(Exception exception) =>
        Transactions?.FailureOf(exception);

    /// <summary>
    /// Waits for host calls in progress and rejects all further ones.
    /// </summary>
    internal ValueTask CloseAsync(bool isCancelled) => _gate.CloseAsync(isCancelled);

    /// <summary>
    /// Releases the resources of the invocation. Must not be called before the function has ended.
    /// </summary>
    internal ValueTask ReleaseAsync()
    {
        _isReleased = true;
        if (Interlocked.Exchange(ref _deadline, null) is { } rented)
        {
            _environment.Deadlines.Return(rented);
        }

        if (_scope is null)
        {
            return ValueTask.CompletedTask;
        }

        if (_scope is IAsyncDisposable asynchronous)
        {
            return asynchronous.DisposeAsync();
        }

        _scope.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Throws if the function has replaced a carried value, because its receivers would get the old value.
    /// </summary>
    private void DemandCarriedUnchanged()
    {
        if (
            _environment.Carried is { } carried
            && !_isReleased
            && _scope is { } scope
            && carried.FindChanged(scope.ServiceProvider, _call.Carried) is { } name
        )
        {
            throw new InvalidOperationException(
                $"'{Address}' has changed the value '{name}' of CarryScoped(), but its calls, messages and "
                    + "writes carry the value that it received. Pass the new value in the payload."
            );
        }
    }

    private static ITransactionScope TransactionsOf(IServiceScope scope) =>
        scope.ServiceProvider.GetRequiredService<ITransactionScope>();
}
