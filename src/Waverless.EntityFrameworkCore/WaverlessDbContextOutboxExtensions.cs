using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.EntityFrameworkCore.Registration;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Sql;
using Waverless.Storage;
using Waverless.Storage.Postgres.Connections;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods that commit work together with the rows of any relational database.</summary>
public static class WaverlessDbContextOutboxExtensions
{
    /// <summary>
    /// Commits jobs, messages and the inputs of workflows together with the rows of a context, in host code
    /// and in functions.
    /// </summary>
    /// <remarks>
    /// The host needs the defaults of 1.3 and a data folder. Its durability becomes
    /// <see cref="StorageDurability.Disk"/>. A host with <c>UsePostgres</c> already has an outbox.
    /// </remarks>
    /// <typeparam name="TContext">
    /// A context of <c>AddWaverlessDbContext</c> whose model calls <c>AddWaverlessTables</c>.
    /// </typeparam>
    /// <param name="builder">The node's builder.</param>
    /// <exception cref="InvalidOperationException">Another context already has the outbox.</exception>
    public static IWaverlessBuilder UseDbContextOutbox<TContext>(this IWaverlessBuilder builder)
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(builder);
        var (services, name) = (builder.Services, typeof(TContext).Name);
        if (
            services
                .Select(one => one.ImplementationInstance)
                .OfType<OutboxContext>()
                .FirstOrDefault() is
            { } first
        )
        {
            return first.Type == typeof(TContext)
                ? builder
                : throw new InvalidOperationException(
                    $"The host has one outbox, in '{first.Type.Name}'. Remove UseDbContextOutbox<{name}>. "
                        + "All contexts with the same connection string use that outbox."
                );
        }

        services.AddSingleton(
            new OutboxContext(
                typeof(TContext),
                scope =>
                    scope.GetService<ContextActivator<TContext>>()?.Create(scope)
                    ?? throw new InvalidOperationException(
                        $"UseDbContextOutbox<{name}> needs a call of AddWaverlessDbContext<{name}>."
                    )
            )
        );
        services.AddSingleton<OutboxDatabase>();
        services.AddSingleton<StoreRecords>();
        services.AddSingleton<StoreRegistry>();
        services.AddSingleton<RowCleanup>();
        services.AddSingleton<RowDelivery>();
        services.AddSingleton<RowSends>();
        services.AddSingleton<RowInbox>();
        services.AddSingleton<RowOutbox>();
        services.AddHostedService<OutboxLifetime>().KeepInTests();
        services.TryAddSingleton<IWorkOutbox>(provider => provider.GetRequiredService<RowOutbox>());
        services.AddSingleton<IPlugin>(provider => provider.GetRequiredService<RowInbox>());
        services.AddSingleton<IPlugin>(new UnownedKind(StoreRecords.Prefix));
        services.TryAddSingleton(new AmbientSuppression(DataSources.SuppressAmbientTransaction));
        services.TryAddScoped<ITransactionScope, ContextDatabase>();
        ContextServices.BindOutbox(services);

        // This is only a default, so that the start can refuse an explicit setting.
        services.Insert(
            0,
            ServiceDescriptor.Singleton<IConfigureOptions<WaverlessOptions>>(
                new ConfigureOptions<WaverlessOptions>(options =>
                    options.Durability = StorageDurability.Disk
                )
            )
        );
        return builder;
    }
}
