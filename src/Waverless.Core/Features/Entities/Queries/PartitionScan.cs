using Waverless.Entities.Storing;
using Waverless.Kv;

namespace Waverless.Entities.Queries;

/// <summary>
/// Reads the index entries of a query from one partition. If the index is incomplete or has another
/// encoding, reads the entities and computes their index entries instead.
/// </summary>
/// <param name="store">The partition.</param>
/// <param name="plan">Index and range of the query.</param>
/// <param name="count">Maximum number of entries that the query needs.</param>
/// <param name="bytesMax">Maximum size of a computed page.</param>
internal sealed class PartitionScan<T>(
    IEntityStore store,
    QueryPlan<T> plan,
    long count,
    int bytesMax = ComputedPage.BytesMax
)
    where T : class, IEntity<T>
{
    private bool _isComputed;

    /// <summary>Accepts the unknown members of entities from before their record.</summary>
    public Predicate<string>? IsLeftover { get; init; }

    /// <summary>Reads a page. A computed page can exceed the limit of the range.</summary>
    public async ValueTask<KvPage> ReadAsync(KvRange range)
    {
        // Check before each page, because a rebuild deletes the entries.
        _isComputed = _isComputed || !await CanScanAsync();
        var page = _isComputed ? await ComputeAsync(range) : await store.ScanAsync(range);
        return plan.Index is null
            ? page with
            {
                Entries = [.. page.Entries.Where(T.Entity.IsEntity)],
            }
            : page;
    }

    public async ValueTask<long> CountAsync()
    {
        if (KeyOrder.Instance.Compare(plan.Range.From, plan.Range.To) >= 0)
        {
            return 0;
        }

        if (!await CanScanAsync())
        {
            return await EntriesAsync(plan.Range).LongCountAsync();
        }

        var counted = 0L;
        for (KvRange? rest = plan.Range; rest is { } range; )
        {
            var page = await ReadAsync(range);
            counted += page.Entries.Count;
            rest = page.Next is { } next ? range.ContinueAt(next) : null;
        }

        return counted;
    }

    private ValueTask<bool> CanScanAsync() =>
        plan.Index is { } index ? IndexCheck.CanReadAsync(store, index) : new ValueTask<bool>(true);

    private async ValueTask<KvPage> ComputeAsync(KvRange range)
    {
        var page = new ComputedPage((int)Math.Min(count, int.MaxValue), range.Reverse, bytesMax);
        await foreach (var entry in EntriesAsync(range))
        {
            page.Add(entry);
        }

        return page.Finish();
    }

    /// <summary>Computes the index entries in a range, in the order of the entities' keys.</summary>
    private async IAsyncEnumerable<KvEntry> EntriesAsync(KvRange range)
    {
        var entities = plan.PartitionKey is { } own
            ? T.Entity.Partition!.RangeOf(own)
            : T.Entity.Range;
        await foreach (var entry in store.ScanAllAsync(entities).Where(T.Entity.IsEntity))
        {
            var key = plan.Index!.KeyOf(T.Entity.Read(entry, IsLeftover), entry.Key);
            if (
                KeyOrder.Instance.Compare(key, range.From) >= 0
                && KeyOrder.Instance.Compare(key, range.To) < 0
            )
            {
                yield return entry with
                {
                    Key = key,
                };
            }
        }
    }
}
