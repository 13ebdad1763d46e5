using System.Text;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting.Pairs;

public sealed class GroupedShareTests
{
    private readonly TemporaryFiles _scratch = new();

    public static TheoryData<int> Seeds => [.. TestSeed.Range(DeepRun.Choose(4, 200))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Spilled_groups_equal_those_in_memory_and_those_of_LINQ(int seed)
    {
        var random = new Random(seed);
        var keys = Enumerable.Range(0, 600).Select(_ => Text(random.Next(20), "abä")).ToArray();
        var pairs = Enumerable
            .Range(0, 4_000)
            .Select(number =>
                (
                    Key: keys[random.Next(3) == 0 ? 0 : random.Next(keys.Length)],
                    Value: Value(number)
                )
            )
            .ToList();
        var lines = string.Join('\n', pairs.Select(pair => $"{pair.Key}\t{pair.Value}"));
        var expected = pairs
            .GroupBy(pair => pair.Key, pair => pair.Value)
            .OrderBy(group => group.Key, StringComparer.Ordinal)
            .Select(Describe);

        using var plain = await GroupAsync(lines, GroupedShare.MemoryBytesMax);
        Assert.Empty(_scratch.Created);
        using var spilled = await GroupAsync(lines, random.Next(1, 40_000));

        Assert.Single(_scratch.Created);
        Assert.Equal(expected, Groups<string>(plain).Select(Describe));
        Assert.Equal(expected, Groups<string>(spilled).Select(Describe));
        Assert.Equal(expected.Reverse(), Groups<string>(spilled).Reverse().Select(Describe));

        string Value(int number) =>
            $"{number}{Text(number % 1_000 == 0 ? 70_000 : random.Next(9), "x\t\\")}";

        string Text(int length, string choices) => new(random.GetItems(choices.AsSpan(), length));

        static string Describe(IGrouping<string, string> group) =>
            $"{group.Key}={string.Join('|', group)}";
    }

    [Fact]
    public async Task The_values_of_a_hot_key_are_read_twice_without_memory_for_each()
    {
        const int Count = 500_000;
        using var share = await GroupAsync(
            string.Concat(Enumerable.Repeat("hot\t3\n", Count)),
            1 << 20
        );
        var hot = Assert.Single(Groups<long>(share));
        Assert.Equal(Count, hot.Count());

        var before = GC.GetAllocatedBytesForCurrentThread();
        var sum = hot.Sum();

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Count);
        Assert.Equal(3 * Count, sum);
        Assert.Single(_scratch.Created);
    }

    [Fact]
    public async Task Disposal_closes_the_file_and_fails_later_reads()
    {
        var share = await GroupAsync("a\t1\r\nb\t2\nb\t3\n", bytesMax: 1);
        var groups = Groups<long>(share).ToList();
        Assert.Equal([1, 5], groups.Select(group => group.Sum()));

        share.Dispose();

        Assert.False(Assert.Single(_scratch.Created).CanRead);
        Assert.Throws<InvalidOperationException>(() => groups[0].Sum());
    }

    [FullRunFact]
    public async Task A_line_above_the_limit_is_refused()
    {
        using var line = new MemoryStream(new byte[GroupedShare.LineBytesMax + 1]);

        var refused = await Assert.ThrowsAsync<InvocationRefusedException>(async () =>
            await GroupedShare.ReadAsync(line, _scratch, 1, TestContext.Current.CancellationToken)
        );

        Assert.Contains("smaller pairs", refused.Message, StringComparison.Ordinal);
    }

    private static TypedGroups<string, T> Groups<T>(GroupedShare share) =>
        new(share, PairFields.OfKey<string>(null), PairFields.OfValue<T>(null), isSensitive: false);

    private async Task<GroupedShare> GroupAsync(string lines, int bytesMax)
    {
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(lines));
        return await GroupedShare.ReadAsync(
            input,
            _scratch,
            bytesMax,
            TestContext.Current.CancellationToken
        );
    }

    private sealed class TemporaryFiles : IScratchFiles
    {
        public List<Stream> Created { get; } = [];

        public Stream CreateTemporary()
        {
            Created.Add(new MemoryStream());
            return Created[^1];
        }

        public Stream Create(string group, string name) => throw new NotSupportedException();

        public Stream? OpenRead(string group, string name) => throw new NotSupportedException();

        public IReadOnlyList<string> ListGroups() => throw new NotSupportedException();

        public void Delete(string group) => throw new NotSupportedException();
    }
}
