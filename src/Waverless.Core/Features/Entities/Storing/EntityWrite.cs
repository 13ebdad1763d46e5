using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Entities.Storing;

/// <summary>Adds the parts of an entity's change to a batch.</summary>
internal static class EntityWrite
{
    /// <summary>
    /// Writes the <see cref="IndexState"/> record. Called if the record is missing or lists indexes
    /// that this program does not maintain, or lacks their encodings.
    /// </summary>
    public static async ValueTask CompleteStateAsync<T>(
        IEntityStore store,
        KvBatch batch,
        IndexState state
    )
        where T : class, IEntity<T>
    {
        var names =
            state.Revision is not null
                ? await IndexCheck.ReviseAsync<T>(store, state, isThorough: false)
            : await store.AllAsync<T>().AnyAsync() ? []
            : IndexCheck.Complete<T>();
        batch.Set(T.Entity.StateKey, IndexState.Encode(names));
    }

    /// <summary>Returns the index entries of an entity to replace, even if its migration throws.</summary>
    /// <param name="store">Store of the entities.</param>
    /// <param name="state">State of the indexes.</param>
    /// <param name="entry">The stored entity.</param>
    /// <param name="isDeletion">Whether the entity is deleted instead of overwritten.</param>
    /// <exception cref="InvalidOperationException">The entity cannot be replaced safely.</exception>
    public static async ValueTask<ReplacedEntries> FindReplacedAsync<T>(
        IEntityStore store,
        IndexState state,
        KvEntry entry,
        bool isDeletion
    )
        where T : class, IEntity<T>
    {
        T? entity = null;
        if (
            EntityType<T>.Version > EntityVersion.First
            && EntityVersion.Of(entry.Value.Span) < EntityType<T>.Version
            && !T.Entity.IsForeign(entry)
        )
        {
            try
            {
                entity = T.Entity.Decode(entry);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                if (!isDeletion)
                {
                    await DemandUniqueIndexesAsync<T>(store, entry.Key, failure);
                }

                return await ScanEntriesAsync<T>(store, entry.Key);
            }
        }

        try
        {
            return new ReplacedEntries(await FindEntriesAsync<T>(store, state, entry, entity));
        }
        catch (MisfitException)
        {
            // A former and a current name have different values, and either can be in an index.
            return await ScanEntriesAsync<T>(store, entry.Key);
        }
    }

    /// <summary>Returns the keys of the index entries that a stored entity has.</summary>
    /// <param name="store">Store of the entities.</param>
    /// <param name="state">State of the indexes.</param>
    /// <param name="entry">The stored entity.</param>
    /// <param name="entity">The decoded entry. Null to decode it.</param>
    /// <exception cref="InvalidOperationException">The key belongs to another type.</exception>
    public static async ValueTask<KvKey[]> FindEntriesAsync<T>(
        IEntityStore store,
        IndexState state,
        KvEntry entry,
        T? entity = null
    )
        where T : class, IEntity<T>
    {
        if (entity is null && T.Entity.IsForeign(entry))
        {
            throw new InvalidOperationException(
                $"The key '{entry.Key}' contains a value of another type than {typeof(T).Name}, and was not "
                    + "changed. Use key patterns that do not overlap, for example with '_' before each part. "
                    + $"If the value is an unreadable {typeof(T).Name}, delete it with 'waverless kv rm'."
            );
        }

        var keys = T.Entity.IndexKeysOf(entity ?? T.Entity.Decode(entry), entry.Key);
        if (
            EntityVersion.Of(entry.Value.Span) == EntityType<T>.Version
            && T.Entity.Indexed.AreFixedBy(entry.Value.Span)
        )
        {
            return keys;
        }

        // The values may have been different when the entries were written.
        var found = new List<KvKey>();
        foreach (var (index, key) in T.Entity.Indexes.Zip(keys))
        {
            found.AddRange(
                !state.Contains(index.Name) || await store.ContainsAsync(key)
                    ? [key]
                    : await store
                        .EntriesOfAsync(KvRange.Prefix(index.Prefix), entry.Key)
                        .ToListAsync()
            );
        }

        return [.. found];
    }

