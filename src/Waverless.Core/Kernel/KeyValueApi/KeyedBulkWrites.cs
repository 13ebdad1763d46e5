using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>Changes many keys of a partitioned app. No commit spans partition keys.</summary>
/// <param name="store">Store of the app.</param>
/// <param name="chunks">Commits the changes.</param>
/// <param name="ct">Interrupts the changes.</param>
internal sealed class KeyedBulkWrites(
    IPartitionedStore store,
    BatchChunks chunks,
    CancellationToken ct
)
{
    public async ValueTask CommitAsync<T>(IEnumerable<T> items, Action<KvBatch, T> write)
    {
        var change = new KvBatch();
        (KvKey, int)? current = null;
        foreach (var item in items)
        {
            change.Clear();
            write(change, item);
            var owner = OwnerOf(change.Commit);
            if (owner != current)
            {
                await chunks.CompleteAsync();
                current = owner;
            }

            await chunks.AddAsync(change, static (batch, one) => batch.AppendAll(one));
        }

        await chunks.CompleteAsync();
    }

    /// <summary>Deletes the keys of a range. Returns their number.</summary>
    /// <param name="range">The range. Its limit is the maximum number of keys to delete.</param>
    /// <param name="partition">Number of the partition. Null for all.</param>
    public async ValueTask<long> DeleteAsync(KvRange range, int? partition)
    {
        var layout = store.Layouts.Stored;
        if (partition is null && range.Limit < int.MaxValue)
        {
            // Only a merged scan finds the first keys of the range.
            return await DeleteAsync(
                range,
                page => store.ScanAsync(page, ct: ct),
                store.Open(layout, 0, ct)
            );
        }

        var deleted = 0L;
        foreach (
            var number in partition is { } named
                ? [named]
                : layout.PartitionsOf(range.From.Span, range.To.Span)
        )
        {
            var one = store.Open(layout, number, ct);
            deleted += await DeleteAsync(range, one.ScanAsync, one);
        }

        return deleted;
    }

    /// <summary>Returns the partition key and the partition that all keys of one commit share.</summary>
    public static (KvKey, int) OwnerOf(AppLayouts layouts, ReadOnlySpan<byte> key) =>
        (
            layouts.IsKeyed ? new KvKey(layouts.Declared.ValueIn(key).ToArray()) : default,
            layouts.Stored.PartitionOf(key)
        );

    private async ValueTask<long> DeleteAsync(
        KvRange range,
        Func<KvRange, ValueTask<KvPage>> scan,
        IStorePartition partition
    )
    {
        var deleted = 0;
        for (KvRange? rest = range; rest is { } next && deleted < range.Limit; )
        {
            var page = await scan(next with { Limit = range.Limit - deleted });
            var keys = page
                .Entries.Select(entry => entry.Key)
                .ToLookup(key => DerivedKeys.IsPerPartition(key.Span));
            var records = keys[true].Aggregate(new KvBatch(), (batch, key) => batch.Delete(key));
            if (
                records.Count > 0
                && await partition.CommitQuietlyAsync(records) is { IsCommitted: false } failed
            )
            {
                throw new KvWriteException(failed);
            }

            await CommitAsync(
                keys[false]
                    .GroupBy(key => OwnerOf(store.Layouts, key.Span))
                    .SelectMany(group => group),
                static (batch, key) => batch.Delete(key)
            );
            deleted += page.Entries.Count;
            rest = page.Next is { } following ? next.ContinueAt(following) : null;
        }

        return deleted;
    }

    private (KvKey, int)? OwnerOf(Commit change)
    {
        var reader = change.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.HasDataKey)
            {
                return OwnerOf(store.Layouts, operation.Key);
            }
        }

        return null;
    }
}
