using System.Buffers;
using System.Diagnostics.Metrics;
using Google.Protobuf;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Routing;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster.Spreading;

public sealed class ValueCacheTests
{
    [FullRunTheory]
    [InlineData(500_000, false, 1)]
    [InlineData(3_000_000, true, 1)]
    [InlineData(500_000, false, 8)]
    [InlineData(3_000_000, true, 8)]
    public void An_unchanged_value_crosses_the_network_once(
        int length,
        bool isBlob,
        int concurrent
    ) =>
        Run(
            new(),
            async (_, owner, reader) =>
            {
                using var fetched = new FetchedBytes(reader);
                var model = BytesOf(length, seed: 1);
                await SetAsync(owner, "model", model, isBlob);
                for (var round = 0; round < 3; round++)
                {
                    var reads = Enumerable
                        .Range(0, concurrent)
                        .Select(_ => GetAsync(reader, "model"));
                    Assert.All(await Task.WhenAll(reads), read => Assert.Equal(model, read.Bytes));
                }

                Assert.InRange(fetched.Count, length, length + 4096);
            }
        );

    [Fact]
    public void Values_that_are_read_once_stay_within_their_share_and_displace_no_shared_value() =>
        Run(
            new() { Settings = new() { CachedBytesMax = 400_000 } },
            async (_, owner, reader) =>
            {
                await SetAsync(owner, "model", BytesOf(50_000, seed: 0));
                await GetAsync(reader, "model");
                await GetAsync(reader, "model");
                for (var n = 0; n < 40; n++)
                {
                    await SetAsync(owner, $"part{n}", BytesOf(20_000, n));
                    await GetAsync(reader, $"part{n}");
                }

                Assert.InRange(CacheOf(reader).Bytes, 50_000, 151_000);
                using var fetched = new FetchedBytes(reader);
                await GetAsync(reader, "model");
                Assert.Equal(0, fetched.Count);

                // A value that has left its trial is kept when it is fetched again.
                for (var n = 0; n < 40; n++)
                {
                    await GetAsync(reader, $"part{n}");
                    Assert.InRange(CacheOf(reader).Bytes, 0, 400_000);
                }

                Assert.InRange(CacheOf(reader).Bytes, 280_000, 400_000);
            }
        );

    [Fact]
    public void An_unused_value_leaves_the_memory() =>
        Run(
            new(),
            async (sim, owner, reader) =>
            {
                await SetAsync(owner, "model", BytesOf(50_000, seed: 0));
                await GetAsync(reader, "model");
                Assert.NotEqual(0, CacheOf(reader).Bytes);

                await sim.Loop.DelayAsync(ValueCache.IdleTimeout + TimeSpan.FromSeconds(1));
                Assert.Equal(0, CacheOf(reader).Bytes);
            }
        );

    [Fact]
    public void A_value_with_the_same_revision_number_in_another_history_is_not_current()
    {
        var bytes = BytesOf(5000, seed: 1);
        var cached = new CachedValue(
            new("shop", 0, KeyArea.Data, "model"),
            7,
            ByteString.CopyFrom(bytes)
        );
        var request = new GetRequest { CachedNumber = cached.Number, CachedDigest = cached.Digest };

        Assert.True(CachedValue.IsCurrent(request, new(true, 7, 5000), bytes));
        Assert.False(CachedValue.IsCurrent(request, new(true, 7, 5000), BytesOf(5000, seed: 2)));
        Assert.False(CachedValue.IsCurrent(request, new(true, 8, 5000), bytes));
        Assert.False(CachedValue.IsCurrent(new(), KvRead.Absent, []));
    }

    [Fact]
    public async Task The_cache_forgets_the_oldest_values_that_have_left_the_trial()
    {
        using var meters = new TestMeters();
        var cache = new ValueCache(16_000, TimeProvider.System, meters);
        var reply = new GetReply
        {
            Found = true,
            Number = 1,
            Value = ByteString.CopyFrom(new byte[5000]),
        };
        async Task ReadAsync(int n)
        {
            using var read = await cache.BeginReadAsync(
                new("shop", 0),
                KeyArea.Data,
                $"{n}",
                default
            );
            cache.Resolve(read, reply);
        }

        for (var n = 0; n <= ValueCache.RememberedMax; n++)
        {
            await ReadAsync(n);
        }

        await ReadAsync(0);
        Assert.Equal(0, cache.Bytes);
        await ReadAsync(2);
        Assert.NotEqual(0, cache.Bytes);
    }

