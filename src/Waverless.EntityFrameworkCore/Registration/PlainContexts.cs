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

    private static readonly ConditionalWeakTable<DbContext, Use> Uses = [];

    private static readonly Lazy<bool> HasInMemory = new(() =>
        Type.GetType(
            "Microsoft.EntityFrameworkCore.Storage.InMemoryDatabaseRoot, "
                + "Microsoft.EntityFrameworkCore.InMemory"
        )
            is not null
    );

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
            services.AddSingleton(typeof(IDbContextOptionsConfiguration<>), typeof(Unscoped<>));
            services.TryAddScoped<HostTransactions>();
        }
    }

    /// <summary>Lets the sends of the calling method find the context's next transaction.</summary>
    public static void ExpectTransaction(DbContext context)
    {
        if (!Uses.TryGetValue(context, out var use) || use.Lease != context.ContextId)
        {
            use = new(context.ContextId, new(HostContexts.SourceOf(context).IsAlive));
            Uses.AddOrUpdate(context, use);
        }

        HostTransactions.EncloseForeign(use.Context);
    }

    private sealed record Use(DbContextId Lease, HostTransactions.ForeignContext Context);

    /// <summary>Watches the contexts of pools and factories, whose options belong to no scope.</summary>
    private sealed class Unscoped<TContext>(
        HostContainer container,
        IServiceProviderIsService known
    ) : IDbContextOptionsConfiguration<TContext>
        where TContext : DbContext
    {
        public void Configure(
            IServiceProvider serviceProvider,
            DbContextOptionsBuilder optionsBuilder
        )
        {
            // Contexts of the in-memory provider share their data only if they have the same extensions.
            var canExtend = optionsBuilder.IsConfigured
                ? optionsBuilder.Options.Extensions.OfType<RelationalOptionsExtension>().Any()
                : !HasInMemory.Value;
            if (
                canExtend
                && container.IsRoot(serviceProvider)
                && !known.IsService(typeof(ContextJoiner<TContext>))
            )
            {
                ((IDbContextOptionsBuilderInfrastructure)optionsBuilder).AddOrUpdateExtension(
                    new FacadeExtension()
                );
            }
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
                optionsBuilder.AddInterceptors(PlainSaves.Instance, new Reporter(scope));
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
            var transaction = new HostTransactions.Foreign(
                eventData.Context!.GetType().Name,
                () =>
                    connection.State != System.Data.ConnectionState.Closed
                    && state.Identity is not null
            );
            HostTransactions.OnForeignTransaction(scope, connection, transaction);
            if (Uses.TryGetValue(eventData.Context, out var use))
            {
                use.Context.Last = transaction;
            }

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
