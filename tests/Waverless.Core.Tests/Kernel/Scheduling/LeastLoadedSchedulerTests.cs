namespace Waverless.Scheduling;

public sealed class LeastLoadedSchedulerTests
{
    private static readonly LeastLoadedScheduler Scheduler = new(new SeededSequence(3));

    [Fact]
    public void The_less_loaded_of_two_nodes_is_picked()
    {
        var cluster = Clusters.Of(2).With(1, node => node with { Active = 1, Queued = 1 });

        Assert.All(Scheduler.Picks(cluster, 100), id => Assert.Equal(2u, id));
    }

    [Fact]
    public void Load_counts_relative_to_weight()
    {
        var cluster = Clusters
            .Of(2)
            .With(1, node => node with { Active = 3, Weight = 4 })
            .With(2, node => node with { Active = 1 });

        Assert.All(Scheduler.Picks(cluster, 100), id => Assert.Equal(1u, id));
    }

    [Fact]
    public void Picks_spread_over_several_nodes_and_exclude_the_most_loaded_node()
    {
        var cluster = Clusters.Of(8, node => node with { Active = (int)node.Id.Value });
        var picks = Scheduler.Picks(cluster, 1_000);

        Assert.DoesNotContain(8u, picks);
        Assert.InRange(picks.Count(id => id == 1), 150, 350);
    }

    [Fact]
    public void Equally_loaded_nodes_share_the_work_evenly()
    {
        var picks = Scheduler.Picks(Clusters.Of(4), 4_000);

        Assert.All(picks.CountBy(id => id), node => Assert.InRange(node.Value, 820, 1_180));
    }
}
