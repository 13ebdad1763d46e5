using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Waverless.EntityFrameworkCore.Sharing;

/// <summary>Reports commits and rollbacks to <see cref="ContextUse"/>.</summary>
internal static class TransactionEnds
{
    private static readonly After First = new();
    private static readonly Before Last = new();

    /// <summary>Adds the interceptors where they leave the others free to send work.</summary>
    public static IInterceptor[] Surround(IInterceptor[] others) => [First, .. others, Last];

    private static ContextOutbox? OutboxOf(DbContextEventData data) =>
        ContextTransactions.Of(data.Context) is { Database: null } own ? own.Outbox : null;

    private sealed class Before : IDbTransactionInterceptor
    {
        public InterceptionResult TransactionCommitting(
            DbTransaction transaction,
            TransactionEventData eventData,
            InterceptionResult result
        ) => Wait(eventData, result);

        public ValueTask<InterceptionResult> TransactionCommittingAsync(
            DbTransaction transaction,
            TransactionEventData eventData,
            InterceptionResult result,
            CancellationToken cancellationToken = default
        ) => WaitAsync(eventData, result);

        public InterceptionResult TransactionRollingBack(
            DbTransaction transaction,
            TransactionEventData eventData,
            InterceptionResult result
        ) => Wait(eventData, result);

        public ValueTask<InterceptionResult> TransactionRollingBackAsync(
            DbTransaction transaction,
            TransactionEventData eventData,
            InterceptionResult result,
            CancellationToken cancellationToken = default
        ) => WaitAsync(eventData, result);

        private static InterceptionResult Wait(DbContextEventData data, InterceptionResult result)
        {
            ContextOutbox.Wait(OutboxOf(data)?.OnEndingAsync() ?? Task.CompletedTask);
            return result;
        }

        private static async ValueTask<InterceptionResult> WaitAsync(
            DbContextEventData data,
            InterceptionResult result
        )
        {
            await (OutboxOf(data)?.OnEndingAsync() ?? Task.CompletedTask).ConfigureAwait(false);
            return result;
        }
    }

    // The methods must not be async, which would undo their change of the execution context.
    private sealed class After : IDbTransactionInterceptor
    {
        public void TransactionCommitted(
            DbTransaction transaction,
            TransactionEndEventData eventData
        ) => ContextUse.OnEnded(eventData.TransactionId);

        public Task TransactionCommittedAsync(
            DbTransaction transaction,
            TransactionEndEventData eventData,
            CancellationToken cancellationToken = default
        )
        {
            ContextUse.OnEnded(eventData.TransactionId);
            return Task.CompletedTask;
        }

        public void TransactionRolledBack(
            DbTransaction transaction,
            TransactionEndEventData eventData
        ) => ContextUse.OnEnded(eventData.TransactionId);

        public Task TransactionRolledBackAsync(
            DbTransaction transaction,
            TransactionEndEventData eventData,
            CancellationToken cancellationToken = default
        )
        {
            ContextUse.OnEnded(eventData.TransactionId);
            return Task.CompletedTask;
        }

        public void TransactionFailed(
            DbTransaction transaction,
            TransactionErrorEventData eventData
        ) => OutboxOf(eventData)?.Use.OnFailed();

        public Task TransactionFailedAsync(
            DbTransaction transaction,
            TransactionErrorEventData eventData,
            CancellationToken cancellationToken = default
        )
        {
            TransactionFailed(transaction, eventData);
            return Task.CompletedTask;
        }
    }
}
