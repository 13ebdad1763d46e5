using System.ComponentModel;
using System.Text.Json;
using Waverless.Entities;
using Waverless.Entities.Storing;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Runtime;

/// <summary>
/// Extension methods for entities. A function must declare each entity type with <c>Reads</c> or
/// <c>Writes</c>. An atomic function commits all its changes together when it returns. Its queries
/// already see those changes before the commit.
/// </summary>
public static class FunctionContextEntityExtensions
{
    /// <summary>Reads an entity. Returns null if it does not exist.</summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="key">Key of the entity, for example <c>Booking.KeyOf(id)</c>.</param>
    /// <exception cref="JsonException">The value is not JSON of this type.</exception>
    /// <exception cref="InvocationRefusedException">
    /// The type is not declared, or the store failed.
    /// </exception>
    public static ValueTask<T?> GetAsync<T>(this FunctionContext context, EntityKey<T> key)
        where T : class, IEntity<T> => Open(context).ReadAsync(key);

    /// <summary>Writes an entity and its index entries. Replaces the entity if it exists.</summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="entity">The entity.</param>
    /// <param name="lifetime">
    /// Time after which the entity expires, measured in store time from the commit. At least 1 ms.
    /// Null if it does not expire.
    /// </param>
    /// <exception cref="InvocationRefusedException">
    /// The type is not declared with <c>Writes</c>, the entity is too large, or the store is full.
    /// </exception>
    /// <exception cref="KvWriteException">
    /// Another entity has the same unique values, or the store refused the write.
    /// </exception>
    public static ValueTask<CommitResult> SaveAsync<T>(
        this FunctionContext context,
        T entity,
        TimeSpan? lifetime = null
    )
        where T : class, IEntity<T> => Open(context).SaveAsync(entity, lifetime);

    /// <summary>Like <see cref="SaveAsync"/>, but returns a refusal as the result.</summary>
    /// <inheritdoc cref="SaveAsync" path="/param|/typeparam"/>
    public static ValueTask<CommitResult> TrySaveAsync<T>(
        this FunctionContext context,
        in T entity,
        TimeSpan? lifetime = null
    )
        where T : class, IEntity<T> => Open(context).SaveAsync(entity, lifetime, isTry: true);

    /// <summary>Writes an entity that does not exist yet.</summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="entity">The entity.</param>
    /// <param name="lifetime">
    /// Time after which the entity expires, measured in store time from the commit. At least 1 ms.
    /// Null if it does not expire.
    /// </param>
    /// <exception cref="InvocationRefusedException">
    /// The type is not declared with <c>Writes</c>, the entity is too large, or the store is full.
    /// </exception>
    /// <exception cref="KvWriteException">
    /// The entity or its unique values exist, or the store refused the write.
    /// </exception>
    public static ValueTask<CommitResult> AddAsync<T>(
        this FunctionContext context,
        T entity,
        TimeSpan? lifetime = null
    )
        where T : class, IEntity<T> => Open(context).AddAsync(entity, lifetime);

    /// <summary>Like <see cref="AddAsync"/>, but returns a refusal as the result.</summary>
    /// <inheritdoc cref="AddAsync" path="/param|/typeparam"/>
    public static ValueTask<CommitResult> TryAddAsync<T>(
        this FunctionContext context,
        in T entity,
        TimeSpan? lifetime = null
    )
        where T : class, IEntity<T> => Open(context).AddAsync(entity, lifetime, isTry: true);

    /// <summary>Changes an entity.</summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="key">Key of the entity, for example <c>Booking.KeyOf(id)</c>.</param>
    /// <param name="change">Takes the current entity and returns the updated entity.</param>
    /// <param name="lifetime">
    /// Time after which the entity expires, measured in store time from the commit. At least 1 ms.
    /// Null keeps the expiry that the entity has, and <see cref="Timeout.InfiniteTimeSpan"/> removes it.
    /// </param>
    /// <exception cref="InvalidOperationException">The update changes the key.</exception>
    /// <exception cref="InvocationRefusedException">
    /// The type is not declared with <c>Writes</c>, the entity is too large, or the store is full.
    /// </exception>
    /// <exception cref="KvWriteException">
    /// The entity does not exist, or its new unique values do, or the store refused the write.
    /// </exception>
    public static ValueTask<CommitResult> UpdateAsync<T>(
        this FunctionContext context,
        EntityKey<T> key,
        Func<T, T> change,
        TimeSpan? lifetime = null
    )
        where T : class, IEntity<T> => Open(context).UpdateAsync(key, change, lifetime);

    /// <summary>Like <see cref="UpdateAsync"/>, but returns a refusal as the result.</summary>
    /// <inheritdoc cref="UpdateAsync" path="/param|/typeparam"/>
    public static ValueTask<CommitResult> TryUpdateAsync<T>(
        this FunctionContext context,
        in EntityKey<T> key,
        Func<T, T> change,
        TimeSpan? lifetime = null
    )
        where T : class, IEntity<T> =>
        Open(context).UpdateAsync(key, change, lifetime, isTry: true);

    /// <summary>
    /// Deletes an entity and its index entries. Has no effect if the entity does not exist.
    /// </summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="key">Key of the entity, for example <c>Booking.KeyOf(id)</c>.</param>
    /// <exception cref="InvocationRefusedException">
    /// The type is not declared with <c>Writes</c>, or the store failed.
    /// </exception>
    public static ValueTask<CommitResult> DeleteAsync<T>(
        this FunctionContext context,
        EntityKey<T> key
    )
        where T : class, IEntity<T> => Open(context).DeleteAsync(key);

    /// <summary>
    /// Starts a query of the entities of a type. For a partitioned type, the query returns the entities of
    /// the function's partition key, unless it names another key or runs across partitions.
    /// </summary>
    /// <typeparam name="T">Type of the entities.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    public static EntityQuery<T> Query<T>(this FunctionContext context)
        where T : class, IEntity<T> => new(Open(context));

    /// <summary>
    /// Returns the entity that the function has declared with <c>TakesEntity</c>. Null if the entity does
    /// not exist. Used by generated code.
    /// </summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static T? GetTriggerEntity<T>(this FunctionContext context)
        where T : class, IEntity<T>
    {
        ArgumentNullException.ThrowIfNull(context);
        return (T?)context.TriggerEntity;
    }

    private static FunctionEntityStore Open(FunctionContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return new FunctionEntityStore(context);
    }
}
