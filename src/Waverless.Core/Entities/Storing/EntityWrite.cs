using Waverless.Kv;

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
                    + "changed. Use key patterns that do not overlap, for example with '_' before each part."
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
        TimeSpan? lifetime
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
            Set(batch, entry, json, lifetime);
        }
    }

    public static void Set(KvBatch batch, KvKey key, ReadOnlySpan<byte> json, TimeSpan? lifetime) =>
        _ = lifetime is { } span ? batch.Set(key, json, span) : batch.Set(key, json);
}

internal static class RevisionConditions
{
    /// <summary>Adds the condition that a key has a revision. Null requires that it is absent.</summary>
    public static void Require(this KvBatch batch, KvKey key, ulong? revision) =>
        _ = revision is { } number ? batch.RequireRevision(key, number) : batch.RequireAbsent(key);
}
