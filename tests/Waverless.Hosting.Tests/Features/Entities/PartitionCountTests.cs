using System.Buffers;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Hosting.Support;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Hosting.Entities;

/// <summary>Host code gets the same results for any number of partitions.</summary>
public sealed class PartitionCountTests
{
    private static readonly string[] Prefixes =
    [
        "",
        "ticket_",
        "ticket_t1",
        "ticket_t1_",
        "plain",
        "x",
    ];

    [Theory]
    [InlineData(false, 1)]
    [InlineData(false, 2)]
    [InlineData(true, 1)]
    [InlineData(true, 2)]
    public async Task Random_operations_give_the_same_results_for_1_and_16_partitions(
        bool isKeyed,
        int seed
    )
    {
        await using var one = await StartAsync(isKeyed, 1);
        await using var many = await StartAsync(isKeyed, 16);
        Assert.Equal(16, await many.Store("desk").GetPartitionCountAsync());

        for (var step = 0; step < 150; step++)
        {
            Assert.Equal(
                await RunAsync(one.Store("desk"), new Random((seed * 1_000) + step)),
                await RunAsync(many.Store("desk"), new Random((seed * 1_000) + step))
            );
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Operations_that_need_one_commit_order_throw_for_16_partitions(bool isKeyed)
    {
        await using var node = await StartAsync(isKeyed, 16);
        var store = node.Store("desk");

        await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await store.GetRevisionAsync()
        );
        await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await store.WatchAsync().FirstAsync()
        );
        await Assert.ThrowsAsync<KvWriteException>(async () =>
            await store.CommitManyAsync(
                [0],
                (batch, _) => Keys().ForEach(key => batch.Set(key, "v"u8))
            )
        );
    }

    [Fact]
    public async Task A_loop_over_the_partitions_of_a_manifest_finds_each_key_once()
    {
        await using var node = await StartAsync(isKeyed: false, 16);
        var store = node.Store("desk");
        await store.CommitManyAsync(Keys(), (batch, key) => batch.Set(key, "v"u8));
        var all = KvRange.Prefix("");

        var found = new List<string>();
        for (var number = 0; number < 16; number++)
        {
            var entries = (await store.ScanAsync(all, number)).Entries;
            var page = await store.ScanAsync(new KvScan { Range = all, Partition = number });
            Assert.Equal(Describe(entries), Describe(page.Entries));
            Assert.Equal(
                await store.GetPartitionRevisionAsync(number),
                await store.GetRevisionAsync(number)
            );
            Assert.Equal(entries.Count, await store.DeleteRangeAsync(all, number));
            found.AddRange(entries.Select(entry => $"{entry.Key}"));
        }

        Assert.Equal(Keys().Order(), found.Order());
    }

    [Fact]
    public async Task A_decorator_that_lacks_the_newer_overloads_scans_all_partitions()
    {
        await using var node = await StartAsync(isKeyed: false, 16);
        await node.Store("desk").CommitManyAsync(Keys(), (batch, key) => batch.Set(key, "v"u8));
        IKvStore decorated = new Decorator(node.Store("desk"));

        Assert.Equal(Keys().Count, (await decorated.ScanAsync(KvRange.Prefix(""))).Entries.Count);
    }

    private static List<string> Keys() =>
        [.. Enumerable.Range(0, 60).Select(id => $"ticket_t{id}_1")];

    private static async Task<TestNode> StartAsync(bool isKeyed, int partitions)
    {
        if (isKeyed)
        {
            return await TestNode.StartAsync(waverless =>
                waverless
                    .UseMemory()
                    .ConfigureApp("desk", app => app.Partitions(partitions))
                    .AddFunction(
                        "desk/run",
                        (string tenant) => { },
                        f => f.Post().PartitionBy("tenant").Writes("ticket_{tenant}_{}")
                    )
            );
        }

        var node = await TestNode.StartAsync(waverless =>
            waverless.UseMemory().AddRuntime(new CountedRuntime())
        );
        var manifest = $$"""
            partition: {{partitions}}
            fns:
              run:
                rpc:
                kvs:
                  ticket_{}_{}: {ops: [get, set], partition: 0}
            """;
        await node
            .Services.GetRequiredService<IApps>()
            .DeployAsync(
                "desk",
                AppSource.FromFiles([
                    new("app.yaml", Encoding.UTF8.GetBytes(manifest)),
                    new("app.jar", new byte[1]),
                ])
            );
        return node;
    }

