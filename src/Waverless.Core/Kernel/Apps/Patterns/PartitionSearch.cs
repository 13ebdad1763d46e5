using System.Text;

namespace Waverless.Apps;

/// <summary>Finds the partitions that can contain the keys of a pattern or range.</summary>
internal static class PartitionSearch
{
    /// <summary>Returns whether keys of a pattern can be outside partition 0.</summary>
    public static bool Spreads(this KeyPartitioner layout, KeyPattern pattern) =>
        layout.Count > 1 && layout.HasRuleFor(pattern);

    /// <summary>Returns whether a rule gives a partition key to some keys of a pattern.</summary>
    public static bool HasRuleFor(this KeyPartitioner layout, KeyPattern pattern)
    {
        foreach (var (other, _) in layout.Rules)
        {
            if (
                other.Equals(pattern)
                || (
                    Overlap(other.LiteralPrefix, pattern.LiteralPrefix) && other.Intersects(pattern)
                )
            )
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns whether a rule gives a partition key to all keys of a pattern.</summary>
    public static bool Covers(this PartitionRule rule, KeyPattern pattern)
    {
        // A literal of the rule cannot match both samples, and only '{*}' matches a zero byte.
        bool MatchesSample(byte value) =>
            rule.Pattern.Matches([
                .. pattern.Tokens.SelectMany(token =>
                    token.Kind switch
                    {
                        PatternTokenKind.Literal => token.Literal,
                        PatternTokenKind.Rest => [value, 0],
                        _ => [value],
                    }
                ),
            ]);

        return rule.Pattern.Equals(pattern)
            || (MatchesSample((byte)'a') && MatchesSample((byte)'b'));
    }

    /// <summary>Returns the numbers of all partitions.</summary>
    public static int[] AllPartitions(this KeyPartitioner layout) =>
        [.. Enumerable.Range(0, layout.Count)];

    /// <summary>Returns the partitions of the range <c>[from, to)</c> in ascending order.</summary>
    /// <remarks>Includes partition 0 for keys that match no rule.</remarks>
    public static int[] PartitionsOf(
        this KeyPartitioner layout,
        ReadOnlySpan<byte> from,
        ReadOnlySpan<byte> to
    )
    {
        var prefix = CommonPrefix(from, to);
        if (Overlap(prefix, "~index/"u8))
        {
            return layout.AllPartitions();
        }

        var partitions = new SortedSet<int> { 0 };
        foreach (var rule in layout.Rules)
        {
            if (CanMatch(rule, prefix, out var value))
            {
                if (value.IsEmpty)
                {
                    return layout.AllPartitions();
                }

                partitions.Add(layout.PartitionOfValue(value));
            }
        }

        return [.. partitions];
    }

    /// <summary>Returns whether the range <c>[from, to)</c> can have keys of a partition key.</summary>
    public static bool CanContain(
        this KeyPartitioner layout,
        ReadOnlySpan<byte> from,
        ReadOnlySpan<byte> to,
        string key
    )
    {
        var prefix = CommonPrefix(from, to);
        foreach (var rule in layout.Rules)
        {
            if (
                (rule != PartitionRule.OfTenants && Overlap(prefix, "~index/"u8))
                || (
                    CanMatch(rule, prefix, out var value)
                    && (value.IsEmpty || Ascii.Equals(value, key))
                )
            )
            {
                return true;
            }
        }

        return false;
    }

    private static ReadOnlySpan<byte> CommonPrefix(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        var prefix = from;
        while (!KeyPrefix.Covers(prefix, from, to))
        {
            prefix = prefix[..^1];
        }

        return prefix;
    }

    /// <summary>Returns whether a rule can match keys with a prefix.</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="prefix">The prefix.</param>
    /// <param name="value">Partition key of all such keys. Empty if the prefix does not fix it.</param>
    private static bool CanMatch(
        PartitionRule rule,
        ReadOnlySpan<byte> prefix,
        out ReadOnlySpan<byte> value
    )
    {
        value = default;
        var (tokens, placeholder) = (rule.Pattern.Tokens, 0);
        for (var at = 0; at < tokens.Length && !prefix.IsEmpty; at++)
        {
            var token = tokens[at];
            if (token.Kind == PatternTokenKind.Literal)
            {
                if (!Overlap(prefix, token.Literal))
                {
                    return false;
                }

                prefix = prefix[Math.Min(prefix.Length, token.Literal.Length)..];
                continue;
            }

            var length = KeyPatternMatcher.SegmentLength(prefix, default);
            if (token.Kind == PatternTokenKind.Rest || length == prefix.Length)
            {
                return true;
            }

            length -= at + 1 < tokens.Length ? tokens[at + 1].SegmentPrefixLength : 0;
            if (length < 1)
            {
                return false;
            }

            value = placeholder++ == rule.Placeholder ? prefix[..length] : value;
            prefix = prefix[length..];
        }

        return prefix.IsEmpty;
    }

    private static bool Overlap(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> other) =>
        prefix.StartsWith(other) || other.StartsWith(prefix);
}
