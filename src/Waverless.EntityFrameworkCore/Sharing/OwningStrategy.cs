using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Waverless.EntityFrameworkCore.Sharing;

/// <summary>The strategy that host code creates, whose operations own the transactions in them.</summary>
/// <remarks>The sends of an operation thus also join a transaction that an async helper has begun.</remarks>
internal sealed class OwningStrategy(IExecutionStrategy inner, TransactionOwners owners)
    : IExecutionStrategy,
        IExecutionStrategyFactory
{
    public bool RetriesOnFailure => inner.RetriesOnFailure;

    public IExecutionStrategy Create() => this;

    public TResult Execute<TState, TResult>(
        TState state,
        Func<DbContext, TState, TResult> operation,
        Func<DbContext, TState, ExecutionResult<TResult>>? verifySucceeded
    )
    {
        using var running = owners.BeginOperation();
        return inner.Execute(state, operation, verifySucceeded);
    }

    public async Task<TResult> ExecuteAsync<TState, TResult>(
        TState state,
        Func<DbContext, TState, CancellationToken, Task<TResult>> operation,
        Func<DbContext, TState, CancellationToken, Task<ExecutionResult<TResult>>>? verifySucceeded,
        CancellationToken cancellationToken = default
    )
    {
        using var running = owners.BeginOperation();
        return await inner
            .ExecuteAsync(state, operation, verifySucceeded, cancellationToken)
            .ConfigureAwait(false);
    }
}
