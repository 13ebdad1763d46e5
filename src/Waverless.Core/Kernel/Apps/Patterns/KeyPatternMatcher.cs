using System.Collections.Immutable;

namespace Waverless.Apps;

/// <summary>Matches a key against a pattern in one pass, without backtracking.</summary>
internal static class KeyPatternMatcher
{
    /// <summary>
    /// Returns whether a key matches a pattern. <paramref name="value"/> receives the part of the key
    /// that matches the placeholder at index <paramref name="captured"/>.
    /// </summary>
    /// <remarks>
    /// The placeholder <c>{}</c> takes as many characters as it can, but leaves those that the next
    /// literal needs. For example, in the pattern <c>{}s_{}</c>, the first placeholder takes
    /// <c>cart</c> from the key <c>carts_7</c>. A key can match in only one way, because there is
    /// always a separator, such as <c>_</c>, between two placeholders.
    /// </remarks>
    public static bool Match(
        ImmutableArray<PatternToken> tokens,
        ReadOnlySpan<byte> key,
        int captured,
        out Range value
    )
    {
        value = default;
        var at = 0;
        var placeholder = 0;
        for (var i = 0; i < tokens.Length; i++)
        {
            var token = tokens[i];
            if (token.Kind == PatternTokenKind.Literal)
            {
                if (!key[at..].StartsWith(token.Literal))
                {
                    return false;
                }

                at += token.Literal.Length;
                continue;
            }

            var length =
                token.Kind == PatternTokenKind.Rest
                    ? key.Length - at
                    : SegmentLength(key[at..], i + 1 < tokens.Length ? tokens[i + 1] : default);
            if (length < 1)
            {
                return false;
            }

            if (placeholder++ == captured)
            {
                value = at..(at + length);
            }

            at += length;
        }

        return at == key.Length;
    }

    /// <summary>Returns how many bytes <c>{}</c> takes from the start of a key.</summary>
    public static int SegmentLength(ReadOnlySpan<byte> key, PatternToken next)
    {
        var run = 0;
        while (run < key.Length && PatternToken.IsSegmentByte(key[run]))
        {
            run++;
        }

        return run - next.SegmentPrefixLength;
    }
}
