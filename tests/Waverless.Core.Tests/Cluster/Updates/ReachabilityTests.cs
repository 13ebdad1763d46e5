using Waverless.Cluster.Leases;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster.Updates;

/// <summary>Hosts that reach the database but not each other do not split the partitions.</summary>
[ExpectsLog(
    LogId.NotAdmitted,
    LogId.PeerUnreachable,
    LogId.SuspicionRefuted,
    LogId.RemovingNode,
    LogId.StandingBy
)]
public sealed class ReachabilityTests
{
    private const int All = IClusterRegistry.ShardCount;

    private static readonly TestApp Shop = new TestApp("shop").Function(
        "add",
        f => f.Post().Reads("n").Writes("n"),
        call => HostsSim.AddAsync(call, "n")
    );

    private readonly HostsSim _hosts = new();

    [FullRunTheory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_new_host_gets_no_shard_until_its_connections_work(bool isInCut, bool isOutCut) =>
        _hosts.Run(async () =>
        {
            var first = await _hosts.StartAsync(Shop);
            if (isInCut)
            {
                _hosts.Sim.Network.CutOneWay(new(first.Id), _hosts.NextId);
            }

            if (isOutCut)
            {
                _hosts.Sim.Network.CutOneWay(_hosts.NextId, new(first.Id));
            }

            var second = await _hosts.StartAsync(Shop);
            await _hosts.SettleAsync();
            Assert.Equal((All, All), (_hosts.ShardsOf(first), _hosts.Moves));
            Assert.Equal(DataAlert.PeerUnreachable, AlertOf(second)?.Code);
            Assert.Contains("node 1 (node-1:2500)", AlertOf(second)!.Text);
            Assert.False(_hosts.Tables.Nodes[second.Id].IsReady);
            Assert.Null(AlertOf(first));

            _hosts.Sim.Network.Heal();
            await _hosts.SettleAsync();
            Assert.Null(AlertOf(second));
            Assert.True(_hosts.ShardsOf(second) > 90);
        });

    [Fact]
    public void Exactly_one_of_several_isolated_hosts_starting_together_gets_all_shards() =>
        SimSeeds.Run(
            quick: 3,
            full: 20,
            seed =>
            {
                var hosts = new HostsSim(seed);
                hosts.Run(async () =>
                {
                    Isolate(hosts);
                    Task[] starts = [.. Enumerable.Range(0, 3).Select(_ => hosts.StartAsync(Shop))];
                    foreach (var start in starts)
                    {
                        await start;
                    }

                    await hosts.SettleAsync();
                    var ready = Assert.Single(hosts.Sim.Nodes.Values, h => AlertOf(h) is null);
                    Assert.Equal((All, All), (hosts.ShardsOf(ready), hosts.Moves));
                });
            }
        );

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void Exactly_one_isolated_host_takes_over_when_the_owner_stops_or_crashes(
        bool isCrash
    ) =>
        _hosts.Run(async () =>
        {
            Isolate(_hosts);
            var first = await _hosts.StartAsync(Shop);
            Assert.True((await first.CallAsync("shop/add")).IsCompleted);
            await _hosts.StartAsync(Shop);
            await _hosts.StartAsync(Shop);
            if (isCrash)
            {
                _hosts.Sim.Crash(first.Id);
            }
            else
            {
                await _hosts.StopAsync(first);
            }

            await _hosts.SettleAsync();
            var next = Assert.Single(_hosts.Sim.Nodes.Values, host => AlertOf(host) is null);
            Assert.Equal((All, 2 * All), (_hosts.ShardsOf(next), _hosts.Moves));
            Assert.True((await next.CallAsync("shop/add")).IsCompleted);
            Assert.Equal(2, await HostsSim.CountAsync(next, "shop", "n"));
        });

    [Fact]
    public void A_running_host_that_loses_its_connections_gives_its_shards_away() =>
        _hosts.Run(async () =>
        {
            var first = await _hosts.StartAsync(Shop);
            var second = await _hosts.StartAsync(Shop);
            var third = await _hosts.StartAsync(Shop);
            await _hosts.SettleAsync();

            _hosts.Sim.Network.Cut([new(first.Id)], [new(second.Id), new(third.Id)]);
            await _hosts.Sim.UntilAsync(() => _hosts.ShardsOf(first) == 0);
            await _hosts.SettleAsync();
            Assert.Equal(DataAlert.PeerUnreachable, AlertOf(first)?.Code);
            Assert.Equal((null, null), (AlertOf(second), AlertOf(third)));
            Assert.True((await second.CallAsync("shop/add")).IsCompleted);
            Assert.True((await third.CallAsync("shop/add")).IsCompleted);

            _hosts.Sim.Network.Heal();
            await _hosts.SettleAsync();
            Assert.True(_hosts.ShardsOf(first) > 50);
            Assert.Equal(2, await HostsSim.CountAsync(first, "shop", "n"));
        });

    [Fact]
    public void A_host_that_starts_after_a_crash_does_not_report_the_crashed_host() =>
        _hosts.Run(async () =>
        {
            _hosts.Sim.Crash((await _hosts.StartAsync(Shop)).Id);
            var start = _hosts.StartAsync(Shop);
            var next = _hosts.Sim.Nodes[2];
            await _hosts.Sim.UntilAsync(() =>
            {
                Assert.NotEqual(DataAlert.PeerUnreachable, AlertOf(next)?.Code);
                return _hosts.ShardsOf(next) == All;
            });
            await start;
        });

    private static DataAlert? AlertOf(ClusterSimNode host) => host.Node.Cluster!.DataAlert;

    private static void Isolate(HostsSim hosts)
    {
        hosts.Sim.Network.Cut([new(1)], [new(2), new(3)]);
        hosts.Sim.Network.Cut([new(2)], [new(3)]);
    }
}
