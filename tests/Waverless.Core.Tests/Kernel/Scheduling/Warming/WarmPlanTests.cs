namespace Waverless.Scheduling.Warming;

public sealed class WarmPlanTests
{
    [Theory]
    [InlineData(0, 1)]
    [InlineData(0.2, 1)]
    [InlineData(1, 2)]
    [InlineData(4, 6)]
    [InlineData(16, 20)]
    [InlineData(1_000, WarmLimits.AppInstancesMax)]
    public void An_app_gets_instances_for_its_concurrency_plus_headroom(
        double concurrency,
        int instances
    ) => Assert.Equal(instances, WarmPlan.InstancesOf(concurrency));

    [Fact]
    public void The_plan_is_trimmed_to_the_node_limit_in_favor_of_the_busiest_apps()
    {
        int[] wanted = [64, 64, 64, 64, 64, 1];
        WarmPlan.TrimToLimit(wanted);

        Assert.Equal(WarmLimits.NodeInstancesMax, wanted.Sum());
        Assert.Equal([64, 64, 64, 62, 1, 1], wanted);
    }

    [Fact]
    public void With_more_apps_than_instances_the_least_busy_get_none()
    {
        var wanted = Enumerable.Repeat(2, WarmLimits.NodeInstancesMax + 10).ToArray();
        WarmPlan.TrimToLimit(wanted);

        Assert.Equal(WarmLimits.NodeInstancesMax, wanted.Sum());
        Assert.Equal(10, wanted.Count(instances => instances == 0));
        Assert.Equal(0, wanted[^1]);
    }
}
