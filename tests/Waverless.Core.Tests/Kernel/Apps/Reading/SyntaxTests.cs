using CsCheck;

namespace Waverless.Apps.Reading;

public sealed class SyntaxTests
{
    [Theory]
    [InlineData("0B", 0)]
    [InlineData("512B", 512)]
    [InlineData("16KiB", 16_384)]
    [InlineData("64MiB", 67_108_864)]
    [InlineData("1GiB", 1_073_741_824)]
    [InlineData("8589934591GiB", 9_223_372_035_781_033_984)]
    public void A_size_with_a_unit_is_parsed_to_bytes(string text, long bytes) =>
        Assert.Equal(bytes, SizeSyntax.Parse(text));

    [Theory]
    [InlineData("")]
    [InlineData("64")]
    [InlineData("MiB")]
    [InlineData("64 MiB")]
    [InlineData("64mib")]
    [InlineData("64MB")]
    [InlineData("1.5MiB")]
    [InlineData("-1B")]
    [InlineData("+1B")]
    [InlineData("1_000B")]
    [InlineData("8589934592GiB")]
    [InlineData("99999999999999999999B")]
    public void Parsing_an_invalid_size_returns_null(string text) =>
        Assert.Null(SizeSyntax.Parse(text));

    [Theory]
    [InlineData("500ms", 500)]
    [InlineData("30s", 30_000)]
    [InlineData("5m", 300_000)]
    [InlineData("2h", 7_200_000)]
    [InlineData("1d", 86_400_000)]
    public void A_duration_with_a_unit_is_parsed(string text, double milliseconds) =>
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), DurationSyntax.Parse(text));

    [Theory]
    [InlineData("")]
    [InlineData("30")]
    [InlineData("s")]
    [InlineData("30 s")]
    [InlineData("30S")]
    [InlineData("1m30s")]
    [InlineData("1us")]
    [InlineData("-1s")]
    [InlineData("99999999999d")]
    public void Parsing_an_invalid_duration_returns_null(string text) =>
        Assert.Null(DurationSyntax.Parse(text));

    [Fact]
    public void Sizes_and_durations_round_trip_through_their_text()
    {
        Gen.Long[0, long.MaxValue]
            .Seeded()
            .Sample(bytes => Assert.Equal(bytes, SizeSyntax.Parse(SizeSyntax.Format(bytes))));
        Gen.Long[0, long.MaxValue / TimeSpan.TicksPerMillisecond]
            .Seeded()
            .Sample(ms =>
            {
                var duration = TimeSpan.FromTicks(ms * TimeSpan.TicksPerMillisecond);
                Assert.Equal(duration, DurationSyntax.Parse(DurationSyntax.Format(duration)));
            });
    }

    [Theory]
    [InlineData("localhost")]
    [InlineData("example.org")]
    [InlineData("*.example.org")]
    [InlineData("example.org:8443")]
    [InlineData("10.0.0.1:80")]
    [InlineData("my_host-1")]
    public void A_host_may_have_a_wildcard_in_front_and_a_port(string text) =>
        Assert.Null(HostPattern.Validate(text));

    [Theory]
    [InlineData("")]
    [InlineData("*")]
    [InlineData("*.")]
    [InlineData("a.*.b")]
    [InlineData("a..b")]
    [InlineData(".a")]
    [InlineData("-a")]
    [InlineData("a-")]
    [InlineData("a b")]
    [InlineData("a:")]
    [InlineData("a:x")]
    [InlineData("a:0")]
    [InlineData("a:65536")]
    [InlineData("https://a")]
    [InlineData("a/b")]
    [InlineData("user@a")]
    public void An_invalid_host_is_rejected(string text) =>
        Assert.NotNull(HostPattern.Validate(text));

    [Fact]
    public void A_host_name_or_label_that_is_too_long_is_rejected()
    {
        Assert.Null(HostPattern.Validate(new string('a', 63)));
        Assert.NotNull(HostPattern.Validate(new string('a', 64)));
        var label = new string('a', 62);
        Assert.Null(HostPattern.Validate(string.Join('.', label, label, label, label)));
        Assert.NotNull(HostPattern.Validate(string.Join('.', label, label, label, label, "aa")));
    }

    [Theory]
    [InlineData("rpc", "rpc")]
    [InlineData("rcp", "rpc")]
    [InlineData("limit", "limits")]
    [InlineData("limts", "limits")]
    [InlineData("Limits", "limits")]
    [InlineData("lmits", "limits")]
    [InlineData("timers", "timer")]
    [InlineData("http_get", null)]
    [InlineData("x", null)]
    [InlineData("", null)]
    [InlineData("limitslimitslimitslimitslimitslimits", null)]
    public void A_misspelled_word_gets_a_suggestion_if_a_known_word_is_similar(
        string word,
        string? near
    ) => Assert.Equal(near, Suggestion.For(word, ["rpc", "limits", "timer", "kvs"]));
}
