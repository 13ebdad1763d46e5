using System.Runtime.CompilerServices;
using Waverless.Entities.Maintenance;
using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>
/// Provides host code with access to entities. Caches the index states and recently written entities,
/// so that most commits need no preceding read.
/// </summary>
internal sealed class HostEntityStore(IKvStore store, CancellationToken ct) : IEntityStore
{
    private static readonly ConditionalWeakTable<IKvStore, EntityCache> Caches = [];

    private readonly EntityCache _cache = Caches.GetValue(store, static _ => new EntityCache());

    /// <summary>Opens a store to write or query the entities of a type.</summary>
    public static HostEntityStore For<T>(IKvStore store, CancellationToken ct)
        where T : class, IEntity<T>
    {
        Register<T>(store);
        return new HostEntityStore(store, ct);
    }

    /// <summary>Adds a type to the node's <see cref="EntityCatalog"/>.</summary>
    public static void Register<T>(IKvStore store)
        where T : class, IEntity<T>
    {
        ArgumentNullException.ThrowIfNull(store);
        (store as IIndexingStore)?.Entities?.Add(EntityKind<T>.Instance);
    }

    public void RequestBuild(EntityKind kind) =>
        (store as IIndexingStore)?.Entities?.RequestBuild(kind);

    public ValueTask<KvEntry?> GetAsync(KvKey key) => store.GetAsync(key, ct);

    public ValueTask<KvPage> ScanAsync(KvRange range) => store.ScanAsync(range, ct: ct);

    public ValueTask<CommitResult> CommitAsync(KvBatch batch) => store.CommitAsync(batch, ct);

    public ValueTask<CommitResult> CommitQuietlyAsync(KvBatch batch) =>
        store is IIndexingStore own
            ? own.CommitQuietlyAsync(batch, ct)
            : store.CommitAsync(batch, ct);

    public async ValueTask<IndexState> ExpectStateAsync(KvKey key)
    {
        if (_cache.States.TryGetValue(key, out var known))
        {
            return known;
        }

        var state = await IndexState.ReadAsync(this, key);
        _cache.States[key] = state;
        return state;
    }

    public void InvalidateState(KvKey key) => _cache.States.TryRemove(key, out _);

    public StoredEntity? GetCached(KvKey key) => _cache.Find(key);

    public void SetCached(KvKey key, StoredEntity? entity) => _cache.Set(key, entity);
}

/// <summary>A store of a node, which can build indexes in the background.</summary>
internal interface IIndexingStore
{
    /// <summary>The entity types of the app. Null for a store that contains no entities.</summary>
    AppEntities? Entities { get; }

    /// <summary>Commits a batch without starting functions.</summary>
    ValueTask<CommitResult> CommitQuietlyAsync(KvBatch batch, CancellationToken ct);
}
