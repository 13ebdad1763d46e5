using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>Operations on entities, for functions and for host code.</summary>
internal static class EntityOperations
{
    /// <summary>Reads the entries of all entities of a type, in the order of their keys.</summary>
    public static IAsyncEnumerable<KvEntry> AllAsync<T>(this IEntityStore store)
        where T : class, IEntity<T> => store.ScanAllAsync(T.Entity.Range).Where(T.Entity.IsEntity);

    /// <summary>Reads all pages of a range.</summary>
    public static async IAsyncEnumerable<KvEntry> ScanAllAsync(this IEntityStore store, KvRange all)
    {
        KvRange? rest = all;
        while (rest is { } range)
        {
            var page = await store.ScanAsync(range);
            foreach (var entry in page.Entries)
            {
                yield return entry;
            }

            rest = page.Next is { } next ? range.ContinueAt(next) : null;
        }
    }

    /// <summary>Reads an index completely, and returns the keys of an entity's entries.</summary>
    public static IAsyncEnumerable<KvKey> EntriesOfAsync(
        this IEntityStore store,
        KvRange index,
        KvKey entity
    ) =>
        store
            .ScanAllAsync(index)
            .Select(entry => entry.Key)
            .Where(entry => DerivedKeys.HasSource(entry.Span, entity.Span));

    /// <summary>Returns the partition that contains a key.</summary>
    public static async ValueTask<IEntityStore> LocateAsync(this IEntitySource source, KvKey key)
    {
        var layout = (await source.GetLayoutsAsync()).Stored;
        return source.Open(layout, layout.PartitionOf(key.Span));
    }

    public static async ValueTask<T?> ReadAsync<T>(this IEntitySource store, EntityKey<T> key)
        where T : class, IEntity<T>
    {
        if (await store.GetAsync(key.Key) is { } entry)
        {
            var isLeftover = await store.CheckAsync<T>(isWrite: false, key.Key);
            return T.Entity.IsForeign(entry) ? null : T.Entity.Read(entry, isLeftover);
        }

        // Code across tenants finds no private entity under the key of its type.
        store.Tenant?.DemandEntities(T.Entity.Pattern, typeof(T).Name);
        return null;
    }

    public static ValueTask<CommitResult> SaveAsync<T>(
        this IEntitySource store,
        T entity,
        TimeSpan? lifetime,
        bool isTry = false
    )
        where T : class, IEntity<T> =>
        new EntityChange<T>(store, KeyOf(entity))
        {
            Lifetime = lifetime,
            IsTry = isTry,
        }.CommitAsync(entity);

    public static ValueTask<CommitResult> AddAsync<T>(
        this IEntitySource store,
        T entity,
        TimeSpan? lifetime,
        bool isTry = false
    )
        where T : class, IEntity<T> =>
        new EntityChange<T>(store, KeyOf(entity))
        {
            Lifetime = lifetime,
            IsTry = isTry,
            IsNew = true,
        }.CommitAsync(entity);

    public static ValueTask<CommitResult> UpdateAsync<T>(
        this IEntitySource store,
        EntityKey<T> key,
        Func<T, T> change,
        TimeSpan? lifetime,
        bool isTry = false
    )
        where T : class, IEntity<T>
    {
        ArgumentNullException.ThrowIfNull(change);
        var update = new EntityChange<T>(store, key.Key) { Lifetime = lifetime, IsTry = isTry };
        return update.UpdateAsync(old =>
        {
            var value = change(old);
            var changed = KeyOf(value);
            return changed == key.Key
                ? value
                : throw new InvalidOperationException(
                    $"The update of {typeof(T).Name} '{key}' changes its key to '{changed}'; delete "
                        + "the entity and add a new one instead."
                );
        });
    }

    public static ValueTask<CommitResult> DeleteAsync<T>(this IEntitySource store, EntityKey<T> key)
        where T : class, IEntity<T> => new EntityChange<T>(store, key.Key).CommitAsync(null);

    private static KvKey KeyOf<T>(T entity)
        where T : class, IEntity<T>
    {
        ArgumentNullException.ThrowIfNull(entity);
        return T.Entity.KeyOf(entity);
    }
}
