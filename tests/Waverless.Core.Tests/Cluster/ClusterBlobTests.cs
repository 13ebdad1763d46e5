using Waverless.Kv;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

/// <summary>Blobs whose keys are owned by another node than the writer.</summary>
public sealed class ClusterBlobTests
{
    private readonly ClusterSim _sim = new() { Moves = true };
    private readonly string _app;

    public ClusterBlobTests()
    {
        // Not node 1, because it holds the metadata and cannot be stopped.
        _app = Enumerable
            .Range(0, 100)
            .Select(i => "app-" + i)
            .First(app => _sim.OwnerOf(app) != 1);
    }

    private ClusterSimNode Home => _sim.Nodes[_sim.OwnerOf(_app)];

    private ClusterSimNode Away => _sim.Nodes.Values.First(node => node != Home);

    private ClusterSimNode Other => _sim.Nodes.Values.Last(node => node != Home);

    [DeepRunFact]
    public void A_slow_blob_write_from_another_node_survives_orphan_cleanup_on_the_owner() =>
        Run(async () =>
        {
            var writing = Away.On(() => WriteAsync(Away, "k", pauses: 3, TimeSpan.FromMinutes(8)));

            // The parts differ in size from the chunks. Meanwhile, the owner repeatedly deletes
            // orphaned chunks.
            for (var i = 0; i < 5; i++)
            {
                await _sim.Loop.DelayAsync(300);
                await AbandonAsync(Home);
            }

            Assert.True(await writing);
            Assert.Equal(Bytes, await ReadAsync(Other, "k"));
        });

    [Fact]
    public void A_blob_abandoned_or_replaced_from_another_node_is_deleted_promptly() =>
        Run(async () =>
        {
            await AbandonAsync(Away);
            await _sim.Loop.DelayAsync(5);
            Assert.Equal(0, await RecordsAsync());

            Assert.True(await Away.On(() => WriteAsync(Away, "k")));
            await _sim.Loop.DelayAsync(5);
            var one = await RecordsAsync();
            Assert.True(one > 0);
            foreach (var node in new[] { Other, Home, Away })
            {
                Assert.True(await node.On(() => WriteAsync(node, "k")));
                await _sim.Loop.DelayAsync(5);
                Assert.Equal(one, await RecordsAsync());
            }

            Assert.True((await Away.SetAsync(_app, "k", "no blob")).IsCommitted);
            await _sim.Loop.DelayAsync(5);
            Assert.Equal(0, await RecordsAsync());
        });

    [FullRunFact]
    public void An_unfinished_blob_of_a_crashed_node_is_deleted_when_its_lease_expires() =>
        Run(async () =>
        {
            var away = Away;
            _ = away.On(() => WriteAsync(away, "k", pauses: 1, TimeSpan.FromMinutes(8)));
            await _sim.Loop.DelayAsync(60);
            _sim.Crash(away.Id);
            await _sim.BootAsync(away.Id);
            await AbandonAsync(Home);
            await _sim.Loop.DelayAsync(5);
            Assert.True(await RecordsAsync() > 0);

            await _sim.Loop.DelayAsync(2 * BlobLeases.LeaseDuration.TotalSeconds);
            Assert.Equal(0, await RecordsAsync());
        });

    [FullRunFact]
    public void A_restarted_owner_keeps_a_blob_that_another_node_is_still_writing() =>
        Run(async () =>
        {
            var writing = Away.On(() => WriteAsync(Away, "k", pauses: 1, TimeSpan.FromMinutes(8)));
            await _sim.Loop.DelayAsync(60);
            var home = Home.Id;
            _sim.Crash(home);
            await _sim.BootAsync(home);
            await _sim.Loop.DelayAsync(60);
            await AbandonAsync(Home);
            Assert.True(await writing);
            Assert.Equal(Bytes, await ReadAsync(Other, "k"));
        });

    [FullRunFact]
    public void Blob_writes_in_progress_complete_after_their_shard_moves() =>
        Run(async () =>
        {
            var before = _sim.OwnerOf(_app);
            var home = Home;
            var here = home.On(() => WriteAsync(home, "a", pauses: 1, TimeSpan.FromMinutes(5)));
            var there = Away.On(() => WriteAsync(Away, "b", pauses: 1, TimeSpan.FromMinutes(5)));
            await _sim.Loop.DelayAsync(60);
            await home.On(async () =>
            {
                var departure = home.Node.Cluster!.Moves!.Departure;
                await departure.LeaveAsync(new NodeId(before), CancellationToken.None);
                return true;
            });
            Assert.NotEqual(before, _sim.OwnerOf(_app));
            Assert.True(await here);
            Assert.True(await there);
            Assert.Equal(Bytes, await ReadAsync(Other, "a"));
            Assert.Equal(Bytes, await ReadAsync(Other, "b"));
        });

    // More than one chunk.
    private static byte[] Bytes { get; } =
    [.. Enumerable.Range(0, BlobStore.ChunkBytes * 2 + 17).Select(i => (byte)(i * 31 >> 3))];

    private async Task<bool> WriteAsync(
        ClusterSimNode node,
        string key,
        int pauses = 0,
        TimeSpan pause = default
    )
    {
        var store = node.Store(_app);
        await using var writer = await store.OpenBlobWriteAsync(key);
        var part = Bytes.Length / (pauses + 1);
        for (var i = 0; i <= pauses; i++)
        {
            var end = i == pauses ? Bytes.Length : (i + 1) * part;
            await writer.WriteAsync(Bytes.AsMemory((i * part)..end));
            if (pauses > 0)
            {
                await Task.Delay(pause, _sim.Loop.Clock);
            }
        }

        var blob = await writer.CompleteAsync();
        return (await store.CommitAsync(new KvBatch().SetBlob(blob))).IsCommitted;
    }

    private Task<bool> AbandonAsync(ClusterSimNode node) =>
        node.On(async () =>
        {
            await using var writer = await node.Store(_app).OpenBlobWriteAsync("left");
            await writer.WriteAsync(Bytes);
            return true;
        });

    private Task<byte[]> ReadAsync(ClusterSimNode node, string key) =>
        node.On(async () =>
        {
            using var reader = await node.Store(_app).OpenBlobReadAsync(key);
            using var into = new MemoryStream();
            await reader!.CopyToAsync(into);
            return into.ToArray();
        });

    private Task<int> RecordsAsync() =>
        Home.On(async () =>
        {
            var all = KvRange.Prefix("blob/");
            var partition = new PartitionId(_app, 0);
            var how = ReadOptions.System;
            return (await Home.Engine.ScanAsync(partition, all, how, default)).Entries.Count;
        });

    private void Run(Func<Task> story)
    {
        _sim.App(_app).Function("f", f => f.Reads("k").Writes("k"), _ => Task.CompletedTask);
        _sim.Run(story);
    }
}
