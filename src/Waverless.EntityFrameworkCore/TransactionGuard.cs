using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Waverless.EntityFrameworkCore;

/// <summary>
/// Prevents a context in a function from storing changes outside the function's commit. Elsewhere, adds
/// the work of interceptors to the commit of a save.
/// </summary>
internal sealed class TransactionGuard : IDbTransactionInterceptor
{
    public static TransactionGuard Instance { get; } = new();

    public InterceptionResult TransactionCommitting(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    )
    {
        if (ContextTransactions.Of(eventData.Context) is { Database: null } own)
        {
            ContextOutbox.Wait(own.Outbox.OnCommittingAsync(CancellationToken.None));
        }

        return Check(eventData, result);
    }

    public async ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    )
    {
        if (ContextTransactions.Of(eventData.Context) is { Database: null } own)
        {
            await own.Outbox.OnCommittingAsync(cancellationToken).ConfigureAwait(false);
        }

        return Check(eventData, result);
    }

    public InterceptionResult TransactionRollingBack(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    ) => Check(eventData, result);

    public ValueTask<InterceptionResult> TransactionRollingBackAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => new(Check(eventData, result));

    private static InterceptionResult Check(DbContextEventData data, InterceptionResult result) =>
        ContextTransactions.IsJoined(data.Context) ? throw Ended() : result;

    public static InvalidOperationException Ended() =>
        new(
            "Do not commit or roll back the function's transaction. The node commits it when the "
                + "function returns, and rolls it back when the function throws. To undo a part, "
                + "use a savepoint."
        );
}
