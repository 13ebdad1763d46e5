namespace Waverless.History;

/// <summary>
/// Selection of successful invocations for the history, by their time and duration.
/// </summary>
public sealed class HistorySamplerTests
{
    private const long Second = 1_000_000;

    private readonly HistorySampler _sampler = new(Second);

    /// <summary>
    /// Simulates invocations at regular intervals. Returns the number of selected ones.
    /// </summary>
    private int Run(long from, int count, Func<int, long> ticks)
    {
        var kept = 0;
        for (var i = 0; i < count; i++)
        {
            kept += _sampler.ShouldKeep(from + (i * (Second / count)), ticks(i)) ? 1 : 0;
        }

        return kept;
    }

    [Fact]
    public void The_first_successful_runs_of_each_second_are_kept()
    {
        Assert.Equal(5, Run(0, 5, _ => 100));
        Assert.Equal(HistoryLimits.SuccessesPerSecond, Run(Second, 10, _ => 100));
        Assert.Equal(HistoryLimits.SuccessesPerSecond, Run(2 * Second, 10, _ => 100));
    }

    [Fact]
    public void Under_load_every_thousandth_run_and_a_few_slow_runs_are_kept()
    {
        Run(0, 20_000, _ => 100);

        var kept = Run(Second, 20_000, _ => 100);

        Assert.InRange(
            kept,
            HistoryLimits.SuccessesPerSecond + (20_000 / HistoryLimits.SampledOneOf) - 1,
            HistoryLimits.SuccessesPerSecond
                + (20_000 / HistoryLimits.SampledOneOf)
                + HistoryLimits.SlowPerSecond
        );
    }

    [Fact]
    public void A_run_that_is_slower_than_nearly_all_others_is_kept()
    {
        Run(0, 20_000, i => 100 + (i % 100));
        Run(Second, 100, i => 100 + (i % 50));

        Assert.InRange(_sampler.P99Ticks, 180, 230);
        Assert.True(_sampler.ShouldKeep((2 * Second) - 1, 1_000));
        Assert.False(_sampler.ShouldKeep((2 * Second) - 1, 100));
    }

    [Fact]
    public void Slow_runs_are_kept_up_to_a_limit_per_second()
    {
        Run(0, 5_000, _ => 100);
        var slow = Enumerable
            .Range(0, 100)
            .Count(i => _sampler.ShouldKeep(Second - 1, 1L << (i / 2)));

        Assert.InRange(slow, 1, HistoryLimits.SlowPerSecond + 1);
    }
}
