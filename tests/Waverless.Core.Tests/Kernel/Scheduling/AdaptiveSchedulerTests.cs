using Waverless.Cluster;

namespace Waverless.Scheduling;

public sealed class AdaptiveSchedulerTests
{
    private static readonly WarmApps Warm = WarmApps.Create([KeyValuePair.Create("app", 1)]);

    [Fact]
    public void A_function_with_data_runs_on_the_owner_while_the_owner_has_capacity() =>
        Assert.Equal(3u, Pick(Stateful(home: 3), Clusters.Of(8)));

    [Fact]
    public void The_owner_is_picked_even_in_a_cluster_larger_than_the_candidate_set()
    {
        var cluster = Clusters.Of(500);
        for (uint home = 1; home <= 500; home += 37)
        {
            Assert.Equal(home, Pick(Stateful(home), cluster));
        }
    }

    [Fact]
    public void Another_node_is_picked_when_the_owner_has_a_long_queue() =>
        Assert.NotEqual(
            3u,
            Pick(
                Stateful(home: 3),
                Clusters.Of(8).With(3, node => node with { Queued = 400, BacklogMs = 2_000 })
            )
        );

    [Fact]
    public void A_function_with_more_data_tolerates_a_longer_queue_on_the_owner()
    {
        var cluster = Clusters.Of(8).With(3, node => node with { Queued = 40, BacklogMs = 40 });
        var light = Stateful(home: 3);
        var heavy = light with { Character = light.Character with { KvBytes = 64 << 20 } };

        Assert.NotEqual(3u, Pick(light, cluster));
        Assert.Equal(3u, Pick(heavy, cluster));
    }

    [Fact]
    public void A_burst_spills_from_the_owner_to_other_nodes_before_any_load_report()
    {
        var picks = Scheduler().Picks(Clusters.Of(8), 64, _ => Stateful(home: 3));

        Assert.Contains(3u, picks);
        Assert.True(picks.Distinct().Count() > 4);
    }

    [Fact]
    public void A_warm_node_is_preferred_over_cold_nodes()
    {
        var cluster = Clusters.Of(8).With(5, node => node with { Warm = Warm });

        Assert.Equal(5u, Pick(Stateless(), cluster));
    }

    [Fact]
    public void Cold_nodes_are_picked_when_the_warm_node_is_busy()
    {
        var cluster = Clusters.Of(8).With(5, node => node with { Warm = Warm });
        var picks = Scheduler().Picks(cluster, 300, _ => Stateless());

        Assert.Equal(5u, picks[0]);
        Assert.True(picks.Distinct().Count() > 2);
    }

    [Fact]
    public void Schedulers_with_different_seeds_pick_the_same_node_for_a_cold_app()
    {
        var cluster = Clusters.Of(8);

        Assert.Equal(Pick(Stateless(), cluster, seed: 1), Pick(Stateless(), cluster, seed: 2));
    }

    [Fact]
    public void A_node_is_picked_for_a_function_without_statistics() =>
        Assert.NotNull(Scheduler().Pick(Clusters.Request(caller: 2), Clusters.Of(3)));

    private static SchedulingRequest Stateful(uint home) =>
        Clusters.Request(leader: home, caller: home) with
        {
            Character = new FunctionCharacter
            {
                RunMs = 2,
                ColdStartMs = 0.3f,
                KvCalls = 2,
            },
        };

    private static SchedulingRequest Stateless() =>
        Clusters.Request(caller: 1) with
        {
            Character = new FunctionCharacter
            {
                RunMs = 8,
                ColdStartMs = 79,
                IsStateless = true,
            },
        };

    private static uint Pick(SchedulingRequest request, ClusterSnapshot cluster, ulong seed = 1) =>
        Scheduler(seed).Pick(request, cluster)!.Value.Value;

    private static AdaptiveScheduler Scheduler(ulong seed = 1) =>
        new(new SeededSequence(seed), new FrozenTime(), AdaptiveSettings.Default);

    private sealed class FrozenTime : TimeProvider
    {
        public override long GetTimestamp() => 1_000_000;
    }
}
