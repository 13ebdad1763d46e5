using System.Text;
using Waverless.Cluster;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Splitting;

public sealed class ShareStreamTests : IShufflePeers
{
    private const string Group = "run";

    private readonly FaultyScratch _files = new();
    private readonly List<StageOutput> _outputs = [];
    private int _requests;

    [Fact]
    public void A_share_has_the_lines_of_its_keys_in_order_for_any_pieces_and_nodes() =>
        SimSeeds.Run(quick: 8, full: 200, seed => new ShareStreamTests().Compare(new(seed)));

    [Fact]
    public void A_large_share_needs_one_request_for_each_page_or_thousand_files()
    {
        var large = $"hot\t{new string('x', (2 * ShareRequest.PageBytesMax) + 1)}\n";
        Write(large, shares: 1, node: 2);
        for (var file = 0; file < ShareRequest.FilesMax; file++)
        {
            Write("a\n", shares: 1, node: 2);
        }

        using var reader = new StreamReader(Open(0, large.Length + (2 * ShareRequest.FilesMax)));

        Assert.Equal(large[..^1], reader.ReadLine());
        Assert.Equal(2 * ShareRequest.FilesMax, reader.ReadToEnd().Length);
        Assert.Equal(4, _requests);
    }

    [Fact]
    public void The_checksum_depends_on_the_lines_and_not_on_their_pieces()
    {
        var text = string.Concat(Enumerable.Range(0, 60_000).Select(n => $"{n % 3}\t{n}\n"));

        var whole = Write(text, shares: 64, node: 1);
        var pieces = Write(text, shares: 64, node: 1, new Random(1));
        var other = Write(
            text.Replace("\t59999", "\t59998", StringComparison.Ordinal),
            64,
            node: 1
        );

        Assert.Equal(whole.Checksum, pieces.Checksum);
        Assert.NotEqual(whole.Checksum, other.Checksum);
    }

    [Fact]
    public void No_damaged_byte_is_read_and_the_failure_is_repeated()
    {
        const string Text = "a\t1\nb\t2\nc\t3\n";
        var random = new Random(1);
        var failures = 0;
        for (var round = 0; round < 300; round++)
        {
            _outputs.Clear();
            Write(Text, shares: 1, node: 1);
            _files.Damage(random, chance: 1);
            using var share = Open(0, Text.Length);
            var bytes = new byte[Text.Length];

            if (Record.Exception(() => share.ReadExactly(bytes)) is { } failure)
            {
                failures++;
                Assert.Equal(-1, bytes.AsSpan().IndexOfAnyExcept((byte)0));
                Assert.Same(
                    failure,
                    Assert.Throws<InvocationRefusedException>(() => share.ReadByte())
                );
                Assert.Equal(_outputs[0], share.Failed!.Lost);
            }
            else
            {
                Assert.Equal(Text, Encoding.UTF8.GetString(bytes));
            }

            _files.DeleteAll();
        }

        Assert.InRange(failures, 250, 300);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_share_with_another_size_than_its_reports_fails(int bytes)
    {
        Write("a\t1\n", shares: 1, node: 1);
        using var share = Open(0, bytes);

        Assert.Throws<InvocationRefusedException>(() => share.CopyTo(Stream.Null));
    }

    [FullRunFact]
    public void A_key_above_the_limit_is_refused()
    {
        using var writer = new ShuffleWriter("a", new MemoryStream(), shares: 2);
        writer.Write("k"u8);

        var refused = Assert.Throws<InvocationRefusedException>(() =>
            writer.Write(new byte[ShuffleWriter.KeyBytesMax])
        );

        Assert.Equal(InvocationStatus.TooLarge, refused.Status);
    }

    async Task<SharePage> IShufflePeers.ReadAsync(NodeId node, ShareRequest request)
    {
        Interlocked.Increment(ref _requests);
        await Task.Yield();
        return SharePage.Read(_files, request);
    }

    bool IShufflePeers.IsGone(NodeId node) => false;

    Task IShufflePeers.DeleteAsync(string token) => Task.CompletedTask;

    private static string ResponseOf(Random random)
    {
        string[] pieces = ["a", "b", "key", "\t", "\n", "\r\n", "\r", new('x', 9_000)];
        return string.Concat(random.GetItems(pieces, random.Next(1, 400)));
    }

    private static IEnumerable<string> LinesOf(string response) =>
        from line in (response.EndsWith('\n') ? response[..^1] : response).Split('\n')
        select (line.Contains('\t', StringComparison.Ordinal) ? line : line.TrimEnd('\r')) + '\n';

    private static int ShareOf(string line, int shares) =>
        Shuffle.ShareOf(Encoding.UTF8.GetBytes(line.Split('\t', '\n')[0]), shares);

    private void Compare(Random random)
    {
        var shares = random.GetItems([1, 3, 64, 512], 1)[0];
        var responses = Enumerable.Range(0, 5).Select(_ => ResponseOf(random)).ToList();
        responses.ForEach(text => Write(text, shares, (uint)random.Next(1, 4), random));
        foreach (var share in responses.SelectMany(LinesOf).GroupBy(line => ShareOf(line, shares)))
        {
            var expected = string.Concat(share);
            using var reader = new StreamReader(Open(share.Key, expected.Length));
            Assert.Equal(expected, reader.ReadToEnd());
        }
    }

    private ShuffleFile Write(string text, int shares, uint node, Random? pieces = null)
    {
        var name = $"file-{_outputs.Count}";
        using var writer = new ShuffleWriter(name, _files.Create(Group, name), shares);
        for (var rest = Encoding.UTF8.GetBytes(text).AsSpan(); !rest.IsEmpty; )
        {
            var count = Math.Min(rest.Length, pieces?.Next(1 << pieces.Next(14)) ?? int.MaxValue);
            writer.Write(rest[..count]);
            rest = rest[count..];
        }

        var file = writer.Complete();
        _outputs.Add(new(_outputs.Count, Slot: 0, node, file));
        return file;
    }

    private ShareStream Open(int share, long bytes)
    {
        var time = TimeProvider.System;
        var health = new BackgroundHealth(
            time,
            new CheckedLoggers().CreateLogger("Waverless.Events")
        );
        var tasks = new BackgroundTasks(time, TaskScheduler.Default, health, time, activity: null);
        var sweep = new ShuffleSweep(_files, _ => null, tasks, default);
        var task = new StageTask
        {
            Run = new("map", "a", Group),
            Function = "reduce",
            Number = share,
            Slot = share,
            Bytes = bytes,
        };
        return new(
            new(_files, sweep, tasks, new(1), bootId: 1) { Peers = this },
            task,
            new([.. _outputs], bytes),
            new(new SimThreads(TaskScheduler.Default))
        );
    }
}
