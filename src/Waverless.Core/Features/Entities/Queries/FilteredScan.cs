using Waverless.Entities.Keys;
using Waverless.Entities.Storing;
using Waverless.Kv;

namespace Waverless.Entities.Queries;

/// <summary>Applies the conditions and the order that an index lacks to the entries of a partition.</summary>
/// <remarks>
/// An index truncates long texts. Entries that are equal up to that point form a group, whose stored order
/// is arbitrary. The scan reads whole groups, and returns their entries under keys with the whole text.
/// </remarks>
/// <param name="store">The partition.</param>
/// <param name="plan">Plan of the query.</param>
/// <param name="count">Maximum number of entries that the query needs.</param>
/// <param name="bytesMax">Maximum size of a page that is sorted in memory.</param>
/// <param name="isLeftover">Accepts the unknown members of entities from before their record.</param>
internal sealed class FilteredScan<T>(
    IEntityStore store,
    QueryPlan<T> plan,
    long count,
    int bytesMax,
    Predicate<string>? isLeftover
)
    where T : class, IEntity<T>
{
    private readonly PartitionScan<T> _scan = new(
        store,
        plan.Unsorted ?? plan,
        plan.Predicates.IsEmpty ? count : long.MaxValue,
        bytesMax
    )
    {
        IsLeftover = isLeftover,
    };
    private int _limit;

    private QueryPlan<T> Stored => plan.Unsorted ?? plan;

    /// <summary>Reads a page, which can be empty or exceed the limit of the range.</summary>
    public async ValueTask<KvPage> ReadAsync(KvRange range)
    {
        if (plan.Unsorted is { } unsorted)
        {
            return await SortAsync(Widen(unsorted.Range), range);
        }

        var page = await _scan.ReadAsync(
            Widen(range) with
            {
                Limit = Math.Max(range.Limit, _limit),
            }
        );
        var open = page.Next is { } next ? GroupOf(next) : null;
        var hasGroups = open is not null || page.Entries.Any(one => GroupOf(one.Key) is not null);
        if (!hasGroups && plan.Predicates.IsEmpty)
        {
            return page;
        }

        // Growing pages keep both the number of scans and the surplus reads small.
        _limit = 4 * page.Entries.Count;
        var entries = page
            .Entries.TakeWhile(one => open is null || GroupOf(one.Key) != open)
            .ToList();
        if (open is { } group && entries.Count == 0)
        {
            var sorted = await SortAsync(KvRange.Prefix(group), range);
            var beyond = range.Reverse ? group : EndOf(group);
            return sorted.Next is null && Contains(range, beyond)
                ? sorted with
                {
                    Next = beyond,
                }
                : sorted;
        }

        entries = [.. entries.Select(one => Select(one, range)).OfType<KvEntry>()];
        if (hasGroups)
        {
            entries.Sort(
                (left, right) =>
                    (range.Reverse ? -1 : 1) * KeyOrder.Instance.Compare(left.Key, right.Key)
            );
        }

        return new(entries, open is { } rest && range.Reverse ? EndOf(rest) : open ?? page.Next);
    }

    public ValueTask<long> CountAsync() =>
        plan.Range == default ? new(0)
        : plan.Predicates.IsEmpty && Widen(Stored.Range) == Stored.Range ? _scan.CountAsync()
        : SelectAsync(Widen(Stored.Range), plan.Range).LongCountAsync();

    // No UTF-8 text contains this byte.
    private static KvKey EndOf(KvKey group) => new((byte[])[.. group.Span, byte.MaxValue]);

    private static bool Contains(KvRange range, KvKey key) =>
        KeyOrder.Instance.Compare(key, range.From) >= 0
        && KeyOrder.Instance.Compare(key, range.To) < 0;

    private async ValueTask<KvPage> SortAsync(KvRange stored, KvRange range)
    {
        var page = new ComputedPage((int)Math.Min(count, int.MaxValue), range.Reverse, bytesMax);
        await foreach (var entry in SelectAsync(stored, range))
        {
            page.Add(entry);
        }

        // An entity that moves in the stored index between two scans is read twice.
        var sorted = page.Finish();
        return sorted with { Entries = [.. sorted.Entries.DistinctBy(entry => entry.Key)] };
    }

    private async IAsyncEnumerable<KvEntry> SelectAsync(KvRange stored, KvRange range)
    {
        var scan = new PartitionScan<T>(store, Stored, long.MaxValue, bytesMax);
        while (Contains(stored, stored.From))
        {
            var page = await scan.ReadAsync(stored);
            foreach (var entry in page.Entries)
            {
                if (Select(entry, range) is { } selected)
                {
                    yield return selected;
                }
            }

            stored = page.Next is { } next ? stored.ContinueAt(next) : default;
        }
    }

    /// <summary>Returns an entry under its key in the query's order. Null if it is not selected.</summary>
    private KvEntry? Select(KvEntry entry, KvRange range)
    {
        var entity = T.Entity.Read(entry, isLeftover);
        var key = entry.Key;
        var own = Stored.Index is { } index ? index.EntityKeyOf(key) : key.Span;
        if (plan.Unsorted is not null)
        {
            key = plan.Index!.KeyOf(entity, new KvKey(key.Utf8[^own.Length..]));
        }
        else if (GroupOf(key) is { } group)
        {
            var values = IndexValue.Skip(plan.Index!.WholeValuesOf(entity), plan.FixedCount);
            byte[] whole = [.. key.Span[..^FreeValuesOf(key).Length], .. values, .. own];

            // A computed value can differ from the indexed one.
            key = whole.AsSpan().StartsWith(group.Span) ? new KvKey(whole) : key;
        }

        return Contains(range, key) && plan.Predicates.All(matches => matches(entity))
            ? entry with
            {
                Key = key,
            }
            : null;
    }

    /// <summary>Extends a range to the groups in which it begins and ends.</summary>
    private KvRange Widen(KvRange range) =>
        range with
        {
            From =
                GroupOf(range.From) is { } first && range.From != EndOf(first) ? first : range.From,

            // A reversed scan continues below a group at the group's prefix and a zero byte.
            To =
                GroupOf(range.To) is { } last
                && range.To.Span[last.Span.Length..] is not ([] or [0])
                    ? EndOf(last)
                    : range.To,
        };

    /// <summary>Returns the prefix of a key's group. Null if the key contains no long text.</summary>
    private KvKey? GroupOf(KvKey key)
    {
        const int Kept = 1 + IndexText.BytesKept;
        if (Stored is not { Index: { } index } || key.Span.Length < index.PrefixLength + Kept)
        {
            return null;
        }

        var rest = FreeValuesOf(key);
        for (var at = Stored.FixedCount; at < index.Properties.Length && rest.Length >= Kept; at++)
        {
            if (!rest[..Kept].Contains(IndexValue.End))
            {
                return new KvKey(key.Utf8[..^(rest.Length - Kept)]);
            }

            rest = IndexValue.Skip(rest, 1);
        }

        return null;
    }

    /// <summary>Returns the part of a key after the fixed values. Empty for the end of the range.</summary>
    private ReadOnlySpan<byte> FreeValuesOf(KvKey key)
    {
        var values = key.Span[Stored.Index!.PrefixLength..];
        return values.Count(IndexValue.End) < Stored.FixedCount
            ? []
            : IndexValue.Skip(values, Stored.FixedCount);
    }
}
