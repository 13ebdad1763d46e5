using Microsoft.EntityFrameworkCore.Storage;
using Waverless.EntityFrameworkCore;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Workflows;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Extension methods that select the transaction of work or of a context.</summary>
public static class WaverlessTransactionExtensions
{
    /// <summary>Returns a factory whose contexts have their own connection, also in a function.</summary>
    /// <remarks>Their changes remain if the function fails, and repeat if the function runs again.</remarks>
    /// <typeparam name="TContext">The context.</typeparam>
    /// <param name="factory">The injected factory.</param>
    public static IDbContextFactory<TContext> OutsideTransaction<TContext>(
        this IDbContextFactory<TContext> factory
    )
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(factory);
        return new SeparateFactory<TContext>(factory);
    }

    /// <inheritdoc cref="IJobs.InTransaction"/>
    /// <param name="service">The injected service.</param>
    /// <param name="transaction">An open transaction in the database of the host's outbox.</param>
    public static IJobs InTransaction(this IJobs service, IDbContextTransaction transaction)
    {
        ArgumentNullException.ThrowIfNull(service);
        ArgumentNullException.ThrowIfNull(transaction);
        return service.InTransaction(transaction.GetDbTransaction());
    }

    /// <inheritdoc cref="IKvStore.InTransaction"/>
    /// <param name="service">The injected service.</param>
    /// <param name="transaction">An open transaction in the database of the host's outbox.</param>
    public static IKvStore InTransaction(this IKvStore service, IDbContextTransaction transaction)
    {
        ArgumentNullException.ThrowIfNull(service);
        ArgumentNullException.ThrowIfNull(transaction);
        return service.InTransaction(transaction.GetDbTransaction());
    }

    /// <inheritdoc cref="IWorkflows.InTransaction"/>
    /// <param name="service">The injected service.</param>
    /// <param name="transaction">An open transaction in the database of the host's outbox.</param>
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
