using System.Collections.Concurrent;
using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>
/// Caches the entities that a store has recently written. A commit that relies on a cached entity is
/// conditional, and fails if another program has changed the entity in the meantime. Thread-safe.
/// </summary>
internal sealed class EntityCache
{
    /// <summary>
    /// Maximum number of cached entities. The cache is cleared when the limit is exceeded.
    /// </summary>
    public const int EntitiesMax = 4_096;

    private readonly ConcurrentDictionary<KvKey, StoredEntity> _entities = new();
    private int _count;

    /// <summary>Epoch of the layout in which the cached revisions are valid.</summary>
    public uint Epoch { get; init; }

    /// <summary>Cached index states, by partition and key.</summary>
    public ConcurrentDictionary<(int Partition, KvKey Key), IndexState> States { get; } = new();

    /// <summary>Number of entities.</summary>
    public int Count => _entities.Count;

    /// <summary>Returns the last written state of an entity. Null if it is not known.</summary>
    public StoredEntity? Find(KvKey key) => _entities.GetValueOrDefault(key);

    /// <summary>Caches the state of an entity. A null state removes the entity from the cache.</summary>
    public void Set(KvKey key, StoredEntity? entity)
    {
        if (entity is null)
        {
            _entities.TryRemove(key, out _);
            return;
        }

        if (_entities.ContainsKey(key))
        {
            _entities[key] = entity;
            return;
        }

        // _count can exceed the number of cached entities, because removals do not decrement it.
        if (Interlocked.Increment(ref _count) > EntitiesMax)
        {
            _entities.Clear();
            _count = 1;
        }

        _entities[key] = entity;
    }
}
