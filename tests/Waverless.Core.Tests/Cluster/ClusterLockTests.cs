using System.Globalization;
using System.Text;
using Waverless.Kv;
using Waverless.Locks;
using Waverless.Messaging.Memory;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

/// <summary>Locks of keys that are owned by another node than the holder of the lock.</summary>
public sealed class ClusterLockTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ClusterSim _sim = new() { Moves = true };
    private readonly string _app;

    public ClusterLockTests()
    {
        // Not node 1, because it holds the metadata and cannot be stopped.
        _app = Enumerable
            .Range(0, 100)
            .Select(i => "app-" + i)
            .First(app => _sim.OwnerOf(app) != 1);
    }

    private ClusterSimNode Home => _sim.Nodes[_sim.OwnerOf(_app)];

    private ClusterSimNode One => _sim.Nodes.Values.First(node => node != Home);

    private ClusterSimNode Two => _sim.Nodes.Values.Last(node => node != Home);

    [Fact]
    public void Only_one_node_at_a_time_holds_a_write_lock() =>
        Run(async () =>
        {
            var first = await LockAsync(One);
            var second = LockAsync(Two);
            await _sim.Loop.DelayAsync(0.1);
            var third = LockAsync(Home);

            // Longer than the timeout of one request, so that the request is repeated.
            await _sim.Loop.DelayAsync(7);
            Assert.False(second.IsCompleted || third.IsCompleted);
            Assert.True(await WritesAsync(One, first, "first"));

            await FreeAsync(One, first);
            var next = await second;
            Assert.True(next.Token.Number > first.Token.Number);
            Assert.False(third.IsCompleted);
            Assert.False(await WritesAsync(One, first, "stale"));
            Assert.True(await WritesAsync(Two, next, "second"));

            await FreeAsync(Two, next);
            await FreeAsync(Home, await third);
            Assert.Equal("second", await One.GetAsync(_app, "k"));
            Assert.Equal((0, 0), Home.Node.Locks.Counts());
        });

    [Fact]
    public void A_lock_released_during_a_connection_reset_is_freed_promptly() =>
        Run(async () =>
        {
            var held = await LockAsync(One);
            var waiting = LockAsync(Two);
            await _sim.Loop.DelayAsync(1);
            _sim.Network.Faults = new LinkFaults { MinDelay = Second / 50 };
            var freeing = FreeAsync(One, held);
            await _sim.Loop.DelayAsync(0.01);
            _sim.Network.Reset(new NodeId(One.Id), new NodeId(Home.Id));
            await freeing;
            Assert.True(await _sim.Loop.UntilAsync(() => waiting.IsCompleted, Second));
            await FreeAsync(Two, await waiting);
        });

    [Fact]
    public void Readers_on_several_nodes_share_a_lock_and_a_writer_waits() =>
        Run(async () =>
        {
            var one = await LockAsync(One, LockMode.Read);
            var two = await LockAsync(Two, LockMode.Read);
            var writer = LockAsync(Home);
            await _sim.Loop.DelayAsync(1);
            Assert.False(writer.IsCompleted);
            await FreeAsync(One, one);
            await FreeAsync(Two, two);
            await FreeAsync(Home, await writer);
        });

    [Fact]
    public void A_lock_is_renewed_while_its_holder_runs_and_freed_after_the_holder_crashes() =>
        Run(async () =>
        {
            var held = await LockAsync(One);
            var waiting = LockAsync(Two);
            await _sim.Loop.DelayAsync(LockLeases.LeaseSeconds * 3);
            Assert.False(waiting.IsCompleted);
            Assert.True(await WritesAsync(One, held, "held"));

            _sim.Crash(One.Id);
            Assert.True(await _sim.Loop.UntilAsync(() => waiting.IsCompleted, LockLeases.Lease));
            await FreeAsync(Two, await waiting);
        });

    [Fact]
    public void An_explicit_lease_expires_on_both_the_holder_and_the_owner() =>
        Run(async () =>
        {
            var held = await LockAsync(One, lease: TimeSpan.FromSeconds(1));
            var waiting = LockAsync(Two);
            await _sim.Loop.DelayAsync(0.9);
            Assert.False(waiting.IsCompleted || held.Lost.IsCancellationRequested);
            await _sim.Loop.DelayAsync(0.3);
            Assert.True(held.Lost.IsCancellationRequested);
            Assert.False(await WritesAsync(One, held, "late"));
            Assert.True(await WritesAsync(Two, await waiting, "next"));
        });

    [Fact]
    public void A_waiter_leaves_the_lock_queue_on_cancellation_or_when_its_node_crashes() =>
        Run(async () =>
        {
            var held = await LockAsync(Home);
            using var impatience = new CancellationTokenSource();
            var impatient = LockAsync(One, ct: impatience.Token);
            await _sim.Loop.DelayAsync(1);
            Assert.Equal((1, 1), Home.Node.Locks.Counts());
            impatience.Cancel();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => impatient);
            await _sim.Loop.DelayAsync(1);
            Assert.Equal((1, 0), Home.Node.Locks.Counts());

            _ = LockAsync(One);
            await _sim.Loop.DelayAsync(1);
            Assert.Equal((1, 1), Home.Node.Locks.Counts());
            _sim.Crash(One.Id);
            await _sim.Loop.DelayAsync(30);
            Assert.Equal((1, 0), Home.Node.Locks.Counts());
            await FreeAsync(Home, held);
        });

    [Fact]
    public void Writes_under_a_lock_are_rejected_after_the_owner_restarts() =>
        Run(async () =>
        {
            var (one, home) = (One, Home.Id);
            var stale = await LockAsync(one);
            Assert.True(await WritesAsync(one, stale, "stale"));
            _sim.Crash(home);
            await _sim.BootAsync(home);

            // The holder has not been notified yet.
            var next = await LockAsync(Two);
            Assert.False(stale.Lost.IsCancellationRequested);
            Assert.False(await WritesAsync(one, stale, "too late"));
            Assert.True(await WritesAsync(Two, next, "next"));
            await _sim.Loop.DelayAsync(LockLeases.LeaseSeconds);
            Assert.True(stale.Lost.IsCancellationRequested);
        });

    [Fact]
    public void A_shard_move_invalidates_a_held_lock_and_waiters_retry_on_the_new_owner() =>
        Run(async () =>
        {
            var before = Home.Id;
            var old = await LockAsync(One);
            var waiting = Enumerable.Range(0, 3).Select(_ => LockAsync(Home)).ToList();
            await _sim.Nodes[before]
                .On(async () =>
                {
                    var departure = _sim.Nodes[before].Node.Cluster!.Moves!.Departure;
                    await departure.LeaveAsync(new NodeId(before), CancellationToken.None);
                    return true;
                });
            Assert.NotEqual(before, _sim.OwnerOf(_app));
            while (waiting.Count > 0)
            {
                // The order may differ, because the requests were repeated.
                var any = Task.WhenAny(waiting);
                Assert.True(await _sim.Loop.UntilAsync(() => any.IsCompleted, LockLeases.Lease));
                var next = await any;
                waiting.Remove(next);
                var held = await next;
                Assert.False(await WritesAsync(_sim.Nodes[before], old, "old"));
                Assert.True(await WritesAsync(_sim.Nodes[before], held, "held"));
                Assert.Equal(1, _sim.Nodes.Values.Sum(node => node.Node.Locks.Counts().Held));
                await FreeAsync(_sim.Nodes[before], held);
            }
        });

    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(TestSeed.Value, FullRun.Choose(1, 3))];

    [DeepRunTheory]
    [MemberData(nameof(Seeds))]
    [ExpectsLog(LogId.SuspicionRefuted)]
    public void No_update_under_a_lock_is_lost_when_random_nodes_crash(int seed)
    {
        var sim = new ClusterSim(seed) { Moves = true };
        sim.App("app").Function("f", f => f.Reads("k").Writes("k"), _ => Task.CompletedTask);
        sim.Run(async () =>
        {
            var (done, tried, isOver) = (0, 0, false);
            var work = Enumerable.Range(0, 6).Select(_ => CountAsync()).ToList();
            _ = Resets.RunAsync(sim, 0.5, () => !isOver);
            for (var round = 0; round < 6; round++)
            {
                await sim.Loop.DelayAsync(5);
                var victim = (uint)sim.Loop.Random.Next(1, 4);
                sim.Crash(victim);
                await sim.Loop.DelayAsync(1);
                await sim.BootAsync(victim);
            }

            await sim.Loop.DelayAsync(LockLeases.LeaseSeconds * 2);
            isOver = true;
            await Task.WhenAll(work);
            var count = int.Parse(
                await sim.Nodes[1].GetAsync("app", "k") ?? "0",
                CultureInfo.InvariantCulture
            );
            Assert.InRange(count, done, tried);
            Assert.True(done > 100, $"{done} of {tried}");

            async Task CountAsync()
            {
                while (!isOver)
                {
                    var node = sim.Nodes.Values.ElementAt(sim.Loop.Random.Next(sim.Nodes.Count));
                    var counted = CountOnceAsync(node);
                    await sim.Loop.UntilAsync(
                        () => counted.IsCompleted || sim.Nodes.GetValueOrDefault(node.Id) != node,
                        TimeSpan.FromMinutes(5)
                    );
                    await sim.Loop.DelayAsync(0.05);
                }
            }

            async Task CountOnceAsync(ClusterSimNode node)
            {
                try
                {
                    await node.On(async () =>
                    {
                        await using var held = await node.Store("app").LockAsync("k");
                        var into = new System.Buffers.ArrayBufferWriter<byte>();
                        var read = await node.Store("app").GetAsync("k", into);
                        var before = read.Found ? Encoding.UTF8.GetString(into.WrittenSpan) : "0";
                        await Task.Delay(TimeSpan.FromMilliseconds(20), sim.Loop.Clock);
                        tried++;
                        var after = int.Parse(before, CultureInfo.InvariantCulture) + 1;
                        var text = after.ToString(CultureInfo.InvariantCulture);
                        var batch = new KvBatch().Set("k", Encoding.UTF8.GetBytes(text));
                        var result = await node.Store("app").CommitAsync(batch.RequireLock(held));
                        done += result.IsCommitted ? 1 : 0;
                        return true;
                    });
                }
                catch (Exception failure)
                    when (failure
                            is StorageException
                                or Invocations.InvocationRefusedException
                                or OperationCanceledException
                    )
                {
                    // The holder's node or the owner of the key is down.
                }
            }
        });
    }

    private void Run(Func<Task> story)
    {
        _sim.App(_app).Function("f", f => f.Reads("k").Writes("k"), _ => Task.CompletedTask);
        _sim.Run(story);
    }

    private Task<KvLock> LockAsync(
        ClusterSimNode node,
        LockMode mode = LockMode.Write,
        TimeSpan? lease = null,
        CancellationToken ct = default
    ) => node.On(async () => await node.Store(_app).LockAsync("k", mode, lease, ct));

    private Task<bool> FreeAsync(ClusterSimNode node, KvLock held) =>
        node.On(async () =>
        {
            await held.DisposeAsync();
            return true;
        });

    private Task<bool> WritesAsync(ClusterSimNode node, KvLock held, string value) =>
        node.On(async () =>
        {
            var batch = new KvBatch().Set("k", Encoding.UTF8.GetBytes(value));
            return (await node.Store(_app).CommitAsync(batch.RequireLock(held))).IsCommitted;
        });
}
