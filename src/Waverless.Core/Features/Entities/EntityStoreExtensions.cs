using System.Text.Json;
using Waverless.Concurrency;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Storing;
using Waverless.Kv;

namespace Waverless.Entities;

/// <summary>
/// Methods that read and write entities. Functions have the same methods in their context.
/// </summary>
public static class EntityStoreExtensions
{
    /// <summary>Reads an entity. Returns null if it does not exist.</summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    /// <param name="store">Store of the app.</param>
    /// <param name="key">Key of the entity, for example <c>Booking.KeyOf(id)</c>.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="JsonException">The value is not JSON of this type.</exception>
    public static ValueTask<T?> GetAsync<T>(
        this IKvStore store,
        EntityKey<T> key,
        CancellationToken ct = default
    )
        where T : class, IEntity<T>
    {
        using var outside = CallerContext.Suspend();
        ArgumentNullException.ThrowIfNull(store);
        return new HostEntityStore(store, ct).ReadAsync(key);
    }

    /// <summary>Writes an entity and its index entries. Replaces the entity if it exists.</summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    /// <param name="store">Store of the app.</param>
    /// <param name="entity">The entity.</param>
    /// <param name="lifetime">
    /// Time after which the entity expires, measured in store time from the commit. At least 1 ms.
    /// Null if it does not expire.
    /// </param>
    /// <param name="ct">Cancels the operation before the commit.</param>
    /// <exception cref="KvWriteException">
    /// Another entity has the same unique values, or the store refused the write.
    /// </exception>
    public static ValueTask<CommitResult> SaveAsync<T>(
        this IKvStore store,
        T entity,
        TimeSpan? lifetime = null,
        CancellationToken ct = default
    )
        where T : class, IEntity<T>
    {
        using var outside = CallerContext.Suspend();
        return HostEntityStore.For<T>(store, ct).SaveAsync(entity, lifetime);
    }

    /// <summary>Like <see cref="SaveAsync"/>, but returns a refusal as the result.</summary>
    /// <inheritdoc cref="SaveAsync" path="/param|/typeparam"/>
    public static ValueTask<CommitResult> TrySaveAsync<T>(
        this IKvStore store,
        in T entity,
        TimeSpan? lifetime = null,
        CancellationToken ct = default
    )
        where T : class, IEntity<T>
    {
        using var outside = CallerContext.Suspend();
        return HostEntityStore.For<T>(store, ct).SaveAsync(entity, lifetime, isTry: true);
    }

    /// <summary>Writes an entity that does not exist yet.</summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    /// <param name="store">Store of the app.</param>
    /// <param name="entity">The entity.</param>
    /// <param name="lifetime">
    /// Time after which the entity expires, measured in store time from the commit. At least 1 ms.
    /// Null if it does not expire.
    /// </param>
    /// <param name="ct">Cancels the operation before the commit.</param>
    /// <exception cref="KvWriteException">
    /// The entity or its unique values exist, or the store refused the write.
    /// </exception>
    public static ValueTask<CommitResult> AddAsync<T>(
        this IKvStore store,
        T entity,
        TimeSpan? lifetime = null,
        CancellationToken ct = default
    )
        where T : class, IEntity<T>
    {
        using var outside = CallerContext.Suspend();
        return HostEntityStore.For<T>(store, ct).AddAsync(entity, lifetime);
    }

    /// <summary>Like <see cref="AddAsync"/>, but returns a refusal as the result.</summary>
    /// <inheritdoc cref="AddAsync" path="/param|/typeparam"/>
    public static ValueTask<CommitResult> TryAddAsync<T>(
        this IKvStore store,
        in T entity,
        TimeSpan? lifetime = null,
        CancellationToken ct = default
    )
        where T : class, IEntity<T>
    {
        using var outside = CallerContext.Suspend();
        return HostEntityStore.For<T>(store, ct).AddAsync(entity, lifetime, isTry: true);
    }

