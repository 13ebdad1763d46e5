using System.Text;
using CsCheck;

namespace Waverless.History;

/// <summary>Searching text in UTF-8 bytes gives the same result as searching in strings.</summary>
public sealed class TextPatternTests
{
    // A few similar parts, so that partial matches are frequent.
    private static readonly string[] Parts =
    [
        "a",
        "A",
        "b",
        "@",
        "`",
        "[",
        "{",
        "0",
        " ",
        "\u00e4",
        "\u00c4",
        "\u0416",
        "\u0436",
        "\u65e5",
        "\U0001f375",
    ];

    private static readonly Gen<string> GenText = Gen.Int[0, Parts.Length - 1]
        .Select(part => Parts[part])
        .Array[0, 60]
        .Select(string.Concat);

    [Fact]
    public void A_pattern_matches_at_any_position_ignoring_case() =>
        Gen.Select(GenText, GenText.Where(text => text.Length > 0))
            .Seeded()
            .Sample(
                (text, wanted) =>
                {
                    var pattern = new TextPattern(wanted);
                    foreach (var one in (string[])[text, text + wanted.ToUpperInvariant() + text])
                    {
                        Assert.Equal(
                            one.Contains(wanted, StringComparison.OrdinalIgnoreCase),
                            pattern.IsIn(Encoding.UTF8.GetBytes(one))
                        );
                    }
                }
            );

    [Theory]
    [InlineData("ann")]
    [InlineData("K\u00e4se")]
    [InlineData("\U0001f375")]
    public void Invalid_utf8_bytes_neither_match_nor_prevent_a_match(string wanted)
    {
        var pattern = new TextPattern(wanted);
        Assert.False(pattern.IsIn([0xff, 0xfe, 0xc3, 0x28, 0]));
        Assert.True(pattern.IsIn([0xff, 0xc3, .. Encoding.UTF8.GetBytes(wanted), 0xc3]));
        Assert.False(pattern.IsIn([]));
    }
}
