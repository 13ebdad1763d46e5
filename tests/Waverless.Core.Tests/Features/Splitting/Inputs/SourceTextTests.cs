using System.Text;
using Waverless.Apps;
using static Waverless.Splitting.Parts;

namespace Waverless.Splitting;

public sealed class SourceTextTests
{
    private const string Text = "café €\nnaïve\n";

    private static readonly FunctionSplit Small = new() { Size = 12 };

    private static readonly byte[] Utf8 = Encoding.UTF8.GetBytes(Text);

    [Fact]
    public async Task Each_line_ends_with_one_line_feed_and_has_no_byte_order_mark()
    {
        var random = new Random(TestSeed.Value);
        for (var round = 0; round < 500; round++)
        {
            string[] lines = ["a\n", "bé\r\n", "c\r", "\uFEFFd\r\n", "\"e\r\n", "\r\n"];
            var text = string.Concat(random.GetItems(lines, random.Next(20))) + "last";
            var type = round % 2 == 0 ? null : "application/jsonl";

            var parts = await ReadAsync(text, new() { Size = random.Next(1, 20) }, type);

            var plain = text.Replace("\uFEFF", "", StringComparison.Ordinal);
            Assert.Equal(plain.ReplaceLineEndings("\n") + "\n", string.Concat(parts));
            Assert.All(parts, part => Assert.Equal('\n', part[^1]));
        }
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16le")]
    [InlineData("utf-16be")]
    [InlineData("utf-32")]
    [InlineData("utf-32be")]
    public async Task A_byte_order_mark_states_the_charset(string charset)
    {
        var bytes = Encoding.GetEncoding(charset).GetBytes("\uFEFF" + Text);

        var parts = await ReadAsync(bytes, Small, "text/plain; charset=windows-1252");

        Assert.Equal(["café €\n", "naïve\n"], parts);
    }

    [Theory]
    [InlineData("windows-1252", "text/plain; charset=windows-1252", null)]
    [InlineData("windows-1252", null, "application/x-log; charset=\"Windows-1252\"")]
    [InlineData("utf-16be", "text/plain; charset=windows-1252", "text/plain; charset=utf-16be")]
    public async Task The_stated_charset_decides_and_else_the_declared_one(
        string charset,
        string? declared,
        string? stated
    )
    {
        var bytes = Binary.Charset.Of($"text/plain; charset={charset}", out _)!.GetBytes(Text);

        var parts = await ReadAsync(bytes, Small with { ContentType = declared }, stated);

        Assert.Equal(Text, string.Concat(parts));
    }

    [Theory]
    [InlineData("gzip")]
    [InlineData("deflate")]
    [InlineData("br")]
    public async Task Compressed_text_is_read_whole_or_refused(string encoding)
    {
        var packed = Compress(Encoding.Unicode.GetBytes("\uFEFF" + Text), encoding);
        var split = Small with { ContentEncoding = encoding };

        Assert.Equal(Text, string.Concat(await ReadAsync(packed, split)));
        Assert.Equal(Text, string.Concat(await ReadAsync(Utf8, split, encoding: "identity")));
        await AssertRefusedAsync(ReadAsync(Utf8, split), $"is truncated or is not '{encoding}'");
        for (var length = 1; length < packed.Length; length++)
        {
            await AssertRefusedAsync(ReadAsync(packed[..length], split), "is truncated");
        }
    }

    [Fact]
    public async Task All_members_of_a_gzip_file_are_read()
    {
        byte[] packed = [.. Compress(Utf8), .. Compress(Utf8)];

        Assert.Equal(
            Text + Text,
            string.Concat(await ReadAsync(packed, Small, "application/gzip"))
        );
    }

    [Fact]
    public Task The_limit_applies_to_the_decompressed_bytes() =>
        AssertRefusedAsync(
            ReadAsync(Compress(new byte[100_000]), new() { InputMax = 10_000 }, encoding: "gzip"),
            "takes the run beyond 10000 bytes"
        );

    [Theory]
    [InlineData("1F8B0800", null, "begins with the signature of gzip")]
    [InlineData(
        "1F8B0800",
        "text/plain; charset=windows-1252",
        "begins with the signature of gzip"
    )]
    [InlineData("504B0304", null, "begins with the signature of a zip archive")]
    [InlineData(
        "61000A00",
        null,
        "has a NUL in line 1 (byte 1); expected text. If the input is UTF-16"
    )]
    [InlineData("610D0A620D63E90A", null, "is not valid UTF-8 in line 3 (byte 6)")]
    [InlineData("61E282", null, "is not valid UTF-8 in line 1 (byte 1)")]
    [InlineData("FFFE610062", null, "is not valid utf-16 in or shortly after line 1")]
    [InlineData(
        "61",
        "text/plain; charset=none",
        "has a content type that names the unknown charset"
    )]
    [InlineData("61", "text/csv; header=no", "has a content type that has 'header=no'")]
    public Task An_input_that_is_not_the_expected_text_is_refused(
        string hex,
        string? type,
        string reason
    ) =>
        AssertRefusedAsync(ReadAsync(Convert.FromHexString(hex), new() { Size = 3 }, type), reason);

    [Fact]
    public async Task Records_with_a_delimiter_or_of_bytes_stay_as_they_are()
    {
        const string Exact = "a\r\n\0b\r\0c";

        Assert.Equal([Exact], await ReadAsync(Exact, new() { Delimiter = "\0" }, "text/csv"));
        Assert.Equal([Exact], await ReadAsync(Exact, new() { RecordSize = 4 }));
        Assert.Equal(
            ["\uFEFF" + Exact],
            await ReadAsync("\uFEFF" + Exact, new() { ContentType = InputType.Bytes })
        );
    }
}