    [FullRunTheory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Cached_reads_equal_the_reads_of_the_owner_under_random_changes(int seed) =>
        Run(
            new(seed, nodes: 2) { Settings = new() { CachedBytesMax = 2_000_000 } },
            async (sim, owner, reader) =>
            {
                var random = new Random(seed);
                var backup = sim.CopyDisk(owner.Id);
                for (var step = 0; step < 300; step++)
                {
                    var key = $"k{random.Next(4)}";
                    var bytes = BytesOf(
                        random.GetItems([10, 5000, 5000, 300_000], 1)[0],
                        random.Next(3)
                    );
                    switch (random.Next(30))
                    {
                        case < 6:
                            await SetAsync(owner, key, bytes, isBlob: random.Next(3) == 0);
                            break;
                        case < 8:
                            await CommitAsync(owner, new KvBatch().Delete(key));
                            break;
                        case < 10:
                            await CommitAsync(
                                owner,
                                new KvBatch().Set(key, bytes, TimeSpan.FromSeconds(1))
                            );
                            await GetAsync(reader, key);
                            await sim.Loop.DelayAsync(1.5);
                            break;
                        case 10:
                            backup = sim.CopyDisk(owner.Id);
                            break;
                        case 11:
                            sim.Crash(owner.Id);
                            sim.SetDisk(owner.Id, backup.Copy());
                            owner = await sim.BootAsync(owner.Id);
                            await sim.ConvergedAsync();
                            break;
                    }

                    var plain = await GetAsync(owner, key);
                    foreach (
                        var read in await Task.WhenAll(GetAsync(reader, key), GetAsync(reader, key))
                    )
                    {
                        Assert.Equal(plain.Read, read.Read);
                        Assert.Equal(plain.Bytes, read.Bytes);
                    }
                }
            }
        );

    private static void Run(
        ClusterSim sim,
        Func<ClusterSim, ClusterSimNode, ClusterSimNode, Task> story
    )
    {
        sim.App("shop").Function("any", f => f.Reads("{}").Writes("{}"), _ => Task.CompletedTask);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var owner = sim.Nodes[sim.OwnerOf("shop")];
            await story(sim, owner, sim.Other(owner.Id));
        });
    }

    private static ValueCache CacheOf(ClusterSimNode node) =>
        ((ClusterConnection)node.Node.Connection!).Cache;

    private static byte[] BytesOf(int length, int seed)
    {
        var bytes = new byte[length];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }

    private static async Task CommitAsync(ClusterSimNode node, KvBatch batch) =>
        Assert.True(
            (await node.On(async () => await node.Store("shop").CommitAsync(batch))).IsCommitted
        );

    private static Task SetAsync(
        ClusterSimNode node,
        string key,
        byte[] bytes,
        bool isBlob = false
    ) =>
        isBlob
            ? node.On(async () =>
                await node.Store("shop").SetBlobAsync(key, new MemoryStream(bytes))
            )
            : CommitAsync(node, new KvBatch().Set(key, bytes));

    private static Task<(KvRead Read, byte[] Bytes)> GetAsync(ClusterSimNode node, string key) =>
        node.On(async () =>
        {
            var into = new ArrayBufferWriter<byte>();
            var read = await node.Store("shop").GetAsync(key, into);
            return (read, into.WrittenSpan.ToArray());
        });

    /// <summary>Counts the bytes of the values that a node receives.</summary>
    private sealed class FetchedBytes : IDisposable
    {
        private readonly MeterListener _listener = new();

        public FetchedBytes(ClusterSimNode node)
        {
            _listener.InstrumentPublished = (instrument, listener) =>
            {
                if (
                    instrument.Name == "waverless.cluster.read.bytes"
                    && instrument.Meter.Scope == node.Meters
                )
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            };
            _listener.SetMeasurementEventCallback<long>(
                (_, bytes, tags, _) => Count += tags[0].Value is "network" ? bytes : 0
            );
            _listener.Start();
        }

        public long Count { get; private set; }

        public void Dispose() => _listener.Dispose();
    }
}
