using Waverless.Apps;
using Waverless.Entities.Maintenance;
using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>Access to the entities of one partition, from a function or from host code.</summary>
internal interface IEntityStore
{
    /// <summary>The layout that selected the partition, and the number of the partition.</summary>
    (KeyPartitioner Layout, int Number) Place { get; }

    ValueTask<KvEntry?> GetAsync(KvKey key);

    /// <summary>Returns whether a key exists. If it does, the read is not part of a transaction.</summary>
    async ValueTask<bool> ContainsAsync(KvKey key) => await GetAsync(key) is not null;

    /// <summary>Returns whether all reads of a pattern's keys see one state that cannot change.</summary>
    bool IsFrozen(KeyPattern pattern) => false;

    ValueTask<KvPage> ScanAsync(KvRange range);

    ValueTask<CommitResult> CommitAsync(KvBatch batch);

    /// <summary>
    /// Returns the index state of an entity type. The state may come from a cache and be outdated.
    /// Use the state as a commit condition, so that the commit fails if the state is outdated.
    /// </summary>
    ValueTask<IndexState> ExpectStateAsync(KvKey key, IndexState? earlier) =>
        IndexState.ReadAsync(this, key, earlier);

    /// <summary>
    /// Discards the cached index state of an entity type. Called if that state was outdated or a
    /// commit has changed it.
    /// </summary>
    void InvalidateState(KvKey key)
    {
        // Only stores that cache index states override this method.
    }

    /// <summary>Starts to build the missing indexes of a type in the background.</summary>
    void RequestBuild(EntityKind kind)
    {
        // Only stores that run queries override this method.
    }

    /// <summary>Commits changes without triggering functions.</summary>
    ValueTask<CommitResult> CommitQuietlyAsync(KvBatch batch) => CommitAsync(batch);

    /// <summary>
    /// Returns the cached state of an entity, or null if the entity must be read. The state can be
    /// outdated. A commit that is conditional on an outdated state fails.
    /// </summary>
    StoredEntity? GetCached(KvKey key) => null;

    /// <summary>
    /// Caches the state of an entity after a commit. A null state removes the entity from the cache.
    /// </summary>
    void SetCached(KvKey key, StoredEntity? entity)
    {
        // Only stores that cache entities override this method.
    }
}
