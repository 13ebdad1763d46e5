using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>Finds the entries of an entity in indexes that were removed or await a rebuild.</summary>
internal static class StaleEntries
{
    /// <summary>Deletes these entries of a deleted entity.</summary>
    /// <returns>The result of the first commit that failed. Null if there is none.</returns>
    public static async ValueTask<CommitResult?> DeleteAsync<T>(IEntityStore store, KvKey key)
        where T : class, IEntity<T>
    {
        // Deleting the entity has already removed it from the indexes that are known to be correct.
        var state = await IndexState.ReadAsync(store, T.Entity.StateKey);
        var correct = T
            .Entity.Indexes.Where(index =>
                state.Contains(index.Name) && state.EncodingOf(index.Name) is { IsSampled: false }
            )
            .Select(index => KvRange.Prefix(index.Prefix))
            .OrderBy(range => range.From, KeyOrder.Instance);
        var all = T.Entity.IndexRange;
        var from = all.From;
        foreach (var skipped in correct.Append(all with { From = all.To }))
        {
            if (
                await DeleteAsync(store, all with { From = from, To = skipped.From }, key) is
                { } failed
            )
            {
                return failed;
            }

            from = skipped.To;
        }

        return null;
    }

    private static async ValueTask<CommitResult?> DeleteAsync(
        IEntityStore store,
        KvRange gap,
        KvKey key
    )
    {
        KvRange? rest = gap;
        while (rest is { } range)
        {
            var page = await store.ScanAsync(range);
            foreach (var entry in page.Entries)
            {
                if (IndexKeys.IsEntryOf(entry.Key.Span, key.Span))
                {
                    // If the entity has been saved again, the entry can be current.
                    var batch = new KvBatch().RequireAbsent(key).Delete(entry.Key);
                    if (await store.CommitQuietlyAsync(batch) is { IsCommitted: false } failed)
                    {
                        return failed;
                    }
                }
            }

            rest = page.Next is { } next ? range.ContinueAt(next) : null;
        }

        return null;
    }
}