    /// <summary>Reads and updates an entity atomically.</summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    /// <param name="store">Store of the app.</param>
    /// <param name="key">Key of the entity, for example <c>Booking.KeyOf(id)</c>.</param>
    /// <param name="change">
    /// Computes the new entity from the current one. Called again after a concurrent write.
    /// </param>
    /// <param name="lifetime">
    /// Time after which the entity expires, measured in store time from the commit. At least 1 ms.
    /// Null keeps the expiry that the entity has, and <see cref="Timeout.InfiniteTimeSpan"/> removes it.
    /// </param>
    /// <param name="ct">Cancels the operation before the commit.</param>
    /// <exception cref="InvalidOperationException">The updated entity has a different key.</exception>
    /// <exception cref="KvWriteException">
    /// The entity does not exist, or its new unique values do, or the store refused the write.
    /// </exception>
    public static ValueTask<CommitResult> UpdateAsync<T>(
        this IKvStore store,
        EntityKey<T> key,
        Func<T, T> change,
        TimeSpan? lifetime = null,
        CancellationToken ct = default
    )
        where T : class, IEntity<T>
    {
        using var outside = CallerContext.Suspend();
        return HostEntityStore.For<T>(store, ct).UpdateAsync(key, change, lifetime);
    }

    /// <summary>Like <see cref="UpdateAsync"/>, but returns a refusal as the result.</summary>
    /// <inheritdoc cref="UpdateAsync" path="/param|/typeparam"/>
    public static ValueTask<CommitResult> TryUpdateAsync<T>(
        this IKvStore store,
        in EntityKey<T> key,
        Func<T, T> change,
        TimeSpan? lifetime = null,
        CancellationToken ct = default
    )
        where T : class, IEntity<T>
    {
        using var outside = CallerContext.Suspend();
        return HostEntityStore.For<T>(store, ct).UpdateAsync(key, change, lifetime, isTry: true);
    }

    /// <summary>
    /// Deletes an entity and its index entries. Has no effect if the entity does not exist.
    /// </summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    /// <param name="store">Store of the app.</param>
    /// <param name="key">Key of the entity, for example <c>Booking.KeyOf(id)</c>.</param>
    /// <param name="ct">Cancels the operation before the commit.</param>
    public static ValueTask<CommitResult> DeleteAsync<T>(
        this IKvStore store,
        EntityKey<T> key,
        CancellationToken ct = default
    )
        where T : class, IEntity<T>
    {
        using var outside = CallerContext.Suspend();
        return HostEntityStore.For<T>(store, ct).DeleteAsync(key);
    }

    /// <summary>
    /// Starts a query of the entities of a type. For a partitioned type, the query must compare the
    /// partition key with <c>==</c>, or call <see cref="EntityQuery{T}.AcrossPartitions"/>.
    /// </summary>
    /// <typeparam name="T">Type of the entities.</typeparam>
    /// <param name="store">Store of the app.</param>
    /// <param name="ct">Cancels the reads of the query.</param>
    public static EntityQuery<T> Query<T>(this IKvStore store, CancellationToken ct = default)
        where T : class, IEntity<T> => new(HostEntityStore.For<T>(store, ct));

    /// <summary>
    /// Adds existing entities to newly declared indexes, and converts entities stored by earlier
    /// versions of the program (<see cref="EntityMigration{T}"/>). An interrupted build resumes at the
    /// next call. The writes do not trigger functions.
    /// </summary>
    /// <typeparam name="T">Type of the entities.</typeparam>
    /// <param name="store">Store of the app.</param>
    /// <param name="ct">Interrupts the method.</param>
    /// <exception cref="JsonException">The value of an entity is not JSON of this type.</exception>
    /// <exception cref="InvalidOperationException">The migration changes a key.</exception>
    /// <exception cref="KvWriteException">
    /// The store is full, overloaded or failed, the app's quota is exceeded, or a unique index contains
    /// duplicates.
    /// </exception>
    public static ValueTask BuildIndexesAsync<T>(
        this IKvStore store,
        CancellationToken ct = default
    )
        where T : class, IEntity<T>
    {
        using var outside = CallerContext.Suspend();
        return EntityKind<T>.Instance.BuildAsync(store, isMigration: true, stepped: null, ct);
    }
}
