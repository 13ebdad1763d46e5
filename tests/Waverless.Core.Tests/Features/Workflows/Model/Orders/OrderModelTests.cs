using System.Collections.Concurrent;
using Waverless.Simulation;

namespace Waverless.Workflows.Orders;

/// <summary>Compares retries and bulk actions with a reference model of the manual's rules.</summary>
[ExpectsLog(
    LogId.EventFailed,
    LogId.DeadLetter,
    LogId.WorkflowFailed,
    LogId.StepsRefused,
    LogId.BranchProblem,
    LogId.EventsUnread
)]
public sealed class OrderModelTests(ITestOutputHelper output)
{
    private const int DeepCases = 10_000;

    [FullRunFact]
    public void Random_orders_behave_as_the_model_predicts_and_shipped_orders_are_paid_once()
    {
        var covered = new ConcurrentBag<OrderRule>();
        var cases = SimSeeds.Run(
            quick: 200,
            full: DeepCases,
            seed =>
            {
                var orders = new OrderCase(seed);
                var difference = orders.FindDifference();
                Assert.True(difference is null, difference);
                orders.Covered.ToList().ForEach(covered.Add);
            }
        );

        output.WriteLine($"{cases} cases agree.");
        foreach (var (rule, count) in covered.Order().CountBy(one => one))
        {
            output.WriteLine($"{count, 6} {rule}");
        }

        Assert.Empty(cases < DeepCases ? [] : Enum.GetValues<OrderRule>().Except(covered));
    }

    [FullRunFact]
    public void A_model_that_breaks_one_rule_differs_from_the_engine() =>
        Assert.All(
            Enum.GetValues<OrderRule>().Where(rule => rule <= OrderRule.RetryKeepsEvents),
            mutation =>
                Assert.Contains(
                    Enumerable.Range(1, 1_000),
                    seed =>
                    {
                        var orders = new OrderCase(seed, mutation);
                        return orders.FindDifference() is not null
                            && orders.Covered.Contains(mutation);
                    }
                )
        );
}
