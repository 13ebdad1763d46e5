using Waverless.Cluster.Moves;
using Waverless.Kv;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;
using Waverless.Storage.Apply;
using Waverless.Storage.Objects;

namespace Waverless.Cluster;

/// <summary>The objects of blobs, while nodes crash and partitions move.</summary>
[ExpectsLog(Faults.Peers | Faults.Store | Faults.Database, LogId.MoveFailed)]
public sealed class ClusterObjectTests
{
    private const int Bytes = (2 * BlobStore.ChunkBytes) + 17;

    private static readonly string[] Apps = ["a", "b", "c", "d", "e", "f"];

    // For each app and key, the seeds of the contents that the key can have. 0 is no blob.
    private readonly Dictionary<(string App, string Key), HashSet<int>> _possible = [];
    private ClusterSim _sim = null!;
    private int _writes;

    public static TheoryData<string, int> Runs =>
        [
            .. from place in (string[])["folder", "bucket", "database"]
            from seed in Enumerable.Range(TestSeed.Value % 1_000_000, DeepRun.Choose(1, 20))
            select (place, seed),
        ];

    [FullRunTheory]
    [MemberData(nameof(Runs))]
    public void Crashes_and_moves_leave_every_blob_whole_and_no_orphan(string place, int seed)
    {
        Create(place, seed);
        var random = _sim.Loop.Random;
        _sim.Run(async () =>
        {
            await _sim.Loop.DelayAsync(20);
            _sim.Bucket?.LostResponses = 0.1;
            for (var round = 0; round < 6; round++)
            {
                var writes = Task.WhenAll(
                    Apps.Select(app => ChangeAsync(app, $"k_{random.Next(2)}"))
                );
                await _sim.Loop.DelayAsync(random.NextDouble() * (place == "folder" ? 0.004 : 0.1));
                var victim = (uint)random.Next(2, 4);
                _sim.Crash(victim);
                await _sim.BootAsync(victim);
                await writes;
                await _sim.Loop.DelayAsync(20);
            }

            _sim.Bucket?.LostResponses = 0;
            await MoveAsync(place);
            await AssertBlobsAsync();
            await AssertNoOrphansAsync();
        });
    }

    [FullRunTheory]
    [InlineData("folder")]
    [InlineData("database")]
    public void A_repartitioning_moves_the_objects_and_an_erasure_reaches_the_earlier_ones(
        string place
    )
    {
        Create(place, seed: 1, nodes: 1);
        _sim.Run(async () =>
        {
            await _sim.Loop.DelayAsync(20);
            var keys = Enumerable.Range(0, 6).Select(number => $"k_{number}").ToList();
            foreach (var key in keys)
            {
                await ChangeAsync("a", key, mayDelete: false);
            }

            _sim.Apps[0].Partitions = 4;
            await _sim.LeaveAsync(1);
            var node = await _sim.BootAsync(1);
            await _sim.Loop.DelayAsync(60);
            Assert.Equal(4, node.Node.Catalog.Current.Apps["a"].Partitions.Count);
            await AssertBlobsAsync();

            foreach (var key in keys)
            {
                var erased = await node.On(async () => await node.Store("a").EraseAsync(key));
                Assert.True(erased.IsCommitted, erased.Reason);
            }

            Assert.Empty(await NamesInAsync(_sim.Bucket ?? (IObjectStore)_sim.DiskOf(1).Objects!));
        });
    }

    [FullRunFact]
    public void A_bucket_gets_one_request_for_each_object_and_deletes_it_after_the_retention()
    {
        Create("bucket", seed: 1, nodes: 1);
        _sim.Loop.Run(
            async () =>
            {
                await _sim.BootAsync(1);
                await ChangeAsync("a", "k_0", mayDelete: false);
                await ChangeAsync("a", "k_0", mayDelete: false);
                var reads = _sim.Bucket!.Reads;
                await AssertBlobsAsync();
                Assert.Equal(reads + 1, _sim.Bucket.Reads);
                Assert.Equal(2, (await NamesInAsync(_sim.Bucket)).Count);

                await _sim.Loop.DelayAsync(ObjectExpiry.Interval.TotalSeconds + 1);

                Assert.Single(await NamesInAsync(_sim.Bucket));
            },
            2 * ObjectExpiry.Interval
        );
    }

    private static byte[] Content(int seed)
    {
        var content = new byte[Bytes];
        new Random(seed).NextBytes(content);
        return content;
    }

    private static async Task<List<string>> NamesInAsync(IObjectStore store) =>
        await store
            .ListAsync("", default)
            .Select(entry => entry.Name)
            .Where(name => !name.EndsWith("/partition", StringComparison.Ordinal))
            .ToListAsync();