    private static async Task<string> RunAsync(IKvStore store, Random random)
    {
        string Key() =>
            random.Next(8) == 0
                ? $"plain{random.Next(5)}"
                : $"ticket_t{random.Next(30)}_{random.Next(3)}";
        var range = KvRange.Prefix(Prefixes[random.Next(Prefixes.Length)], random.Next(1, 25)) with
        {
            Reverse = random.Next(2) == 0,
        };
        var keys = Enumerable.Range(0, 20).Select(_ => Key()).ToList();
        var value = $"{random.Next()}";
        switch (random.Next(10))
        {
            case 0 or 1:
                await store.CommitManyAsync(
                    keys,
                    (batch, key) => batch.Set(key, Encoding.UTF8.GetBytes(value))
                );
                return "";
            case 2:
                return $"{await store.DeleteRangeAsync(range)}";
            case 3:
                var whole = KvRange.Prefix(random.Next(2) == 0 ? "ticket_t2" : "");
                return $"{await store.DeleteRangeAsync(whole)}";
            case 4:
                var page = await store.ScanAsync(range);
                return $"{Describe(page.Entries)} {page.Next}";
            case 5:
                return await ScanAllAsync(store, new KvScan { Range = range });
            case 6:
                var entries = await store.GetManyAsync([.. keys.Select(key => (KvKey)key)]);
                return Describe(entries.OfType<KvEntry>());
            case 7:
                await using (await store.LockAsync(keys[0]))
                {
                    await store.SetTextAsync(keys[0], value);
                    return $"{(await store.EraseAsync(keys[1])).Status} {await store.GetTextAsync(keys[0])}";
                }
            case 8:
                using (var content = new MemoryStream(Encoding.UTF8.GetBytes(value)))
                {
                    await store.SetBlobAsync("ticket_blob_1", content);
                    using var blob = await store.OpenBlobReadAsync("ticket_blob_1");
                    await store.CommitAsync(new KvBatch().Delete("ticket_blob_1"));
                    return $"{blob!.Length}";
                }
            default:
                return await ScanAllAsync(store, new KvScan { Range = KvRange.Prefix("") });
        }
    }

    private static async Task<string> ScanAllAsync(IKvStore store, KvScan scan)
    {
        var pages = new StringBuilder();
        do
        {
            var page = await store.ScanAsync(scan);
            pages.AppendLine(Describe(page.Entries));
            scan = scan with { Continuation = page.Continuation };
        } while (scan.Continuation is not null);

        return pages.ToString();
    }

    private static string Describe(IEnumerable<KvEntry> entries) =>
        string.Join(
            ' ',
            entries.Select(entry => $"{entry.Key}={Encoding.UTF8.GetString(entry.Value.Span)}")
        );

    private sealed class Decorator(IKvStore inner) : IKvStore
    {
        public string App => inner.App;

        public ValueTask<KvPage> ScanAsync(KvRange range, int partition, CancellationToken ct) =>
            inner.ScanAsync(range, partition, ct);

        public ValueTask<KvScanPage> ScanAsync(KvScan scan, CancellationToken ct) => default;

        public ValueTask<KvRead> GetAsync(
            KvKey key,
            IBufferWriter<byte> into,
            CancellationToken ct
        ) => default;

        public ValueTask<KvBlobWriter> OpenBlobWriteAsync(KvKey key, CancellationToken ct) =>
            default;

        public ValueTask<KvBlobReader?> OpenBlobReadAsync(KvKey key, CancellationToken ct) =>
            default;

        public ValueTask<CommitResult> CommitAsync(KvBatch batch, CancellationToken ct) => default;

        public ValueTask<KvLock> LockAsync(
            KvKey key,
            LockMode mode,
            TimeSpan? lease,
            CancellationToken ct
        ) => default;

        public IAsyncEnumerable<KvChange> WatchAsync(
            Revision after,
            int partition,
            CancellationToken ct
        ) => inner.WatchAsync(after, partition, ct);
    }
}
