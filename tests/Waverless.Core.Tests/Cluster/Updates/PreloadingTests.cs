using Waverless.Cluster.Following;
using Waverless.Cluster.Placement;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Cluster.Updates;

/// <summary>Requests do not wait while the next owner loads a large partition.</summary>
public sealed class PreloadingTests
{
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(1.5);

    private readonly HostsSim _hosts = new();
    private double _loadSeconds = 60;
    private int _loads;
    private int _calls;
    private TimeSpan _longestWait;

    public PreloadingTests()
    {
        Database.HasLargeShards = true;
        Database.BeforeRead = (partition, reader, ct) =>
            partition.App == "shop" && _calls > 0
                ? LoadSlowlyAsync(reader, ct)
                : Task.CompletedTask;
    }

    private SimDatabase Database => _hosts.Sim.Database!;

    private SimPartition Partition =>
        _hosts.Tables.Partitions.Values.Single(one => one.Partition.App == "shop");

    [DeepRunFact]
    public void The_old_version_serves_until_the_new_one_has_loaded_the_partition() =>
        _hosts.Run(async () =>
        {
            var old = await StartUsedAsync();
            var next = await _hosts.StartAsync(Shop("2"));

            await UseAsync(next, seconds: 50);
            Assert.Equal([old.Id], _hosts.OwnersOf("shop"));

            // A function that only the new version has does not wait for the move either.
            await UseAsync(next, seconds: 2, "add2");
            await UseAsync(next, seconds: 20);
            Assert.Equal([next.Id], _hosts.OwnersOf("shop"));
            Assert.Equal([old.Id], Partition.Followers.Keys);
            await UseAsync(next, seconds: 30);
            await AssertExactAsync(next, loads: 1, Short);
            Assert.Empty(Partition.Followers);
        });

    [Fact]
    public void A_stopping_host_waits_for_the_next_owner() =>
        _hosts.Run(async () =>
        {
            _loadSeconds = 8;
            var (owner, other) = await StartPairAsync();

            var stopping = _hosts.StopAsync(owner);
            await UseAsync(other, seconds: 20);
            await stopping;
            await AssertExactAsync(other, loads: 1, Short);
        });

    [Fact, ExpectsLog(LogId.StopUnprepared)]
    public void A_stop_ends_in_time_and_the_next_owner_finishes_its_load() =>
        _hosts.Run(async () =>
        {
            _loadSeconds = 20;
            var (owner, other) = await StartPairAsync();

            var began = _hosts.Sim.Loop.Clock.Elapsed;
            await _hosts.StopAsync(owner);
            Assert.InRange(
                _hosts.Sim.Loop.Clock.Elapsed - began,
                ShardPreloading.StopTimeout,
                ShardPreloading.StopTimeout + Short
            );
            await UseAsync(other, seconds: 1);
            await AssertExactAsync(other, loads: 1, TimeSpan.FromSeconds(8));
        });

    [Fact]
    public void Hosts_that_stop_together_do_not_wait_for_each_other() =>
        _hosts.Run(async () =>
        {
            var (owner, other) = await StartPairAsync();

            var began = _hosts.Sim.Loop.Clock.Elapsed;
            await Task.WhenAll(_hosts.StopAsync(owner), _hosts.StopAsync(other));
            Assert.InRange(_hosts.Sim.Loop.Clock.Elapsed - began, TimeSpan.Zero, 2 * Short);
        });

    [Fact, ExpectsLog(LogId.RemovingNode)]
    public void A_follower_takes_over_after_a_crash_without_a_load() =>
        _hosts.Run(async () =>
        {
            Database.HasFollowers = true;
            var one = await StartUsedAsync();
            var two = await _hosts.StartAsync(Shop("1"));
            await UseAsync(two, seconds: 140);
            var (owner, other) = _hosts.OwnersOf("shop")[0] == one.Id ? (one, two) : (two, one);
            await _hosts.DelayAsync(1);

            _loads = 0;
            _hosts.Sim.Crash(owner.Id);
            await _hosts.DelayAsync(1);
            await UseAsync(other, seconds: 2);
            await AssertExactAsync(other, loads: 0, TimeSpan.FromSeconds(8));
        });

    [Fact, ExpectsLog(LogId.FollowFailed)]
    public void A_partition_moves_although_its_next_owner_cannot_follow_it() =>
        _hosts.Run(async () =>
        {
            var old = await StartUsedAsync();
            Database.BeforeRead = (partition, _, _) =>
                partition.App == "shop" && _hosts.OwnersOf("shop")[0] == old.Id
                    ? throw new StorageException(StorageError.Failed, "the disk is full")
                    : Task.CompletedTask;
            var next = await _hosts.StartAsync(Shop("2"));
            var failures = 0;
            next.Node.Health.AttemptFailed += kind =>
                failures += kind == ClusterWork.Follow ? 1 : 0;

            await UseAsync(next, seconds: 20);
            Assert.Equal([next.Id], _hosts.OwnersOf("shop"));
            Assert.Equal(3, failures);
            Assert.DoesNotContain(next.Id, Partition.Followers.Keys);
            await AssertExactAsync(next, loads: 0, Short);
        });

    [Fact]
    public void A_replica_that_is_no_longer_offered_stops_holding_the_log() =>
        _hosts.Run(async () =>
        {
            var old = await StartUsedAsync();
            await _hosts.StartAsync(Shop("2"));
            await UseAsync(old, seconds: 10);
            Assert.Single(Partition.Followers);

            var newest = await _hosts.StartAsync(Shop("3"));
            await UseAsync(old, seconds: 40);
            Assert.Equal([newest.Id], Partition.Followers.Keys);
        });