    private void Create(string place, int seed, int nodes = 3)
    {
        _sim = new ClusterSim(
            seed,
            nodes,
            place == "database" ? loop => new SimDatabase(loop) : null
        )
        {
            Moves = place != "database",
            HasObjectFolders = true,
            Settings = new() { ObjectRetention = TimeSpan.FromSeconds(30) },
        };
        _sim.Bucket = place == "folder" ? null : new SimBucket(_sim.Loop);
        foreach (var app in Apps)
        {
            _sim.App(app).Function("f", f => f.Rpc().Writes("k_{}"), _ => Task.CompletedTask);
        }
    }

    private async Task ChangeAsync(string app, string key, bool mayDelete = true)
    {
        var seed = mayDelete && _sim.Loop.Random.Next(5) == 0 ? 0 : ++_writes;
        _possible.TryAdd((app, key), [0]);
        _possible[(app, key)].Add(seed);
        var store = _sim.Nodes[1].Store(app);
        try
        {
            var result = await _sim.Nodes[1]
                .On(async () =>
                    seed == 0
                        ? await store.CommitAsync(new KvBatch().Delete(key))
                        : await store.SetBlobAsync(key, new MemoryStream(Content(seed)))
                );
            if (result.IsCommitted)
            {
                _possible[(app, key)] = [seed];
            }
        }
        catch (KvWriteException) when (mayDelete)
        {
            // The owner has crashed, or the bucket has failed.
        }
    }

    /// <summary>Lets a node join and another leave. Without a database, a move is interrupted.</summary>
    private async Task MoveAsync(string place)
    {
        await _sim.JoinAsync(4);
        await _sim.Loop.DelayAsync(60);
        if (place == "database")
        {
            await _sim.LeaveAsync(2);
            await _sim.Loop.DelayAsync(30);
            return;
        }

        var source = Apps.Select(app => _sim.OwnerOf(app)).First(owner => owner != 1);
        var step = (MoveStep)_sim.Loop.Random.Next((int)MoveStep.Copied, (int)MoveStep.Deleted + 1);
        _sim.DiesAt = (node, passed) => node == source && passed == step;
        var first = _sim.Nodes[1];
        var leaving = LeaveAsync();
        await _sim.UntilAsync(() => !_sim.IsAlive(source));
        _sim.DiesAt = null;
        await _sim.BootAsync(source);

        // The restart has put the node back in service.
        await Record.ExceptionAsync(() => leaving);
        await _sim.Loop.DelayAsync(20);
        await LeaveAsync();
        await _sim.Loop.DelayAsync(60);
        Assert.DoesNotContain(Apps, app => _sim.OwnerOf(app) == source);

        Task LeaveAsync() =>
            first.Scheduler.Start(() =>
                first.Node.Cluster!.Moves!.Departure.LeaveAsync(new NodeId(source), default)
            );
    }

    private async Task AssertBlobsAsync()
    {
        var node = _sim.Nodes[1];
        foreach (var ((app, key), seeds) in _possible)
        {
            var content = await node.On(async () =>
            {
                using var reader = await node.Store(app).OpenBlobReadAsync(key);
                using var into = new MemoryStream();
                await (reader?.CopyToAsync(into) ?? Task.CompletedTask);
                return into.ToArray();
            });
            Assert.Contains(seeds, seed => content.SequenceEqual(seed == 0 ? [] : Content(seed)));
        }
    }

    private async Task AssertNoOrphansAsync()
    {
        await _sim.Loop.DelayAsync(60);
        foreach (var node in _sim.Nodes.Values)
        {
            await node.Scheduler.Start(() =>
            {
                node.Node.Writes.ObjectExpiry!.Start();
                return Task.CompletedTask;
            });
        }

        await _sim.Loop.DelayAsync(10);
        HashSet<string> referenced = [];
        foreach (var id in _sim.Nodes.Keys)
        {
            var names = ReferencesOf(id);
            referenced.UnionWith(names);
            Assert.Equal(
                _sim.Bucket is null ? names : [],
                await NamesInAsync(_sim.DiskOf(id).Objects!)
            );
        }

        Assert.NotEmpty(referenced);
        if (_sim.Bucket is { } bucket)
        {
            Assert.Equal(referenced.Order(StringComparer.Ordinal), await NamesInAsync(bucket));
        }
    }

    private List<string> ReferencesOf(uint node)
    {
        SortedSet<string> names = new(StringComparer.Ordinal);
        foreach (var (key, value) in _sim.DiskOf(node).Volume.Records)
        {
            if (
                key is [_, _, _, _, (byte)KeySpace.Records, .. var name]
                && ChunkRun.IsContent(name)
            )
            {
                var chunk = ChunkReference.In(value);
                Assert.True(
                    chunk is not null || value.Length < BlobStore.ChunkBytes,
                    "A chunk has no object."
                );
                var number = System.Buffers.Binary.BinaryPrimitives.ReadUInt32BigEndian(key);
                names.UnionWith(chunk is { } found ? [found.Object.NameIn(number)] : []);
            }
        }

        return [.. names];
    }
}
