using Waverless.Concurrency;
using Waverless.Entities.Storing;
using Waverless.Kv;

namespace Waverless.Entities;

/// <summary>Extension methods of <see cref="IKvStore"/> that erase entities.</summary>
public static class EntityErasureExtensions
{
    /// <summary>
    /// Deletes an entity and its index entries together with their earlier values, which the change
    /// log otherwise keeps. Also deletes its entries in indexes that the type no longer declares.
    /// If the operation fails or is cancelled, repeat it.
    /// </summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    /// <param name="store">Store of the app.</param>
    /// <param name="key">Key of the entity, for example <c>Booking.KeyOf(id)</c>.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>The result of the deletion, or of the first commit that failed.</returns>
    public static async ValueTask<CommitResult> EraseAsync<T>(
        this IKvStore store,
        EntityKey<T> key,
        CancellationToken ct = default
    )
        where T : class, IEntity<T>
    {
        CallerContext.Leave();
        HostEntityStore.Register<T>(store);
        return await store.EraseAsync(key.Key, ct);
    }
}
