using CsCheck;

namespace Waverless.Apps;

public sealed class KeyPatternProperties
{
    [Fact]
    public void Matching_agrees_with_a_naive_matcher_and_is_never_ambiguous()
    {
        var matched = 0;
        PatternSamples
            .WithKey.Seeded()
            .Sample(
                sample =>
                {
                    var readings = NaiveMatcher.CountReadings(sample.Pattern.Text, sample.Key);
                    Assert.InRange(readings, 0, 1);
                    Assert.Equal(readings == 1, sample.Pattern.Matches(sample.Key));
                    Interlocked.Add(ref matched, readings);
                },
                iter: 20_000
            );
        Assert.True(matched > 1_000, $"only {matched} samples matched");
    }

    [Fact]
    public void Captured_values_and_literals_make_up_the_key()
    {
        PatternSamples
            .Legal.SelectMany(p => PatternSamples.KeyOf(p).Select(key => (Pattern: p, Key: key)))
            .Seeded()
            .Sample(
                sample =>
                {
                    var text = sample.Pattern.Text;
                    for (var k = 0; k < sample.Pattern.PlaceholderCount; k++)
                    {
                        Assert.True(sample.Pattern.TryCapture(sample.Key, k, out var range));
                        var value = System.Text.Encoding.UTF8.GetString(sample.Key[range]);
                        var at = text.IndexOf('{', StringComparison.Ordinal);
                        text = text[..at] + value + text[(text.IndexOf('}', at) + 1)..];
                    }

                    Assert.Equal(System.Text.Encoding.UTF8.GetString(sample.Key), text);
                },
                iter: 5_000
            );
    }

    [Fact]
    public void Any_text_is_a_pattern_or_is_rejected_with_a_reason()
    {
        Gen.OneOf(PatternSamples.Text, Gen.String)
            .Seeded()
            .Sample(
                text =>
                {
                    var legal = KeyPattern.TryParse(text, out var pattern, out var reason);
                    Assert.Equal(legal, pattern is not null);
                    Assert.Equal(legal, reason is null);
                },
                iter: 10_000
            );
    }

    [Fact]
    public void A_pattern_rejected_as_ambiguous_matches_some_key_in_several_ways()
    {
        // These patterns are really ambiguous: if only 'a' and 'b' separate two placeholders, a
        // long run of these letters can be split in several ways.
        Gen.OneOf("{}{}", "{}a{}", "{}ab{}", "_{}b{}_")
            .Seeded()
            .Sample(text =>
            {
                Assert.False(KeyPattern.TryParse(text, out _, out _));
                var key = text.Replace("{}", "abababab", StringComparison.Ordinal);
                var bytes = System.Text.Encoding.UTF8.GetBytes(key);
                Assert.True(NaiveMatcher.CountReadings(text, bytes) > 1);
            });
    }

    [Fact]
    public void Patterns_that_match_the_same_key_intersect()
    {
        var together = 0;
        Gen.Select(PatternSamples.WithKey, PatternSamples.Legal)
            .Seeded()
            .Sample(
                (left, right) =>
                {
                    if (left.Pattern.Matches(left.Key) && right.Matches(left.Key))
                    {
                        Assert.True(left.Pattern.Intersects(right));
                        Interlocked.Increment(ref together);
                    }

                    Assert.True(left.Pattern.Intersects(left.Pattern));
                },
                iter: 30_000
            );
        Assert.True(together > 50, $"only {together} samples matched both patterns");
    }

    [Fact]
    public void Short_patterns_intersect_exactly_if_a_short_key_matches_both()
    {
        var keys = ShortKeys().ToList();
        var short_ = Gen.OneOf("a", "_", "{}", "{*}", "aa", "a_")
            .Array[1, 3]
            .Select(string.Concat)
            .Where(text => KeyPattern.TryParse(text, out _, out _))
            .Select(KeyPattern.Parse);
        Gen.Select(short_, short_)
            .Seeded()
            .Sample(
                (left, right) =>
                    Assert.Equal(
                        keys.Exists(key => left.Matches(key) && right.Matches(key)),
                        left.Intersects(right)
                    ),
                iter: 500
            );
    }

    /// <summary>
    /// Returns all keys of up to 8 characters from the two letters of the patterns above.
    /// </summary>
    private static IEnumerable<byte[]> ShortKeys()
    {
        for (var length = 0; length <= 8; length++)
        {
            for (var bits = 0; bits < 1 << length; bits++)
            {
                yield return
                [
                    .. Enumerable
                        .Range(0, length)
                        .Select(i => (byte)((bits >> i & 1) == 0 ? 'a' : '_')),
                ];
            }
        }
    }
}
