namespace Waverless.Cluster.Membership;

public sealed class SuspicionTests
{
    private static readonly TimeSpan Low = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan High = TimeSpan.FromSeconds(4);

    [Fact]
    public void Each_confirmation_shortens_the_suspicion_timeout()
    {
        var suspicion = new Suspicion(TimeSpan.Zero, Low, High, sharersMax: 3);
        var ends = new List<TimeSpan>();
        for (var node = 1u; node <= 4; node++)
        {
            Assert.True(suspicion.Confirm(new NodeId(node)));
            ends.Add(suspicion.Deadline);
        }

        Assert.Equal(High, ends[0]);
        Assert.Equal(Low, ends[^1]);
        Assert.Equal(ends.OrderDescending(), ends);
    }

    [Fact]
    public void Duplicate_and_excess_confirmations_are_ignored()
    {
        var suspicion = new Suspicion(TimeSpan.Zero, Low, High, sharersMax: 1);
        Assert.True(suspicion.Confirm(new NodeId(1)));
        Assert.False(suspicion.Confirm(new NodeId(1)));
        Assert.Equal(High, suspicion.Deadline);
        Assert.True(suspicion.Confirm(new NodeId(2)));
        Assert.False(suspicion.Confirm(new NodeId(3)));
        Assert.Equal(Low, suspicion.Deadline);
    }

    [Fact]
    public void A_suspicion_that_no_other_node_can_confirm_has_the_longest_timeout()
    {
        var suspicion = new Suspicion(TimeSpan.Zero, Low, High, sharersMax: 0);
        suspicion.Confirm(new NodeId(1));
        Assert.Equal(High, suspicion.Deadline);
    }

    [Fact]
    public void Degraded_local_health_lengthens_timeouts()
    {
        var health = new LocalHealth();
        Assert.Equal(Low, health.Scale(Low));
        health.Degrade(100);
        Assert.Equal(LocalHealth.ScoreMax, health.Score);
        Assert.Equal(Low * 9, health.Scale(Low));
        for (var i = 0; i < 20; i++)
        {
            health.Improve();
        }

        Assert.Equal(0, health.Score);
    }
}
