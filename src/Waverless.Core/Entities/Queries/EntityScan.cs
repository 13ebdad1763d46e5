using Waverless.Entities.Storing;
using Waverless.Kv;

namespace Waverless.Entities.Queries;

/// <summary>
/// Reads the index entries of a query in pages. If the index is incomplete or has another encoding, reads
/// all entities and computes their index entries instead.
/// </summary>
/// <param name="store">Store of the entities.</param>
/// <param name="plan">Index and range of the query.</param>
/// <param name="count">Maximum number of entries that the query needs.</param>
internal sealed class EntityScan<T>(IEntityStore store, QueryPlan<T> plan, long count)
    where T : class, IEntity<T>
{
    private KvRange? _remaining = plan.Range;
    private bool _isComputed;
    private HashSet<KvKey>? _seen;

    /// <summary>Returns the next entries. Null after the last one.</summary>
    public async ValueTask<IReadOnlyList<KvEntry>?> ReadAsync()
    {
        if (_remaining is not { } range || KeyOrder.Instance.Compare(range.From, range.To) >= 0)
        {
            return null;
        }

        // Check before each page, because a rebuild deletes the entries.
        _isComputed = _isComputed || !await CanScanAsync();
        var limited = range with { Limit = (int)Math.Min(count, int.MaxValue) };
        var page = _isComputed ? await ComputeAsync(limited) : await store.ScanAsync(limited);
        _remaining = page.Next is { } next ? range.ContinueAt(next) : null;

        var entries = plan.Index is null
            ? [.. page.Entries.Where(T.Entity.IsEntity)]
            : page.Entries;
        count -= entries.Count;
        return entries;
    }

    /// <summary>
    /// Returns the next entries, without entities that were returned before and have since moved within
    /// the index. Null after the last one.
    /// </summary>
    public async ValueTask<IReadOnlyList<KvEntry>?> ReadUnseenAsync()
    {
        var entries = await ReadAsync();
        if (entries is null || plan.Index is not { } index || (_seen is null && _remaining is null))
        {
            return entries;
        }

        var seen = _seen ??= [];
        return
        [
            .. entries.Where(entry => seen.Add(new KvKey(index.EntityKeyOf(entry.Key).ToArray()))),
        ];
    }

    public async ValueTask<long> CountAsync()
    {
        if (!await CanScanAsync())
        {
            return await EntriesAsync(plan.Range).LongCountAsync();
        }

        var counted = 0L;
        while (await ReadAsync() is { } entries)
        {
            counted += entries.Count;
        }

        return counted;
    }

    private ValueTask<bool> CanScanAsync() =>
        plan.Index is { } index ? IndexCheck.CanReadAsync(store, index) : new ValueTask<bool>(true);

    private async ValueTask<KvPage> ComputeAsync(KvRange range)
    {
        var page = new ComputedPage(range.Limit, range.Reverse);
        await foreach (var entry in EntriesAsync(range))
        {
            page.Add(entry);
        }

        return page.Finish();
    }

    /// <summary>Computes the index entries in a range, in the order of the entities' keys.</summary>
    private async IAsyncEnumerable<KvEntry> EntriesAsync(KvRange range)
    {
        await foreach (var entry in store.AllAsync<T>())
        {
            var key = plan.Index!.KeyOf(T.Entity.Decode(entry), entry.Key);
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
