using Waverless.Apps;
using Waverless.Events;
using Waverless.Hosting;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Kv;

/// <summary>Messages above 1 MiB, whose payloads are stored as blobs.</summary>
public sealed class LargePayloadTests
{
    private const int Large = MessageLimits.PayloadBytesMax + 1;

    private static readonly MessageOptions Later = new() { Delay = TimeSpan.FromMinutes(5) };
    private static readonly byte[][] Contents = [.. Enumerable.Range(0, 4).Select(CreateContent)];

    private readonly Sim _sim = new() { Settings = new() { Kv = NodeLimits.OfBuiltInEngines } };

    // The index in Contents of each payload that a run has received, or -1.
    private readonly List<int> _received = [];
    private bool _fails;

    public LargePayloadTests() => Declare(_sim.App("shop"), _sim.App("mail"));

    [Fact]
    public void Only_a_payload_above_1_MiB_waits_as_a_blob() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("shop").EnqueueAsync("take", new byte[Large - 1], Later);
            Assert.Equal(0, await CountAsync(node.Engine, "blob/"));

            await node.Store("shop").EnqueueAsync("take", Contents[1], Later);

            Assert.Equal(1, await CountAsync(node.Engine, "blob/o/"));
            await _sim.DelayAsync(300_000);
            await SettleAsync(node);
            Assert.Equal([-1, 1], _received);
        });

    [Fact]
    public void Equal_payloads_share_a_blob_until_the_last_of_their_messages_has_run() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("shop").EnqueueAsync("take", Contents[0], Later);
            await node.Store("shop").EnqueueAsync("take", Contents[0]);
            await _sim.DelayAsync(5_000);

            Assert.Equal([0], _received);
            Assert.Equal(1, await CountAsync(node.Engine, "blob/o/"));
            await _sim.DelayAsync(300_000);
            await SettleAsync(node);
            Assert.Equal([0, 0], _received);
        });

    [Fact]
    public void A_failed_condition_a_duplicate_and_a_merged_message_leave_no_blob() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var store = node.Store("shop");
            var once = new MessageOptions { IdempotencyKey = "once" };
            var quiet = TimeSpan.FromSeconds(5);
            var merged = new MessageOptions { Debounce = new("key", quiet, 2 * quiet) };
            var refused = new KvBatch().Enqueue("take", Contents[0]);
            refused.Commit.RequirePresent("absent"u8);

            Assert.Equal(0, (await store.CommitAsync(refused)).FailedCondition);
            await store.EnqueueAsync("take", Contents[1], once);
            await store.EnqueueAsync("take", Contents[1], once);
            await store.EnqueueAsync("take", Contents[2], merged);
            await store.EnqueueAsync("take", Contents[3], merged);

            await SettleAsync(node);
            Assert.Equal([1, 3], _received);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [ExpectsLog(Faults.Functions)]
    public void A_dead_letter_keeps_its_payload_through_a_restart_until_it_goes(bool replays) =>
        _sim.Run(async () =>
        {
            _fails = true;
            var node = await _sim.BootAsync();
            await node.Store("shop").EnqueueAsync("relay", Contents[2]);
            await _sim.DelayAsync(5_000);
            node.Crash();
            node = await _sim.BootAsync();
            await _sim.DelayAsync(5_000);
            var letter = Assert.Single(await node.DeadAsync("mail", "take"));
            Assert.Equal((0, Large), (letter.Payload.Length, letter.ObjectBytes));
            _fails = false;

            var letters = node.Node.DeadLetters;
            await (replays ? letters.ReplayAllAsync(new()) : letters.DropAllAsync(new()));

            await SettleAsync(node);
            Assert.Equal(replays ? [2] : [], _received);
        });

    [Fact]
    public void Each_large_event_of_a_batch_runs_alone_with_its_payload() =>
        _sim.Run(async () =>
        {
            _sim.Apps[0].With("take", function => function with { Batch = new(10, default) });
            var node = await _sim.BootAsync();
            var batch = new KvBatch();
            Array.ForEach(Contents, content => batch.Enqueue("take", content));

            await node.Store("shop").CommitAsync(batch);

            await SettleAsync(node);
            Assert.Equal([0, 1, 2, 3], _received.Order());
        });

    [Fact]
    public void A_stream_is_compared_by_its_content_and_refused_above_the_limit_for_bodies() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var once = new MessageOptions { IdempotencyKey = "once" };
            ValueTask<CommitResult> SendAsync(string function, byte[] bytes) =>
                node.Store("shop").EnqueueStreamAsync(function, new MemoryStream(bytes), once);

            await SendAsync("take", Contents[0]);
            await SendAsync("take", Contents[0]);
            var other = await SendAsync("take", Contents[1]).OrRefusalAsync();
            var larger = await SendAsync("narrow", new byte[2 * Large]).OrRefusalAsync();

            Assert.Equal(CommitRejection.IdempotencyKeyReused, other.Rejection);
            Assert.Contains(
                $"more than {Large} bytes. Raise",
                larger.Reason,
                StringComparison.Ordinal
            );
            await SettleAsync(node);
            Assert.Equal([0], _received);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [ExpectsLog(Faults.Store)]
    public void A_kill_at_any_commit_loses_no_accepted_payload_and_leaves_no_blob(bool isAfter) =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var kills = 0;
            for (var isKilled = true; isKilled; kills++)
            {
                var commits = 0;
                var mark = $"sent_{kills}";
                var store = node.Store("shop");
                bool Kills(PartitionId partition, Commit commit) => commits++ == kills;
                node.Engine.CrashAfter = isAfter ? Kills : null;
                node.Engine.CrashBefore = isAfter ? null : Kills;
                _received.Clear();

                _ = store
                    .CommitAsync(new KvBatch().Set(mark, []).Enqueue("relay", Contents[1]))
                    .AsTask();
                await _sim.DelayAsync(5_000);
                isKilled = node.IsDead;
                node.Engine.CrashAfter = node.Engine.CrashBefore = null;
                node = isKilled ? await _sim.BootAsync() : node;

                await SettleAsync(node);
                var isAccepted = await node.Store("shop").GetTextAsync(mark) is not null;
                Assert.Equal(isAccepted ? [1] : [], _received.Distinct());
            }

            Assert.True(kills > 8, $"{kills} kills");
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [ExpectsLog(Faults.Functions)]
    public void Delayed_and_retrying_payloads_follow_a_repartitioning(bool isDelayed) =>
        _sim.Run(async () =>
        {
            _fails = true;
            _sim.Apps[0] = Shop(partitions: 1);
            var node = await _sim.BootAsync();
            await node.Store("shop").SetTextAsync("cart_1", "tea");
            foreach (var (index, content) in Contents.Index())
            {
                var options = (isDelayed ? Later : new()) with { OrderingKey = $"{index}" };
                await node.Store("shop").EnqueueAsync("take", content, options);
            }

            await _sim.DelayAsync(1_000);
            await node.Node.Deployer.DeployAsync(_sim.Runtime.Version(Shop(8)), default);
            await _sim.UntilAsync(() => !node.Node.Layouts.Changes.Any());
            await _sim.DelayAsync(20_000);
            _fails = false;

            Assert.Equal(8, node.Node.Catalog.Current.Apps["shop"].Partitions.Count);
            Assert.Equal(Contents.Length, await CountAsync(node.Engine, "blob/o/"));
            var first = new RecordReader(node.Engine, new("shop", 0));
            Assert.InRange((await first.ReadRangeAsync(BlobKeys.Owners(), default)).Count, 0, 3);
            await _sim.DelayAsync(600_000);
            await SettleAsync(node);
            Assert.Equal([0, 1, 2, 3], _received.Order());

            TestApp Shop(int partitions) =>
                new TestApp("shop") { Partitions = partitions }
                    .Function("put", f => f.Rpc().Writes("cart_{}"), _ => Task.CompletedTask)
                    .Function("take", f => f.OnMessage().Retry(5, Later.Delay, Later.Delay), Take);
        });

    [Fact]
    public void A_payload_passes_between_nodes_and_is_deleted_on_each()
    {
        var cluster = new ClusterSim();
        Declare(cluster.App("shop"), cluster.App("mail"));
        cluster.Apps[0].On("relay", new() { NodeIds = [(int)cluster.OwnerOf("shop") % 3 + 1] });
        cluster.Run(async () =>
        {
            foreach (var (index, node) in cluster.Nodes.Values.Index())
            {
                await node.On(() =>
                    node.Store("shop").EnqueueAsync("relay", Contents[index]).AsTask()
                );
            }

            await cluster.UntilAsync(() => _received.Count == cluster.Nodes.Count);
            await cluster.Loop.DelayAsync(10);

            Assert.Equal(Enumerable.Range(0, cluster.Nodes.Count), _received.Order());
            foreach (var node in cluster.Nodes.Values)
            {
                Assert.Equal(0, await node.On(() => CountAsync(node.Engine, "blob/")));
                Assert.Equal(0, await node.On(() => CountAsync(node.Engine, PayloadKeys.Prefix)));
            }
        });
    }

    [Fact]
    public void A_reference_is_a_required_field_of_its_record()
    {
        var reference = new PayloadRef(PayloadKeys.Of([], "acme"), Large, IsAttachment: true);
        var encoded = new EventRecord { Kind = EventKind.Message, Stored = reference }.ToBytes();
        var fields = encoded.AsSpan(encoded.Length - reference.Encode().Length - 2);

        Assert.Equal(reference, EventRecord.Decode(encoded)!.Stored);
        Assert.NotNull(ContextCodec.Decode(fields, recordTags: ulong.MaxValue));
        Assert.Null(ContextCodec.Decode(fields));
    }

    private static byte[] CreateContent(int seed)
    {
        var content = new byte[Large];
        new Random(seed).NextBytes(content);
        return content;
    }

    private static async Task<int> CountAsync(IStorageEngine engine, string prefix)
    {
        var count = 0;
        foreach (var partition in engine.Partitions.Where(one => one.App is "shop" or "mail"))
        {
            var range = KvRange.Prefix(prefix);
            count += (await engine.ScanAsync(partition, range, ReadOptions.System, default))
                .Entries
                .Count;
        }

        return count;
    }

    /// <summary>Waits for all messages, and checks that no record of a payload remains.</summary>
    private async Task SettleAsync(SimNode node)
    {
        await _sim.DelayAsync(20_000);
        await node.DrainedAsync("shop", "mail");
        Assert.Equal(0, await CountAsync(node.Engine, PayloadKeys.Prefix));
        Assert.Equal(0, await CountAsync(node.Engine, "blob/"));
    }

    private void Declare(TestApp shop, TestApp mail)
    {
        shop.Function("take", f => f.OnMessage(), Take)
            .Function("narrow", f => f.OnMessage().Body(Large), Take)
            .Function(
                "relay",
                f => f.OnMessage().Sends("mail/take"),
                call => call.CommitAsync(new KvBatch().Enqueue("mail/take", PayloadOf(call).Span))
            );
        mail.Function("take", f => f.OnMessage().Retry(attempts: 1), Take);
    }

    private static ReadOnlyMemory<byte> PayloadOf(ScriptCall call) =>
        Assert.Single(call.Invocation.Events).Payload;

    private Task Take(ScriptCall call)
    {
        if (_fails)
        {
            throw new InvalidOperationException("The receiver fails.");
        }

        var payload = PayloadOf(call);
        _received.Add(Array.FindIndex(Contents, one => payload.Span.SequenceEqual(one)));
        return Task.CompletedTask;
    }
}
