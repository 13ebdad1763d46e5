using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Waverless.Hosting;
using Waverless.Runtime;
using Waverless.Sql;

namespace Waverless.EntityFrameworkCore.Registration;

/// <summary>Reports the transactions and saves of other contexts, which sends cannot join.</summary>
internal static class PlainContexts
{
    private static readonly ConditionalWeakTable<DbContext, object> Saves = [];

    /// <summary>Called by Waverless.Hosting through reflection.</summary>
    public static void Register(IServiceCollection services)
    {
        if (!services.Any(one => one.ImplementationType == typeof(Configuration<>)))
        {
            // The interceptor must precede those of the application.
            services.Insert(
                0,
                ServiceDescriptor.Singleton(
                    typeof(IDbContextOptionsConfiguration<>),
                    typeof(Configuration<>)
                )
            );
            services.TryAddScoped<HostTransactions>();
        }
    }

    private sealed class Configuration<TContext>(
        HostContainer container,
        IServiceProviderIsService known
    ) : IDbContextOptionsConfiguration<TContext>
        where TContext : DbContext
    {
        private readonly bool _canJoin = known.IsService(typeof(ContextJoiner<TContext>));

        public void Configure(
            IServiceProvider serviceProvider,
            DbContextOptionsBuilder optionsBuilder
        )
        {
            if (!_canJoin)
            {
                var scope = container.IsRoot(serviceProvider)
                    ? null
                    : serviceProvider.GetService<HostTransactions>();
                scope?.Enter();
                optionsBuilder.AddInterceptors(new Reporter(scope));
            }
        }
    }

    // No method is async, which would undo the change of the execution context.
    private sealed class Reporter(HostTransactions? scope)
        : ISaveChangesInterceptor,
            IDbTransactionInterceptor
    {
        public InterceptionResult<int> SavingChanges(
            DbContextEventData eventData,
            InterceptionResult<int> result
        )
        {
            var context = eventData.Context!;
            if (context.Database.IsRelational())
            {
                // EF Core reports no end if an interceptor throws, but the changes then remain unsaved.
                var (source, save) = (HostContexts.SourceOf(context), new object());
                Saves.AddOrUpdate(context, save);
                HostTransactions.OnForeignSave(
                    new(
                        context.GetType().Name,
                        () =>
                            Saves.TryGetValue(context, out var last)
                            && last == save
                            && source.IsAlive()
                            && context.ChangeTracker.HasChanges()
                    )
                );
            }

            return result;
        }

        public ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData,
            InterceptionResult<int> result,
            CancellationToken cancellationToken = default
        ) => new(SavingChanges(eventData, result));

        public int SavedChanges(SaveChangesCompletedEventData eventData, int result)
        {
            Saves.Remove(eventData.Context!);
            return result;
        }

        public ValueTask<int> SavedChangesAsync(
            SaveChangesCompletedEventData eventData,
            int result,
            CancellationToken cancellationToken = default
        ) => new(SavedChanges(eventData, result));

        public DbTransaction TransactionStarted(
            DbConnection connection,
            TransactionEndEventData eventData,
            DbTransaction result
        )
        {
            var state = new NamedTransaction(result);
            HostTransactions.OnForeignTransaction(
                scope,
                connection,
                new(
                    eventData.Context!.GetType().Name,
                    () =>
                        connection.State != System.Data.ConnectionState.Closed
                        && state.Identity is not null
                )
            );
            return result;
        }

        public ValueTask<DbTransaction> TransactionStartedAsync(
            DbConnection connection,
            TransactionEndEventData eventData,
            DbTransaction result,
            CancellationToken cancellationToken = default
        ) => new(TransactionStarted(connection, eventData, result));
    }
}
