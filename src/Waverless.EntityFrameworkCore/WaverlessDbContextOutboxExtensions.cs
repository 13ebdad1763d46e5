using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Waverless.Apps;
using Waverless.EntityFrameworkCore.Registration;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.EntityFrameworkCore.Storage;
using Waverless.Hosting;
using Waverless.Hosting.Cluster;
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
    /// The host needs a data folder and the default durability, <see cref="StorageDurability.Disk"/>.
    /// A host with <c>UsePostgres</c> already has an outbox.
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
        TryAddOutbox<TContext>(builder.Services, hasStorage: false);
        return builder;
    }

    /// <summary>
    /// Stores all data in the database of a context. Hosts that use the same database form a cluster, which
    /// loses no data if a host stops or fails. Rows commit together with jobs, messages and keys.
    /// </summary>
    /// <remarks>
    /// Further settings are in the section <c>Waverless:Database</c> of the host's configuration.
    /// </remarks>
    /// <typeparam name="TContext">
    /// A context of <c>AddWaverlessDbContext</c> whose model calls <c>AddWaverlessStorage</c>.
    /// </typeparam>
    /// <param name="builder">The node's builder.</param>
    /// <exception cref="InvalidOperationException">The host already has another outbox.</exception>
    public static IWaverlessBuilder UseDbContextStorage<TContext>(this IWaverlessBuilder builder)
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (!TryAddOutbox<TContext>(builder.Services, hasStorage: true))
        {
            return builder;
        }

        builder.Services.AddSingleton(
            new PackageSection(
                StorageSettings.Name,
                () => SettingShape.Of<StorageSettings>(RegistrationSettings.Shapes)
            )
        );
        builder.Services.TryAddSingleton<ISharedDatabase>(provider => new ContextCluster(
            StorageSettings.Read(provider.GetService<IConfiguration>()),
            provider
        ));
        return builder.Configure(DatabaseCluster.DropDefaultFolder);
    }

    /// <summary>Returns false if the same call has already been made.</summary>
    private static bool TryAddOutbox<TContext>(IServiceCollection services, bool hasStorage)
        where TContext : DbContext
    {
        var name = typeof(TContext).Name;
        var method = hasStorage ? nameof(UseDbContextStorage) : nameof(UseDbContextOutbox);
        var registered = services.Select(one => one.ImplementationInstance).OfType<OutboxContext>();
        if (registered.FirstOrDefault() is { } first)
        {
            if (first.HasStorage != hasStorage)
            {
                throw new InvalidOperationException(
                    "UseDbContextStorage includes an outbox. Remove the call of UseDbContextOutbox."
                );
            }

            return first.Type == typeof(TContext)
                ? false
                : throw new InvalidOperationException(
                    $"The host has one outbox, in '{first.Type.Name}'. Remove {method}<{name}>. "
                        + "All contexts with the same connection string use that outbox."
                );
        }

        services.AddSingleton(
            new OutboxContext(
                typeof(TContext),
                scope =>
                    scope.GetService<ContextActivator<TContext>>()?.Create(scope)
                    ?? throw new InvalidOperationException(
                        $"{method}<{name}> needs a call of AddWaverlessDbContext<{name}>."
                    )
            )
            {
                HasStorage = hasStorage,
            }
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
        return true;
    }
}
