using Waverless.Entities.Storing;
using Waverless.Kv;

namespace Waverless.Entities.Queries;

/// <summary>
/// Reads the index entries of a query in pages. If the index is still incomplete, reads all entities
/// and computes their index entries instead.
/// </summary>
/// <param name="store">Store of the entities.</param>
/// <param name="plan">Index and range of the query.</param>
/// <param name="count">Maximum number of entries that the query needs.</param>
internal sealed class EntityScan<T>(IEntityStore store, QueryPlan<T> plan, long count)
    where T : class, IEntity<T>
{
    private KvRange? _remaining = plan.Range;
    private bool _isStarted;

    /// <summary>Returns the next entries. Null after the last one.</summary>
    public async ValueTask<IReadOnlyList<KvEntry>?> ReadAsync()
    {
        if (plan.Index is { } index && !_isStarted)
        {
            _isStarted = true;
            var state = await IndexState.ReadAsync(store, T.Entity.StateKey);
            if (!state.Contains(index.Name))
            {
                _remaining = null;
                return await ComputeAsync(index);
            }
        }

        if (_remaining is not { } range || KeyOrder.Instance.Compare(range.From, range.To) >= 0)
        {
            return null;
        }

        var page = await store.ScanAsync(range with { Limit = (int)Math.Min(count, int.MaxValue) });
        _remaining = page.Next is { } next ? range.ContinueAt(next) : null;

        var entries = plan.Index is null
            ? [.. page.Entries.Where(T.Entity.IsEntity)]
            : page.Entries;
        count -= entries.Count;
        return entries;
    }

    private async ValueTask<IReadOnlyList<KvEntry>> ComputeAsync(EntityIndex<T> index)
    {
        var found = new List<(KvKey Key, KvEntry Entry)>();
        await foreach (var entry in store.AllAsync<T>())
        {
            var key = index.KeyOf(T.Entity.Decode(entry), entry.Key);
            if (
                KeyOrder.Instance.Compare(key, plan.Range.From) >= 0
                && KeyOrder.Instance.Compare(key, plan.Range.To) < 0
            )
            {
                found.Add((key, entry));
            }
        }

        found.Sort((left, right) => KeyOrder.Instance.Compare(left.Key, right.Key));
        if (plan.Range.Reverse)
        {
            found.Reverse();
        }

        return [.. found.Select(item => item.Entry)];
    }
}
