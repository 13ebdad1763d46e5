using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Waverless.EntityFrameworkCore;

/// <summary>
/// Turns a context's retries off in a function. A failed statement ends the function's transaction, so
/// the node runs the whole function again instead. Each call decides anew, because a context can create
/// its strategy before it joins the transaction.
/// </summary>
internal sealed class RetrySwitch(
    IExecutionStrategyFactory configured,
    ExecutionStrategyDependencies dependencies
) : IExecutionStrategy, IExecutionStrategyFactory
{
    private readonly IExecutionStrategy _ordinary = configured.Create();

    public bool RetriesOnFailure => Current.RetriesOnFailure;

    private IExecutionStrategy Current =>
        CanRetry && ContextTransactions.IsJoined(dependencies.CurrentContext.Context)
            ? new NonRetryingExecutionStrategy(dependencies)
            : _ordinary;

    // Inside another strategy, RetriesOnFailure is false.
    private bool CanRetry => _ordinary is ExecutionStrategy or { RetriesOnFailure: true };

    public IExecutionStrategy Create() =>
        CanRetry ? new RetrySwitch(configured, dependencies) : configured.Create();

    public TResult Execute<TState, TResult>(
        TState state,
        Func<DbContext, TState, TResult> operation,
        Func<DbContext, TState, ExecutionResult<TResult>>? verifySucceeded
    ) => Current.Execute(state, operation, verifySucceeded);

    public Task<TResult> ExecuteAsync<TState, TResult>(
        TState state,
        Func<DbContext, TState, CancellationToken, Task<TResult>> operation,
        Func<DbContext, TState, CancellationToken, Task<ExecutionResult<TResult>>>? verifySucceeded,
        CancellationToken cancellationToken = default
    ) => Current.ExecuteAsync(state, operation, verifySucceeded, cancellationToken);
}
