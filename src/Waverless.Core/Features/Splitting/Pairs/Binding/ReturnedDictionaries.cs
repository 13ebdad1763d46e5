using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;

namespace Waverless.Splitting.Pairs;

/// <summary>Rules for the dictionaries that a function returns as its pairs.</summary>
internal static class ReturnedDictionaries
{
    /// <summary>Returns whether a dictionary can treat keys with different text as equal.</summary>
    public static bool HasOwnComparer<TKey, TValue>(object? pairs)
        where TKey : notnull
    {
        object? comparer = pairs switch
        {
            Dictionary<TKey, TValue> one => one.Comparer,
            OrderedDictionary<TKey, TValue> one => one.Comparer,
            ConcurrentDictionary<TKey, TValue> one => one.Comparer,
            FrozenDictionary<TKey, TValue> one => one.Comparer,
            ImmutableDictionary<TKey, TValue> one => one.KeyComparer,
            SortedDictionary<TKey, TValue> one => one.Comparer,
            SortedList<TKey, TValue> one => one.Comparer,
            ImmutableSortedDictionary<TKey, TValue> one => one.KeyComparer,
            _ => null,
        };
        return comparer is not null
            && !ReferenceEquals(comparer, EqualityComparer<TKey>.Default)
            && !ReferenceEquals(comparer, Comparer<TKey>.Default)
            && !ReferenceEquals(comparer, StringComparer.Ordinal);
    }

    /// <summary>Sorts a dictionary whose order depends on hashes, which differ between processes.</summary>
    public static object? InStableOrder<TKey, TValue>(object? pairs, PairField<TKey> keys)
        where TKey : notnull
    {
        if (
            pairs
            is not (
                ConcurrentDictionary<TKey, TValue>
                or FrozenDictionary<TKey, TValue>
                or ImmutableDictionary<TKey, TValue>
            )
        )
        {
            return pairs;
        }

        using var text = new PooledList<byte>();
        var byBytes = Comparer<byte[]>.Create(
            (one, other) => one.AsSpan().SequenceCompareTo(other)
        );
        return ((IEnumerable<KeyValuePair<TKey, TValue>>)pairs).OrderBy(TextOf, byBytes).ToList();

        byte[] TextOf(KeyValuePair<TKey, TValue> pair)
        {
            text.Clear();
            keys.Write(pair.Key, text);
            return text.Span.ToArray();
        }
    }
}
