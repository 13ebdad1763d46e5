using System.ComponentModel;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Waverless.Hosting;
using Waverless.Kv;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods that choose where a node stores its data.</summary>
public static class WaverlessStorageExtensions
{
    /// <summary>Keeps the bytes of large blobs in a bucket, instead of the data folder or database.</summary>
    /// <remarks>
    /// <para>
    /// All nodes need the same bucket. Several stores can share it. Blobs below 256 KiB and those written
    /// earlier stay where they are. A store in memory uses no bucket, and a custom engine does not start
    /// with one.
    /// </para>
    /// <para>
    /// The bucket keeps a deleted blob for <see cref="WaverlessOptions.ObjectRetention"/>, unless its key,
    /// tenant or app is erased. A copied or restored store reads the objects of its original, but deletes
    /// only its own. Without the bucket, or with another one, reads of its blobs throw
    /// <see cref="StorageException"/>, and health is degraded.
    /// </para>
    /// </remarks>
    /// <param name="builder">The node.</param>
    /// <param name="create">Creates the client of the bucket, which the host disposes.</param>
    public static IWaverlessBuilder UseObjectStore(
        this IWaverlessBuilder builder,
        Func<IServiceProvider, IObjectStore> create
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(create);
        builder.Services.RemoveAll<IObjectStore>().AddSingleton(create);
        return builder;
    }

    /// <summary>Stores the data in a custom engine, which cannot be combined with PostgreSQL.</summary>
    /// <remarks>
    /// <para>
    /// Partitions never move. Use the engine on all nodes, and keep the workers and their weights, because
    /// keys appear absent after a change. A repartitioning is rejected if stored keys or work would move, so
    /// change the partitions only while the app is idle.
    /// </para>
    /// <para>
    /// Continuation tokens and the dashboard's list of keys need <c>ITokenSecret</c>. Backups, integrity
    /// checks and statistics need <c>IStoreMaintenance</c>. A backup lacks uploaded apps, and you restore it
    /// with your own tools. Uploaded apps and the history of invocations stay in <c>Waverless:DataFolder</c>.
    /// </para>
    /// <para>
    /// Exports and imports fail, and declared quotas of tenants are refused. The default quotas apply per
    /// partition. Erasures reach only keys, indexes, blobs and the change log. The earlier values of a
    /// deleted app's keys stay until the engine trims that log.
    /// </para>
    /// <para>
    /// Commits have the engine's own limits, and stored responses have at most 512 KiB. The idempotency keys
    /// of waiting work end with <c>IdempotencyRetention</c>. If the clock is set back, timers, retries and
    /// delayed messages run late. Messages to another partition wait in the outbox instead of being rejected
    /// at <c>DelayedMessagesMax</c>.
    /// </para>
    /// <para>
    /// There is no history of keys, no health check of the disk, and no metric of stored timers, delayed
    /// messages, idempotency keys or watches. An unsupported call throws <c>StorageException</c> with the
    /// error <c>Unsupported</c>.
    /// </para>
    /// </remarks>
    /// <param name="builder">The node.</param>
    /// <param name="create">Creates the engine. The node opens and disposes the engine.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static IWaverlessBuilder UseStorage(
        this IWaverlessBuilder builder,
        Func<IServiceProvider, IStorageEngine> create
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(create);
        builder.Services.RemoveAll<IStorageEngine>().AddSingleton(create);
        return builder;
    }

    /// <summary>
    /// Wraps the engine that is registered so far, by default the built-in one. A host that uses
    /// PostgreSQL does not start with a decorator.
    /// </summary>
    /// <param name="builder">The node.</param>
    /// <param name="decorate">Creates the decorator of an engine.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static IWaverlessBuilder DecorateStorage(
        this IWaverlessBuilder builder,
        Func<IStorageEngine, IServiceProvider, DelegatingStorageEngine> decorate
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(decorate);
        var inner = builder.Services.Last(service =>
            service.ServiceType == typeof(IStorageEngine) && !service.IsKeyedService
        );
        return builder.UseStorage(services =>
        {
            var engine =
                inner.ImplementationInstance
                ?? inner.ImplementationFactory?.Invoke(services)
                ?? ActivatorUtilities.CreateInstance(services, inner.ImplementationType!);
            return decorate((IStorageEngine)engine, services);
        });
    }
}
