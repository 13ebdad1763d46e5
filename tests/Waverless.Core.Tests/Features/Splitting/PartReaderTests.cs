using System.Text;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Splitting;

public sealed class PartReaderTests
{
    [Theory]
    [InlineData("\n")]
    [InlineData("\n\n")]
    [InlineData("aba")]
    [InlineData("§")]
    public async Task The_parts_contain_the_records_that_a_split_of_the_whole_text_gives(
        string delimiter
    )
    {
        var random = new Random(TestSeed.Value);
        for (var round = 0; round < 300; round++)
        {
            var text = string.Concat(
                random.GetItems(["a", "b", "\n", "§", "long"], random.Next(60))
            );
            var size = random.Next(1, 20);

            var parts = await ReadAsync(text, new() { Size = size, Delimiter = delimiter });

            Assert.Equal(text, string.Concat(parts));
            Assert.Equal(RecordsOf(text), parts.SelectMany(RecordsOf));
            Assert.All(
                parts.SkipLast(1),
                part => Assert.EndsWith(delimiter, part, StringComparison.Ordinal)
            );
        }

        IEnumerable<string> RecordsOf(string text) =>
            text.Split(delimiter, StringSplitOptions.RemoveEmptyEntries);
    }

    [Fact]
    public async Task A_part_exceeds_the_size_only_for_a_longer_record() =>
        Assert.Equal(
            ["a\nb\n", "c\n", "longest\n", "d"],
            await ReadAsync("a\nb\nc\nlongest\nd", new() { Size = 4 })
        );

    [Theory]
    [InlineData(7, "aaabbb cccddd eee")]
    [InlineData(1, "aaa bbb ccc ddd eee")]
    public async Task Records_of_a_fixed_size_stay_whole(int size, string parts) =>
        Assert.Equal(
            parts.Split(' '),
            await ReadAsync("aaabbbcccdddeee", new() { Size = size, RecordSize = 3 })
        );

    [Fact]
    public Task An_incomplete_last_record_is_refused() =>
        AssertRefusedAsync(
            "aaab",
            new() { RecordSize = 3 },
            "The input has 4 bytes; expected whole records of 3 bytes."
        );

    [Fact]
    public Task A_record_above_the_largest_part_is_refused() =>
        AssertRefusedAsync(
            "a\n" + new string('b', FunctionSplit.SizeMax + 1),
            new(),
            "The record at byte 2 is longer"
        );

    [Fact]
    public async Task An_input_above_its_limit_is_refused()
    {
        var split = new FunctionSplit { Size = 2, InputMax = 4 };

        Assert.Equal(["a\n", "b\n"], await ReadAsync("a\nb\n", split));
        await AssertRefusedAsync("a\nb\nc", split, "The input is larger than 4 bytes.");
    }

    private static async Task AssertRefusedAsync(string text, FunctionSplit split, string error)
    {
        var refused = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            ReadAsync(text, split)
        );
        Assert.StartsWith(error, refused.Message, StringComparison.Ordinal);
    }

    private static async Task<List<string>> ReadAsync(string text, FunctionSplit split)
    {
        var reader = new PartReader(WordCount.StreamOf(text), split);
        var parts = new List<string>();
        while (
            await reader.ReadAsync(TestContext.Current.CancellationToken) is { IsEmpty: false } part
        )
        {
            Assert.Equal(parts.Sum(Encoding.UTF8.GetByteCount), reader.Offset);
            parts.Add(Encoding.UTF8.GetString(part.Span));
        }

        return parts;
    }
}
