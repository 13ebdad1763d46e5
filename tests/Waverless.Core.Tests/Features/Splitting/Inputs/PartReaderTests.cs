using Waverless.Apps;
using static Waverless.Splitting.Parts;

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
            ["a\nb\n", "c\n", "longest\n", "d\n"],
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
            ReadAsync("aaab", new() { RecordSize = 3 }),
            "has 4 bytes; expected whole records of 3 bytes."
        );

    [Fact]
    public Task A_record_above_the_largest_part_is_refused() =>
        AssertRefusedAsync(
            ReadAsync("a\n" + new string('b', FunctionSplit.SizeMax + 1), new()),
            $"has a record of more than {FunctionSplit.SizeMax} bytes in line 2 (byte 2)."
        );

    [Fact]
    public async Task An_input_above_its_limit_is_refused()
    {
        var split = new FunctionSplit { Size = 2, InputMax = 4 };

        Assert.Equal(["a\n", "b\n"], await ReadAsync("a\nb\n", split));
        await AssertRefusedAsync(ReadAsync("a\nb\nc", split), "takes the run beyond 4 bytes.");
    }
}
