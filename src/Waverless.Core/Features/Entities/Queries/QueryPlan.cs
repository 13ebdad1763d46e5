using System.Buffers.Text;
using System.Collections.Immutable;
using Waverless.Entities.Keys;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Entities.Queries;

/// <summary>The index that serves a query, and the range of its entries.</summary>
/// <param name="Index">The index. Null if the query returns all entities in any order.</param>
/// <param name="Range">Range of the index entries.</param>
/// <param name="PartitionKey">Partition key of all selected entities. Null if the query has none.</param>
internal sealed record QueryPlan<T>(
    EntityIndex<T>? Index,
    KvRange Range,
    string? PartitionKey = null
)
    where T : class, IEntity<T>
{
    /// <summary>Whether the query ignores the partition key of the function.</summary>
    public bool IsAcross { get; init; }

    /// <summary>Number of leading values of the index that all entries in the range share.</summary>
    public int FixedCount { get; init; }

    /// <summary>The conditions that the range does not guarantee.</summary>
    public ImmutableArray<Func<T, bool>> Predicates { get; init; } = [];

    /// <summary>
    /// The stored entries, if <see cref="Index"/> only describes a sort in memory. Otherwise null.
    /// </summary>
    public QueryPlan<T>? Unsorted { get; init; }

    /// <summary>Finds the index for a query.</summary>
    /// <exception cref="InvalidOperationException">
    /// No index serves the query. The message names the missing index.
    /// </exception>
    public static QueryPlan<T> Create(
        ImmutableArray<EntityFilter<T>> filters,
        ImmutableArray<string> order,
        bool isDescending,
        string? partitionKey
    )
    {
        var type = T.Entity;
        if (filters.IsEmpty && order.IsEmpty)
        {
            return new QueryPlan<T>(null, type.Range);
        }

        var equal = filters.Where(filter => filter.Comparison == Comparison.Equal).ToList();
        var limits = filters.Where(filter => filter.Comparison != Comparison.Equal).ToList();
        var fixedNames = equal.Select(filter => filter.Property).Distinct().ToList();
        var sorted = limits
            .Select(filter => filter.Property)
            .Concat(order)
            .Distinct()
            .Except(fixedNames)
            .ToList();
        var isPossible =
            fixedNames.Count == equal.Count
            && limits.Select(filter => filter.Property).Distinct().Count() <= 1
            && !limits.Exists(filter => fixedNames.Contains(filter.Property))
            && (
                limits.Count == 0 || order.Except(fixedNames).FirstOrDefault(sorted[0]) == sorted[0]
            );
        if (!isPossible)
        {
            return Combine(filters, order, isDescending, partitionKey);
        }

        var index = type.Indexes.FirstOrDefault(index => Serves(index, fixedNames, sorted));
        var hasOnlyKey = partitionKey is not null && filters.Length == 1 && sorted.Count == 0;
        if (hasOnlyKey && index is not { IsImplicit: false } && type.Partition!.IsFirst)
        {
            return new(
                null,
                type.Partition.RangeOf(partitionKey!) with
                {
                    Reverse = isDescending,
                },
                partitionKey
            );
        }

        return index is not null
            ? new(
                index,
                RangeOf(index, equal, limits) with
                {
                    Reverse = isDescending,
                },
                partitionKey
            )
            {
                FixedCount = equal.Count,
            }
            : Combine(filters, order, isDescending, partitionKey);
    }

    /// <summary>Returns the plan for the entries that follow a cursor.</summary>
    /// <exception cref="ArgumentException">The cursor does not belong to this query.</exception>
    public QueryPlan<T> After(string cursor)
    {
        var last = new KvKey(Base64Url.IsValid(cursor) ? Base64Url.DecodeFromChars(cursor) : []);
        if (
            KeyOrder.Instance.Compare(last, Range.From) < 0
            || KeyOrder.Instance.Compare(last, Range.To) >= 0
        )
        {
            throw InvalidCursor.ToException(
                $"The cursor does not belong to this query of {typeof(T).Name}. Start at the first page.",
                nameof(cursor)
            );
        }

        var rest = Range.Reverse
            ? Range with
            {
                To = last,
            }
            : Range with
            {
                From = new KvKey((byte[])[.. last.Span, 0]),
            };
        return this with { Range = rest };
    }

    /// <summary>
    /// Plans a query that no index serves completely. The choice does not depend on the data, so cursors
    /// stay valid.
    /// </summary>
    private static QueryPlan<T> Combine(
        ImmutableArray<EntityFilter<T>> filters,
        ImmutableArray<string> order,
        bool isDescending,
        string? partitionKey
    )
    {
        EntityFilter<T>? EqualityOf(string name) =>
            filters.FirstOrDefault(one =>
                one.Property == name && one.Comparison == Comparison.Equal
            );
        bool IsFree(string name) => EqualityOf(name) is null;

        var sorted = order.Distinct().Where(IsFree).ToArray();
        var best = (
            from index in T.Entity.Indexes
            let equal = index
                .Properties.TakeWhile(name => !IsFree(name))
                .Select(name => EqualityOf(name)!)
                .ToList()
            let limits = filters
                .Where(one => one.Property == index.Properties.ElementAtOrDefault(equal.Count))
                .ToList()
            let isSorted = index.Properties.Where(IsFree).Take(sorted.Length).SequenceEqual(sorted)
            where
                partitionKey is null
                    ? equal.Count + limits.Count > 0 || (isSorted && sorted.Length > 0)
                    : equal.Exists(one => one.Property == T.Entity.Partition!.Property)
            orderby equal.Count descending, limits.Count > 0 descending, isSorted descending
            select new
            {
                index,
                equal,
                limits,
                isSorted,
            }
        ).FirstOrDefault();
        var range =
            best is not null ? RangeOf(best.index, best.equal, best.limits)
            : partitionKey is null ? T.Entity.Range
            : T.Entity.Partition!.RangeOf(partitionKey);
        var plan = new QueryPlan<T>(
            best?.index,
            range with
            {
                Reverse = isDescending,
            },
            partitionKey
        )
        {
            FixedCount = best?.equal.Count ?? 0,
            Predicates =
            [
                .. filters.Except(best?.equal ?? []).Select(one => new Func<T, bool>(one.Matches)),
            ],
        };
        if (best?.isSorted ?? sorted.Length == 0)
        {
            return plan;
        }

        var sort = new EntityIndex<T>(
            sorted,
            [],
            (entity, key) =>
                Array.ForEach(sorted, name => key.Buffer.Write(T.Entity.WholeValueOf(entity, name)))
        );
        return plan with
        {
            Index = sort,
            Range = KvRange.Prefix(sort.Prefix) with { Reverse = isDescending },
            Unsorted = plan,
        };
    }

    private static bool Serves(EntityIndex<T> index, List<string> equal, List<string> sorted) =>
        index.Properties.Length >= equal.Count + sorted.Count
        && index.Properties.Take(equal.Count).All(equal.Contains)
        && index.Properties.Skip(equal.Count).Take(sorted.Count).SequenceEqual(sorted);

    private static KvRange RangeOf(
        EntityIndex<T> index,
        List<EntityFilter<T>> equal,
        List<EntityFilter<T>> limits
    )
    {
        var prefix = new KeyBuffer();
        prefix.Write(index.Prefix);
        foreach (var property in index.Properties.Take(equal.Count))
        {
            prefix.Write(equal.Find(filter => filter.Property == property)!.Value);
        }

        var range = KvRange.Prefix(prefix.ToKey());
        foreach (var limit in limits)
        {
            if (limit.Comparison == Comparison.StartsWith)
            {
                var matching = KvRange.Prefix(
                    new KvKey((byte[])[.. prefix.Written, .. limit.Value])
                );
                range = range with
                {
                    From = Larger(range.From, matching.From),
                    To = Smaller(range.To, matching.To),
                };
                continue;
            }

            var isUpper = limit.Comparison is Comparison.Less or Comparison.AtMost;
            var isAfter = limit.Comparison is Comparison.AtMost or Comparison.Greater;
            var bound = new KvKey(
                (byte[])
                    [
                        .. prefix.Written,
                        .. limit.WholeValue.AsSpan(..^1),
                        // Each encoded value ends with the byte End. A bound that ends with End sorts
                        // before all index entries with that value. A bound that ends with End + 1
                        // sorts after them.
                        isAfter ? (byte)(IndexValue.End + 1) : IndexValue.End,
                    ]
            );
            range = isUpper
                ? range with
                {
                    To = Smaller(range.To, bound),
                }
                : range with
                {
                    From = Larger(range.From, bound),
                };
        }

        // Null sorts first in the index and never satisfies a comparison, so start the range after
        // the null entries.
        return limits.Count == 0
            ? range
            : range with
            {
                From = Larger(
                    range.From,
                    new KvKey((byte[])[.. prefix.Written, IndexValue.Present])
                ),
            };
    }

    private static KvKey Larger(KvKey left, KvKey right) =>
        KeyOrder.Instance.Compare(left, right) >= 0 ? left : right;

    private static KvKey Smaller(KvKey left, KvKey right) =>
        KeyOrder.Instance.Compare(left, right) <= 0 ? left : right;
}