    /// <summary>Claims the values that an entity gains in unique indexes.</summary>
    /// <param name="store">Store of the entities.</param>
    /// <param name="batch">The batch that writes the entity.</param>
    /// <param name="before">Keys of the stored index entries.</param>
    /// <param name="after">Keys of the new index entries, in the order of the indexes.</param>
    /// <param name="claimed">Values of other entities in the batch. Null if there are none.</param>
    /// <returns>The result that reports a duplicate. Null if there is none.</returns>
    public static async ValueTask<CommitResult?> ClaimAsync<T>(
        IEntityStore store,
        KvBatch batch,
        KvKey[] before,
        KvKey[] after,
        HashSet<KvKey>? claimed = null
    )
        where T : class, IEntity<T>
    {
        for (var at = 0; at < after.Length; at++)
        {
            var index = T.Entity.Indexes[at];
            if (!index.IsUnique || Array.IndexOf(before, after[at]) >= 0)
            {
                continue;
            }

            if (!UniqueCheck.IsLocal<T>(store))
            {
                return CommitResult.Rejected(
                    CommitRejection.CrossPartition,
                    $"The unique index {index.Name} of {typeof(T).Name} cannot be checked across partitions. "
                        + "Set PartitionBy in [Entity] to the part of the key that selects the partition, "
                        + "or wait until repartitioning has ended."
                );
            }

            if (!await UniqueCheck.TryClaimAsync(store, batch, index, after[at], claimed))
            {
                return CommitResult.ConditionFailed(UniqueCheck.Condition) with
                {
                    Reason =
                        $"Another {typeof(T).Name} has the same {string.Join(" and ", index.Properties)}.",
                };
            }
        }

        return null;
    }

    /// <summary>Replaces the index entries of an entity.</summary>
    public static void ReplaceEntries(
        KvBatch batch,
        KvKey[] before,
        KvKey[] after,
        ReadOnlySpan<byte> json,
        EntityExpiry expiry
    )
    {
        foreach (var entry in before)
        {
            if (Array.IndexOf(after, entry) < 0)
            {
                batch.Delete(entry);
            }
        }

        foreach (var entry in after)
        {
            expiry.Set(batch, entry, json);
        }
    }

    /// <summary>Throws if the search for duplicates would have to read an unreadable entity.</summary>
    private static async ValueTask DemandUniqueIndexesAsync<T>(
        IEntityStore store,
        KvKey key,
        Exception failure
    )
        where T : class, IEntity<T>
    {
        // A cached state can be outdated, and no commit would detect that here.
        var state = await IndexState.ReadAsync(store, T.Entity.StateKey);
        if (T.Entity.Indexes.Any(index => index.IsUnique && !state.Contains(index.Name)))
        {
            throw new InvalidOperationException(
                $"The {typeof(T).Name} '{key}' was not overwritten, because its migration fails and a "
                    + "unique index is not built yet. Correct the migration, or delete the entity with "
                    + "DeleteAsync and save it again.",
                failure
            );
        }
    }

    /// <summary>Reads the indexes completely to find the entries of an unreadable entity.</summary>
    private static async ValueTask<ReplacedEntries> ScanEntriesAsync<T>(
        IEntityStore store,
        KvKey key
    )
        where T : class, IEntity<T>
    {
        // The build of another program could add an entry behind the scan.
        var build = await store.GetAsync(T.Entity.BuildKey);
        var found = new List<KvKey>();
        foreach (var index in T.Entity.Indexes)
        {
            found.AddRange(
                await store.EntriesOfAsync(KvRange.Prefix(index.Prefix), key).ToListAsync()
            );
        }

        return new ReplacedEntries([.. found], (T.Entity.BuildKey, build?.Number));
    }
}

/// <summary>The index entries of an entity that a write replaces.</summary>
/// <param name="Keys">Keys of the entries.</param>
/// <param name="Guard">A key and the revision that it must keep. Null if none is needed.</param>
internal readonly record struct ReplacedEntries(
    KvKey[] Keys,
    (KvKey Key, ulong? Revision)? Guard = null
);

internal static class RevisionConditions
{
    /// <summary>Adds the condition that a key has a revision. Null requires that it is absent.</summary>
    public static void Require(this KvBatch batch, KvKey key, ulong? revision) =>
        _ = revision is { } number ? batch.RequireRevision(key, number) : batch.RequireAbsent(key);
}
