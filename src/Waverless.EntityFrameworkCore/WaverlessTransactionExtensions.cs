using Microsoft.EntityFrameworkCore.Storage;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Workflows;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Extension methods that enqueue work in the transaction of any context.</summary>
public static class WaverlessTransactionExtensions
{
    /// <inheritdoc cref="IJobs.InTransaction"/>
    /// <param name="service">The injected service.</param>
    /// <param name="transaction">An open transaction in the database of <c>UsePostgres</c>.</param>
    public static IJobs InTransaction(this IJobs service, IDbContextTransaction transaction)
    {
        ArgumentNullException.ThrowIfNull(service);
        ArgumentNullException.ThrowIfNull(transaction);
        return service.InTransaction(transaction.GetDbTransaction());
    }

    /// <inheritdoc cref="IKvStore.InTransaction"/>
    /// <param name="service">The injected service.</param>
    /// <param name="transaction">An open transaction in the database of <c>UsePostgres</c>.</param>
    public static IKvStore InTransaction(this IKvStore service, IDbContextTransaction transaction)
    {
        ArgumentNullException.ThrowIfNull(service);
        ArgumentNullException.ThrowIfNull(transaction);
        return service.InTransaction(transaction.GetDbTransaction());
    }

    /// <inheritdoc cref="IWorkflows.InTransaction"/>
    /// <param name="service">The injected service.</param>
    /// <param name="transaction">An open transaction in the database of <c>UsePostgres</c>.</param>
    public static IWorkflows InTransaction(
        this IWorkflows service,
        IDbContextTransaction transaction
    )
    {
        ArgumentNullException.ThrowIfNull(service);
        ArgumentNullException.ThrowIfNull(transaction);
        return service.InTransaction(transaction.GetDbTransaction());
    }
}