    [Fact]
    public void A_host_is_ready_after_its_load() =>
        _hosts.Run(async () =>
        {
            var old = await StartUsedAsync();
            Assert.False(IsStarting(old));

            var next = await _hosts.StartAsync(Shop("2"));
            for (var second = 0; second < 55; second++)
            {
                Assert.True(IsStarting(next));
                await _hosts.DelayAsync(1);
            }

            await _hosts.DelayAsync(15);
            Assert.False(IsStarting(next));
        });

    [Fact, ExpectsLog(Faults.Peers, LogId.StandingBy, LogId.HandingOver)]
    public void A_host_that_stands_by_without_a_connection_follows_too() =>
        _hosts.Run(async () =>
        {
            var old = await StartUsedAsync();
            _hosts.Sim.Network.Isolated.Add(_hosts.NextId);
            var next = await _hosts.StartAsync(Shop("2"));
            await UseAsync(old, seconds: 80);

            await UseAsync(next, seconds: 1);
            Assert.Equal([next.Id], _hosts.OwnersOf("shop"));
            await _hosts.DelayAsync(10);

            // The former owner stands by with the copy that it already had.
            await UseAsync(old, seconds: 5);
            await AssertExactAsync(old, loads: 1, TimeSpan.FromSeconds(8));
        });

    [DeepRunFact]
    public void A_new_version_gets_the_share_of_its_hosts_and_no_partition_returns() =>
        _hosts.Run(async () =>
        {
            const int Count = 24;
            var old = new List<ClusterSimNode>();
            while (old.Count < 3)
            {
                old.Add(await _hosts.StartAsync(Shop("1", Count)));
            }

            await _hosts.SettleAsync();
            var updated = new List<int>();
            foreach (var leaving in old)
            {
                var next = await _hosts.StartAsync(Shop("2", Count));
                await SettleAsync();
                Assert.True(
                    leaving != old[0] || updated.Count == Count / 3,
                    $"{updated.Count} have moved"
                );
                Assert.Contains(0, updated);
                Assert.Equal(
                    updated.Count < Count,
                    next.Node.Cluster!.Apps!.IsOwnedByOtherVersion("shop")
                );

                await _hosts.StopAsync(leaving);
                await SettleAsync();
            }

            Assert.Equal([4u, 5, 6], _hosts.OwnersOf("shop", Count));

            async Task SettleAsync()
            {
                await _hosts.SettleAsync();
                var now = Enumerable
                    .Range(0, Count)
                    .Where(n =>
                        _hosts.Tables.Shards[PartitionOwners.ShardOf(new("shop", n))].Node.Value > 3
                    )
                    .ToList();
                Assert.Empty(updated.Except(now));
                updated = now;
            }
        });

    private static bool IsStarting(ClusterSimNode host) =>
        host.Node.Cluster!.Leases!.Preloading.IsStarting;

    private static TestApp Shop(string code, int partitions = 1) =>
        new TestApp("shop") { Code = code, Partitions = partitions }
            .Function(
                "add",
                f => f.Post().Reads("n").Writes("n"),
                call => HostsSim.AddAsync(call, "n")
            )
            .Function(
                $"add{code}",
                f => f.Post().Reads("n").Writes("n"),
                call => HostsSim.AddAsync(call, "n")
            );

    private async Task LoadSlowlyAsync(Kv.Logs.ILogReader reader, CancellationToken ct)
    {
        _loads++;
        for (var second = 0; second < _loadSeconds && !ct.IsCancellationRequested; second++)
        {
            await _hosts.DelayAsync(1);
            reader.AddEntry(new byte[12]);
        }
    }

    private async Task<ClusterSimNode> StartUsedAsync()
    {
        var host = await _hosts.StartAsync(Shop("1"));
        await UseAsync(host, seconds: 5);
        return host;
    }

    private async Task<(ClusterSimNode Owner, ClusterSimNode Other)> StartPairAsync()
    {
        var (one, two) = (await _hosts.StartAsync(Shop("1")), await _hosts.StartAsync(Shop("1")));
        await _hosts.SettleAsync();
        await UseAsync(one, seconds: 5);
        return _hosts.OwnersOf("shop")[0] == one.Id ? (one, two) : (two, one);
    }

    /// <summary>Writes ten times a second, so that the owner writes a checkpoint every two seconds.</summary>
    private async Task UseAsync(ClusterSimNode host, int seconds, string function = "add")
    {
        var clock = _hosts.Sim.Loop.Clock;
        for (var i = 0; i < seconds * 10; i++)
        {
            var began = clock.Elapsed;
            var result = await host.On(async () =>
                await host.Node.Invoker.InvokeAsync(
                    new Invocations.InvocationRequest($"shop/{function}", Invocations.Payload.None)
                    {
                        Trigger = Invocations.TriggerKind.Http,
                    }
                )
            );
            Assert.True(result.IsCompleted, result.Error);
            _calls++;
            _longestWait = TimeSpan.FromTicks(
                Math.Max(_longestWait.Ticks, (clock.Elapsed - began).Ticks)
            );
            await _hosts.DelayAsync(0.1);
        }
    }

    private async Task AssertExactAsync(ClusterSimNode host, int loads, TimeSpan wait)
    {
        Assert.Equal(_calls, await HostsSim.CountAsync(host, "shop", "n"));
        Assert.Equal(loads, _loads);
        Assert.InRange(_longestWait, TimeSpan.Zero, wait);
    }
}
