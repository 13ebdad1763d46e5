using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.EntityFrameworkCore.Sharing;
using Waverless.Runtime;

namespace Waverless.EntityFrameworkCore;

/// <summary>Surrounds the save interceptors of a context, so that their work joins the save.</summary>
/// <remarks>A further interceptor could not do this, because it misses the exceptions of others.</remarks>
internal sealed class SaveInterceptors(ISaveChangesInterceptor inner, ContextOutbox outbox)
    : ISaveChangesInterceptor
{
    public InterceptionResult<int> SavingChanges(
        DbContextEventData eventData,
        InterceptionResult<int> result
    )
    {
        var outer = HostTransactions.OfSave;
        outbox.BeginInterceptors();
        HostTransactions.OfSave = outbox;
        try
        {
            return inner.SavingChanges(eventData, result);
        }
        finally
        {
            HostTransactions.OfSave = outer;
            outbox.EndInterceptors();
        }
    }

    public async ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    )
    {
        outbox.BeginInterceptors();
        HostTransactions.OfSave = outbox;
        try
        {
            return await inner
                .SavingChangesAsync(eventData, result, cancellationToken)
                .ConfigureAwait(false);
        }
        finally
        {
            outbox.EndInterceptors();
        }
    }

    public int SavedChanges(SaveChangesCompletedEventData eventData, int result)
    {
        ContextOutbox.Wait(outbox.OnSavedAsync());
        var outer = HostTransactions.OfSave;
        outbox.BeginSavedInterceptors();
        HostTransactions.OfSave = outbox;
        try
        {
            return inner.SavedChanges(eventData, result);
        }
        finally
        {
            outbox.EndSavedInterceptors();
            HostTransactions.OfSave = outer;
        }
    }

    public async ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData,
        int result,
        CancellationToken cancellationToken = default
    )
    {
        await outbox.OnSavedAsync().ConfigureAwait(false);
        outbox.BeginSavedInterceptors();
        HostTransactions.OfSave = outbox;
        try
        {
            return await inner
                .SavedChangesAsync(eventData, result, cancellationToken)
                .ConfigureAwait(false);
        }
        finally
        {
            outbox.EndSavedInterceptors();
        }
    }

    public void SaveChangesFailed(DbContextErrorEventData eventData) =>
        inner.SaveChangesFailed(eventData);

    public Task SaveChangesFailedAsync(
        DbContextErrorEventData eventData,
        CancellationToken cancellationToken = default
    ) => inner.SaveChangesFailedAsync(eventData, cancellationToken);

    public void SaveChangesCanceled(DbContextEventData eventData) =>
        inner.SaveChangesCanceled(eventData);

    public Task SaveChangesCanceledAsync(
        DbContextEventData eventData,
        CancellationToken cancellationToken = default
    ) => inner.SaveChangesCanceledAsync(eventData, cancellationToken);

    public InterceptionResult ThrowingConcurrencyException(
        ConcurrencyExceptionEventData eventData,
        InterceptionResult result
    ) => inner.ThrowingConcurrencyException(eventData, result);

    public ValueTask<InterceptionResult> ThrowingConcurrencyExceptionAsync(
        ConcurrencyExceptionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => inner.ThrowingConcurrencyExceptionAsync(eventData, result, cancellationToken);
}

/// <summary>Combines the interceptors of a context, and adds <see cref="SaveInterceptors"/>.</summary>
internal sealed class ContextInterceptors(
    IServiceProvider services,
    IEnumerable<IInterceptor> injected,
    IEnumerable<IInterceptorAggregator> aggregators
) : IInterceptors
{
    private readonly Dictionary<Type, IInterceptorAggregator> _aggregators =
        aggregators.ToDictionary(one => one.InterceptorType);

    private IInterceptor[] All =>
        field ??= [
            .. injected,
            .. services
                .GetRequiredService<IDbContextOptions>()
                .FindExtension<CoreOptionsExtension>()
                ?.Interceptors
                ?? [],
        ];

    public TInterceptor? Aggregate<TInterceptor>()
        where TInterceptor : class, IInterceptor
    {
        var aggregator = _aggregators[typeof(TInterceptor)];
        var combined = aggregator.AggregateInterceptors(
            typeof(TInterceptor) == typeof(IDbTransactionInterceptor)
                ? TransactionEnds.Surround(All)
                : All
        );
        if (
            typeof(TInterceptor) == typeof(ISaveChangesInterceptor)
            && combined is ISaveChangesInterceptor saves and not FirstUseInterceptor
        )
        {
            combined = ContextTransactions.Of(
                services.GetRequiredService<ICurrentDbContext>().Context
            ) switch
            {
                { Database: null } own => new SaveInterceptors(saves, own.Outbox),

                // The last interceptor can make the first change.
                { Database: ContextDatabase } => aggregator.AggregateInterceptors([
                    saves,
                    FirstUseInterceptor.Instance,
                ]),
                _ => combined,
            };
        }

        return (TInterceptor?)combined;
    }
}
