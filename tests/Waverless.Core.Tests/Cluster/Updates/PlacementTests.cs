using Waverless.Cluster.Placement;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster.Updates;

/// <summary>Shards go to hosts that have their apps, and prefer the newest code.</summary>
public sealed class PlacementTests
{
    private const int Partitions = 32;

    private readonly HostsSim _hosts = new();

    [FullRunFact]
    public void Partitions_follow_an_update_and_its_rollback_and_spread_over_the_newest_hosts() =>
        _hosts.Run(async () =>
        {
            var running = new Queue<ClusterSimNode>();
            foreach (var code in (string[])["1", "2", "1"])
            {
                var added = new List<uint>();
                for (var i = 0; i < 3; i++)
                {
                    running.Enqueue(await _hosts.StartAsync(App("shop", code)));
                    added.Add(running.Last().Id);
                    await _hosts.SettleAsync();
                    Assert.Empty(added.Except(_hosts.OwnersOf("shop", Partitions)));
                    Assert.All(running, host => Assert.True(_hosts.ShardsOf(host) > 30));
                    if (running.Count > 3)
                    {
                        await _hosts.StopAsync(running.Dequeue());
                    }
                }

                await _hosts.SettleAsync();
                Assert.Equal(added, _hosts.OwnersOf("shop", Partitions));
            }
        });

    [Fact]
    [ExpectsLog(LogId.RemovingNode)]
    public void A_further_host_with_the_old_code_does_not_take_partitions_back() =>
        _hosts.Run(async () =>
        {
            var old = await _hosts.StartAsync(App("shop", "1"));
            var updated = await _hosts.StartAsync(App("shop", "2"));
            var restarted = await _hosts.StartAsync(App("shop", "1"));
            await _hosts.SettleAsync();
            await _hosts.StopAsync(old);
            await _hosts.SettleAsync();
            Assert.Equal([updated.Id], _hosts.OwnersOf("shop", Partitions));

            _hosts.Sim.Crash(updated.Id);
            await _hosts.SettleAsync();
            Assert.Equal([restarted.Id], _hosts.OwnersOf("shop", Partitions));
        });

    [Fact]
    public void An_update_of_one_application_does_not_move_the_partitions_of_another() =>
        _hosts.Run(async () =>
        {
            await _hosts.StartAsync(App("shop", "1", 1));
            var blog = await _hosts.StartAsync(App("blog", "1", 1));
            var shop = await _hosts.StartAsync(App("shop", "2", 1));
            await _hosts.SettleAsync();

            Assert.Equal([blog.Id], _hosts.OwnersOf("blog"));
            Assert.Equal([shop.Id], _hosts.OwnersOf("shop"));
            Assert.Null(blog.Node.Cluster!.Apps!.FindSharedShard());
            for (var i = 0; i < 20; i++)
            {
                Assert.True((await blog.CallAsync("blog/hello")).IsCompleted);
            }

            Assert.All(_hosts.Sim.Attempts, attempt => Assert.Equal(blog.Id, attempt.Node));
        });

    [Fact]
    public void A_shard_with_two_apps_is_assigned_to_the_host_that_has_both() =>
        _hosts.Run(async () =>
        {
            var twin = TwinOf("a");
            var both = await _hosts.StartAsync(App("a", "1", 1), App(twin, "1", 1));
            await _hosts.StartAsync(App("a", "2", 1));
            await _hosts.StartAsync(App(twin, "2", 1));
            await _hosts.SettleAsync();
            Assert.Equal([both.Id], _hosts.OwnersOf("a"));
        });

    [FullRunFact]
    public void An_app_whose_shard_is_owned_by_another_application_works_and_reports_the_sharing() =>
        _hosts.Run(async () =>
        {
            var twin = TwinOf("a");
            var owner = await _hosts.StartAsync(App("a", "1", 1));
            var guest = await _hosts.StartAsync(
                new TestApp(twin)
                    .Function(
                        "send",
                        f => f.Post().Writes("sent").Sends($"{twin}/count"),
                        async call =>
                        {
                            await call.SetAsync("sent", "1");
                            await HostsSim.SendAsync(call, $"{twin}/count");
                        }
                    )
                    .Function(
                        "count",
                        f => f.OnMessage().Reads("n").Writes("n"),
                        call => HostsSim.AddAsync(call, "n")
                    )
                    .Function(
                        "tick",
                        f => f.Timer("1s").Reads("ticks").Writes("ticks"),
                        call => HostsSim.AddAsync(call, "ticks")
                    )
            );
            await _hosts.SettleAsync();
            var sent = await guest.CallAsync($"{twin}/send");
            await _hosts.DelayAsync(5);

            Assert.True(sent.IsCompleted, sent.Error);
            Assert.Equal([owner.Id], _hosts.OwnersOf(twin));
            Assert.Equal(1, await HostsSim.CountAsync(guest, twin, "n"));
            Assert.True(await HostsSim.CountAsync(guest, twin, "ticks") >= 5);
            Assert.Contains($"app '{twin}'", guest.Node.Cluster!.Apps!.FindSharedShard());
            Assert.Null(owner.Node.Cluster!.Apps!.FindSharedShard());
        });

    [FullRunFact]
    public void The_timer_of_a_new_app_without_data_starts() =>
        _hosts.Run(async () =>
        {
            await _hosts.StartAsync(App("shop", "1"));
            var ticks = 0;
            var clock = new TestApp("clock").Function(
                "tick",
                f => f.Timer("1s"),
                _ => Task.FromResult(ticks++)
            );
            await _hosts.StartAsync(App("shop", "1"), clock);
            await _hosts.DelayAsync(20);
            Assert.InRange(ticks, 15, 20);
        });

    [Fact]
    public void A_deployment_to_the_cluster_moves_no_shard()
    {
        _hosts.Sim.Depots = true;
        _hosts.Run(async () =>
        {
            var first = await _hosts.StartAsync(App("shop", "1"));
            var second = await _hosts.StartAsync(App("shop", "1"));
            await _hosts.SettleAsync();
            var before = _hosts.Moves;

            var next = App("shop", null).Function("more", f => f.Get(), _ => Task.CompletedTask);
            await _hosts.Sim.DeployAsync(second, next);
            await _hosts.SettleAsync();

            Assert.Equal(before, _hosts.Moves);
            Assert.True((await first.CallAsync("shop/more")).IsCompleted);
        });
    }

    private static TestApp App(string name, string? code, int partitions = Partitions) =>
        new TestApp(name) { Code = code, Partitions = partitions }.Function(
            "hello",
            f => f.Get(),
            _ => Task.CompletedTask
        );

    /// <summary>Returns the name of another app whose first partition is in the same shard.</summary>
    private static string TwinOf(string app) =>
        Enumerable.Range(0, 100_000).Select(i => $"b{i}").First(b => ShardOf(b) == ShardOf(app));

    private static int ShardOf(string app) => PartitionOwners.ShardOf(new PartitionId(app, 0));
}
