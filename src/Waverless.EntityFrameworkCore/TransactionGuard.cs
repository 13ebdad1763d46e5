using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace Waverless.EntityFrameworkCore;

/// <summary>
/// Prevents a context in a function from storing changes outside the function's commit.
/// </summary>
internal sealed class TransactionGuard : IDbTransactionInterceptor, IDbConnectionInterceptor
{
    public static TransactionGuard Instance { get; } = new();

    public InterceptionResult TransactionCommitting(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    ) => Check(eventData, result, Ended);

    public ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => new(Check(eventData, result, Ended));

    public InterceptionResult TransactionRollingBack(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    ) => Check(eventData, result, Ended);

    public ValueTask<InterceptionResult> TransactionRollingBackAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => new(Check(eventData, result, Ended));

    public InterceptionResult ConnectionOpening(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result
    ) => Check(eventData, result, Reopened);

    public ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => new(Check(eventData, result, Reopened));

    private static InterceptionResult Check(
        DbContextEventData data,
        InterceptionResult result,
        Func<Exception> refusal
    ) => ContextTransactions.IsJoined(data.Context) ? throw refusal() : result;

    private static InvalidOperationException Ended() =>
        new(
            "Do not commit or roll back the function's transaction. The node commits it when the "
                + "function returns, and rolls it back when the function throws. To undo a part, "
                + "call BeginTransaction first."
        );

    /// <summary>A new connection would commit each statement on its own.</summary>
    private static NpgsqlException Reopened() =>
        new(
            "The function's connection was lost, or the function has ended. Its transaction cannot "
                + "continue."
        );
}
