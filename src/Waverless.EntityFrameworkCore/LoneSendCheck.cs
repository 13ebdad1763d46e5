using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Hosting;
using Waverless.Runtime;

namespace Waverless.EntityFrameworkCore;

/// <summary>Warns once if a singleton has sent work during a transaction that it could not find.</summary>
/// <remarks>The send cannot be refused, because it can also belong to unrelated code.</remarks>
internal sealed class LoneSendCheck(IServiceProvider services) : IDbTransactionInterceptor
{
    private int _hasWarned;

    public void TransactionCommitted(
        DbTransaction transaction,
        TransactionEndEventData eventData
    ) => Check(eventData.Context);

    public Task TransactionCommittedAsync(
        DbTransaction transaction,
        TransactionEndEventData eventData,
        CancellationToken cancellationToken = default
    )
    {
        Check(eventData.Context);
        return Task.CompletedTask;
    }

    private void Check(DbContext? context)
    {
        if (
            ContextTransactions.Of(context)
                is { Database: null, Outbox: { HasTransaction: true, BeganAt: > 0 } own }
            && ContextServices.AreBound(services)
            && ContextServices.FindOutbox(services)?.LastLoneSend > own.BeganAt
            && !HostTransactions.ContextsOf(null).Contains(own)
            && Interlocked.Exchange(ref _hasWarned, 1) == 0
        )
        {
            Log.LoneSend(
                services.GetRequiredService<ILogger<LoneSendCheck>>(),
                context!.GetType().Name
            );
        }
    }
}

internal static partial class Log
{
    [LoggerMessage(
        4601,
        LogLevel.Warning,
        "A singleton has enqueued work outside an open transaction of {Context}, which an async method had "
            + "created and begun. Call InTransaction(transaction) or OutsideTransaction() on the service."
    )]
    public static partial void LoneSend(ILogger logger, string context);
}
