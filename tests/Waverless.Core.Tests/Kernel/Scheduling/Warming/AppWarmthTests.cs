namespace Waverless.Scheduling.Warming;

public sealed class AppWarmthTests
{
    private readonly AppWarmth _warmth = new();

    [Fact]
    public void The_first_invocation_starts_cold_and_the_next_starts_warm()
    {
        Assert.Equal(WarmStart.Cold, _warmth.OnStarted(1));
        Assert.Equal(WarmStart.Warm, _warmth.OnStarted(1));
    }

    [Fact]
    public void An_invocation_above_the_previous_peak_concurrency_starts_cold()
    {
        _warmth.OnStarted(1);

        Assert.Equal(WarmStart.Cold, _warmth.OnStarted(2));
        Assert.Equal(2, _warmth.Instances);
    }

    [Fact]
    public void A_prewarmed_instance_counts_once_as_an_avoided_cold_start()
    {
        _warmth.OnPrewarmed(2);

        Assert.Equal(WarmStart.Ahead, _warmth.OnStarted(1));
        Assert.Equal(WarmStart.Warm, _warmth.OnStarted(1));
        Assert.Equal(WarmStart.Ahead, _warmth.OnStarted(2));
        Assert.Equal(WarmStart.Cold, _warmth.OnStarted(3));
    }

    [Fact]
    public void An_invocation_starts_cold_after_all_instances_are_trimmed()
    {
        _warmth.OnStarted(3);
        _warmth.TrimTo(0);

        Assert.Equal(0, _warmth.Instances);
        Assert.Equal(WarmStart.Cold, _warmth.OnStarted(1));
    }

    [Fact]
    public void The_instance_count_is_capped_at_AppInstancesMax()
    {
        Assert.Equal(WarmStart.Cold, _warmth.OnStarted(WarmLimits.AppInstancesMax + 100));
        Assert.Equal(WarmLimits.AppInstancesMax, _warmth.Instances);
        Assert.Equal(WarmStart.Warm, _warmth.OnStarted(WarmLimits.AppInstancesMax + 200));
    }
}
