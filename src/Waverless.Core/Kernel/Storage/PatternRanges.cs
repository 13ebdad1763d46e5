using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>Compares ranges of keys with patterns.</summary>
internal static class PatternRanges
{
    /// <summary>Returns whether a range can have keys of a pattern.</summary>
    public static bool Overlaps(KeyPattern pattern, KvRange range) =>
        Overlaps(new(pattern, -1), range, PrefixOf(range), out _);

    /// <summary>Returns the longest prefix of all keys in a range.</summary>
    public static byte[] PrefixOf(KvRange range)
    {
        var prefix = range.From.Span;
        while (!KeyPrefix.Covers(prefix, range.From.Span, range.To.Span))
        {
            prefix = prefix[..^1];
        }

        return prefix.ToArray();
    }

    /// <summary>Returns whether a range can have keys of a pattern.</summary>
    /// <param name="rule">The pattern, and the placeholder to read.</param>
    /// <param name="range">The range.</param>
    /// <param name="prefix">Prefix of all keys in the range.</param>
    /// <param name="value">Value of the placeholder. Null unless the prefix determines it.</param>
    public static bool Overlaps(
        PartitionRule rule,
        KvRange range,
        ReadOnlySpan<byte> prefix,
        out byte[]? value
    )
    {
        value = null;
        var start = rule.Pattern.LiteralPrefix;
        if (
            (!range.To.Span.IsEmpty && range.To.Span.SequenceCompareTo(start) <= 0)
            || (!range.From.Span.StartsWith(start) && range.From.Span.SequenceCompareTo(start) > 0)
        )
        {
            return false;
        }

        var (tokens, placeholder) = (rule.Pattern.Tokens, 0);
        for (var at = 0; at < tokens.Length; at++)
        {
            var (kind, literal) = tokens[at];
            var length = literal.Length;
            if (kind != PatternTokenKind.Literal)
            {
                while (length < prefix.Length && PatternToken.IsSegmentByte(prefix[length]))
                {
                    length++;
                }

                if (kind == PatternTokenKind.Rest || length == prefix.Length)
                {
                    return true;
                }

                length -= at + 1 < tokens.Length ? tokens[at + 1].SegmentPrefixLength : 0;
                if (length <= 0)
                {
                    return false;
                }

                value = placeholder++ == rule.Placeholder ? prefix[..length].ToArray() : value;
            }
            else if (!prefix.StartsWith(literal))
            {
                return literal.AsSpan().StartsWith(prefix);
            }

            prefix = prefix[length..];
        }

        return prefix.IsEmpty;
    }
}
