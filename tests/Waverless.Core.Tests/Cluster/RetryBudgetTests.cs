using Microsoft.Extensions.Time.Testing;
using Waverless.Cluster.Calls;

namespace Waverless.Cluster;

public sealed class RetryBudgetTests
{
    [Fact]
    public void Saved_retries_are_capped_and_refill_in_proportion_to_calls()
    {
        var budget = new RetryBudget(new FakeTimeProvider());
        for (var i = 0; i < 100_000; i++)
        {
            budget.RecordCall();
        }

        Assert.Equal(RetryBudget.SavedMax, TakeAll(budget));
        for (var i = 0; i < 50 * RetryBudget.CallsPerRetry; i++)
        {
            budget.RecordCall();
        }

        Assert.InRange(TakeAll(budget), 49, 50);
    }

    [Fact]
    public void The_retry_budget_refills_over_time_without_calls()
    {
        var time = new FakeTimeProvider();
        var budget = new RetryBudget(time);
        TakeAll(budget);
        time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(2 * RetryBudget.PerSecond, TakeAll(budget));
        time.Advance(TimeSpan.FromDays(1));
        Assert.Equal(RetryBudget.SavedMax, TakeAll(budget));
    }

    [Fact]
    public void Rejected_retries_are_counted()
    {
        var budget = new RetryBudget(new FakeTimeProvider());
        TakeAll(budget);
        var before = budget.Refusals;
        Assert.False(budget.TryTake());
        Assert.Equal(before + 1, budget.Refusals);
    }

    private static int TakeAll(RetryBudget budget)
    {
        var taken = 0;
        while (budget.TryTake())
        {
            taken++;
        }

        return taken;
    }
}
