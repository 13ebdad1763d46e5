using Waverless.Cluster.Leases;
using Waverless.Invocations;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster.Updates;

/// <summary>A host replaces the only other host, which it cannot reach.</summary>
[ExpectsLog(Faults.Peers, LogId.StandingBy)]
public sealed class StandbyTests
{
    private const int All = IClusterRegistry.ShardCount;

    private static readonly TestApp Shop = App("shop");

    private readonly HostsSim _hosts = new();

    [Fact, ExpectsLog(LogId.HandingOver)]
    public void The_shards_follow_the_requests_in_both_directions_and_no_request_fails() =>
        _hosts.Run(async () =>
        {
            var old = await _hosts.StartAsync(Shop);
            var next = await StartIsolatedAsync(Shop);
            foreach (var (used, other) in new[] { (old, next), (next, old), (old, next) })
            {
                await UseAsync(used, seconds: 20);
                Assert.Equal(
                    (All, null, true),
                    (_hosts.ShardsOf(used), IsStandby(used), IsStandby(other))
                );
            }

            Assert.Equal(3 * All, _hosts.Moves);
            var waiting = UseAsync(next, seconds: 1);
            await _hosts.StopAsync(old);
            await waiting;
            Assert.Equal(61, await HostsSim.CountAsync(next, "shop", "n"));
        });

    [Fact, ExpectsLog(LogId.NotAdmitted)]
    public void An_extra_host_takes_nothing_from_a_host_in_use_and_stops_standing_by() =>
        _hosts.Run(async () =>
        {
            var owner = await _hosts.StartAsync(Shop);
            var extra = await StartIsolatedAsync(Shop);
            var inUse = UseAsync(owner, seconds: 30);
            Assert.Equal(InvocationStatus.Unavailable, (await RequestAsync(extra)).Status);
            await inUse;
            await _hosts.SettleAsync();
            Assert.Equal((All, false), (_hosts.Moves, IsStandby(extra)));
        });

    [Fact, ExpectsLog(LogId.NotAdmitted)]
    public void An_owner_whose_host_code_reads_keys_keeps_its_shards() =>
        _hosts.Run(async () =>
        {
            var owner = await _hosts.StartAsync(Shop);
            var extra = await StartIsolatedAsync(Shop);
            await UseAsync(owner, seconds: 1);
            var refused = RequestAsync(extra);

            for (var i = 0; i < 30; i++)
            {
                Assert.Equal(1, await HostsSim.CountAsync(owner, "shop", "n"));
                await _hosts.DelayAsync(1);
            }

            Assert.Equal(
                (All, InvocationStatus.Unavailable),
                (_hosts.Moves, (await refused).Status)
            );
        });

    [FullRunFact, ExpectsLog(LogId.NotAdmitted)]
    public void A_host_without_requests_stops_standing_by_after_ten_minutes() =>
        _hosts.Run(async () =>
        {
            await _hosts.StartAsync(Shop);
            var extra = await StartIsolatedAsync(Shop);
            await _hosts.DelayAsync(540);
            Assert.True(IsStandby(extra));
            await _hosts.DelayAsync(70);
            Assert.Equal((All, false), (_hosts.Moves, IsStandby(extra)));
        });

    [Theory, ExpectsLog(LogId.NotAdmitted, LogId.TimerSetupFailed)]
    [InlineData(2, "shop")]
    [InlineData(1, "blog")]
    public void A_host_does_not_stand_by_for_connected_hosts_or_another_application(
        int hosts,
        string app
    ) =>
        _hosts.Run(async () =>
        {
            for (var i = 0; i < hosts; i++)
            {
                await _hosts.StartAsync(App(app));
            }

            await _hosts.SettleAsync();
            var extra = await StartIsolatedAsync(Shop);
            Assert.False(IsStandby(extra));
            Assert.False((await RequestAsync(extra)).IsCompleted);
            Assert.Equal(0, _hosts.ShardsOf(extra));
        });

    private static TestApp App(string name) =>
        new TestApp(name).Function(
            "add",
            f => f.Post().Reads("n").Writes("n"),
            call => HostsSim.AddAsync(call, "n")
        );

    private static bool? IsStandby(ClusterSimNode host) => host.Node.Cluster!.DataAlert?.IsStandby;

    private static Task<InvocationResult> RequestAsync(ClusterSimNode host) =>
        host.On(async () =>
            await host.Node.Invoker.InvokeAsync(
                new InvocationRequest("shop/add", Payload.None) { Trigger = TriggerKind.Http }
            )
        );

    private async Task UseAsync(ClusterSimNode host, int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            var result = await RequestAsync(host);
            Assert.True(result.IsCompleted, result.Error);
            await _hosts.DelayAsync(1);
        }
    }

    private Task<ClusterSimNode> StartIsolatedAsync(TestApp app)
    {
        _hosts.Sim.Network.Isolated.Add(_hosts.NextId);
        return _hosts.StartAsync(app);
    }
}
