using Waverless.Search;
using Waverless.Simulation;

namespace Waverless.Workflows.Orders;

/// <summary>An id from <c>NewGuid</c> in a compensation is not used again after a retry.</summary>
[ExpectsLog(LogId.WorkflowFailed)]
public sealed class RefundIdTests
{
    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public void A_retry_that_gets_further_gives_no_step_the_id_of_a_refund(
        bool hasGuid,
        int retries
    )
    {
        OrderPart order = new("order", PartKind.Workflow)
        {
            Parts =
            [
                Payment("deposit"),
                new("check", PartKind.Step),
                Payment("rest"),
                new("ship", PartKind.Step),
            ],
        };
        var sim = new Sim();
        var engine = new OrderEngine(sim, order.Flatten().ToDictionary(part => part.Name), 0);
        engine.Provider.Outages.UnionWith(new[] { "check", "ship" }[..retries]);

        sim.Run(async () =>
        {
            await engine.BootAsync();
            await engine.Workflows.StartAsync(order.Function, order.Name);
            await sim.DelayAsync(10_000);
            foreach (var effect in engine.Provider.Outages.Order().ToList())
            {
                engine.Provider.Outages.Remove(effect);
                var counted = await engine.Bulk.PrepareAsync(
                    new WorkflowSearch(),
                    BulkAction.Retry
                );
                await engine.Bulk.RunAsync(counted.Id);
                await sim.DelayAsync(10_000);
            }
        });

        Assert.Equal(new() { ["deposit"] = 1, ["rest"] = 1 }, engine.Provider.Balances);

        OrderPart Payment(string name) =>
            new(name, PartKind.Step)
            {
                HasGuid = hasGuid,
                Accounts = [name],
                Undo = new($"{name} refund", PartKind.Step)
                {
                    HasGuid = true,
                    Accounts = [name],
                    Amount = -1,
                },
            };
    }
}
