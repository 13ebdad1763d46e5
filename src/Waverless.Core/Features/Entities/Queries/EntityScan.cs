using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Entities.Storing;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Entities.Queries;

/// <summary>Reads the entries of a query in pages, from all partitions that can contain them.</summary>
/// <remarks>If the app is repartitioned, the scan continues in the new layout.</remarks>
/// <param name="source">Source of the entities.</param>
/// <param name="plan">Index and range of the query.</param>
/// <param name="count">Maximum number of entries that the query needs.</param>
internal sealed class EntityScan<T>(IEntitySource source, QueryPlan<T> plan, long count)
    where T : class, IEntity<T>
{
    private KvRange? _remaining = plan.Range;
    private IEntityStore? _onlyStore;
    private HashSet<KvKey>? _seen;
    private uint? _epoch;
    private FilteredScan<T>[] _partitions = [];
    private MergedScan? _merged;
    private Predicate<string>? _isLeftover;

    /// <summary>Returns the entity of an entry that the scan has returned.</summary>
    public T Read(in KvEntry entry) => T.Entity.Read(entry, _isLeftover);

    /// <summary>Returns the next entries. Null after the last one.</summary>
    public ValueTask<IReadOnlyList<KvEntry>?> ReadAsync() =>
        source.ChangingGate.RepeatAsync(this, static scan => scan.ReadPageAsync());

    /// <summary>
    /// Returns the next entries, without entities that were returned before and have since moved within
    /// the index. Null after the last one.
    /// </summary>
    public async ValueTask<IReadOnlyList<KvEntry>?> ReadUnseenAsync()
    {
        var entries = await ReadAsync();
        var isOneSnapshot = _seen is null && _remaining is null && _merged is null;
        var isFrozen = !isOneSnapshot && _onlyStore?.IsFrozen(T.Entity.Pattern) == true;
        if (entries is null || plan.Index is not { } index || isOneSnapshot || isFrozen)
        {
            return entries;
        }

        var seen = _seen ??= [];
        return
        [
            .. entries.Where(entry => seen.Add(new KvKey(index.EntityKeyOf(entry.Key).ToArray()))),
        ];
    }

    public ValueTask<long> CountAsync() =>
        source.ChangingGate.RepeatAsync(this, static scan => scan.CountEntriesAsync());

    private async ValueTask<IReadOnlyList<KvEntry>?> ReadPageAsync()
    {
        if (_remaining is not { } range || KeyOrder.Instance.Compare(range.From, range.To) >= 0)
        {
            return null;
        }

        _isLeftover = await source.CheckAsync<T>(isWrite: false);
        Open(await source.GetLayoutsAsync());
        var limited = range with { Limit = (int)Math.Min(count, int.MaxValue) };

        // A merged scan that fails loses the entries of its page, so the next attempt needs a new one.
        var merged = _partitions is [_] ? null : _merged ?? Merge(limited);
        _merged = null;
        var page = merged is null
            ? await _partitions[0].ReadAsync(limited)
            : await merged.ReadAsync(limited.Limit);
        (_merged, _remaining) = (merged, page.Next is { } next ? range.ContinueAt(next) : null);
        count -= page.Entries.Count;
        return page.Entries;
    }

    private async ValueTask<long> CountEntriesAsync()
    {
        _isLeftover = await source.CheckAsync<T>(isWrite: false);
        Open(await source.GetLayoutsAsync());
        var counted = 0L;
        await Concurrently.ForEachAsync(
            _partitions,
            async partition =>
            {
                var entries = await partition.CountAsync();
                Interlocked.Add(ref counted, entries);
            }
        );
        return counted;
    }

    private MergedScan Merge(KvRange range) =>
        new(
            range,
            Array.ConvertAll<FilteredScan<T>, Func<KvRange, ValueTask<KvPage>>>(
                _partitions,
                partition => partition.ReadAsync
            )
        );

    private void Open(AppLayouts layouts)
    {
        var (type, layout) = (T.Entity, layouts.Stored);
        if (layout.Epoch == _epoch)
        {
            return;
        }

        var isPartitioned = layouts.Declared.HasRuleFor(type.Pattern);
        if (isPartitioned && layouts.Declared.IsKeyed && type.Partition is null && !plan.IsAcross)
        {
            throw new InvalidOperationException(
                $"The keys '{type.Pattern}' have a partition key, but {typeof(T).Name} does not name it. "
                    + "Set PartitionBy in [Entity], or add AcrossPartitions() to the query."
            );
        }

        // The data of other partition keys is outside the transaction, also if it is in the same partition.
        var isDetached =
            (plan.IsAcross && (isPartitioned || type.Partition is not null))
            || (
                layout.IsKeyed && (isPartitioned ? plan.PartitionKey : null) != source.PartitionKey
            );
        int[] numbers =
            !layout.Spreads(type.Pattern) ? [0]
            : plan.PartitionKey is { } key && layout.Rules.Contains(type.Partition!.Rule)
                ? [layout.PartitionOfValue(key)]
            : layout.AllPartitions();
        (_epoch, _merged, _partitions) = (layout.Epoch, null, new FilteredScan<T>[numbers.Length]);
        for (var at = 0; at < numbers.Length; at++)
        {
            var store = source.Open(layout, numbers[at], isDetached);
            _onlyStore = numbers.Length == 1 ? store : null;
            _partitions[at] = new(
                store,
                plan,
                count,
                ComputedPage.BytesMax / numbers.Length,
                _isLeftover
            );
        }
    }
}
