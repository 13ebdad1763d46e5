using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Flow;
using Waverless.Jobs;
using Waverless.Search;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Search;

public sealed class BulkTransactionTests
{
    [Theory]
    [InlineData("inside", JobState.Waiting)]
    [InlineData("outside", JobState.Cancelled)]
    [ExpectsLog(Faults.Functions)]
    public async Task A_function_must_leave_its_transaction_for_a_bulk_operation(
        string place,
        JobState expected
    )
    {
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction(
                "shop/purge",
                async (string id, IBulkActions bulk) =>
                {
                    await (place == "inside" ? bulk : bulk.OutsideTransaction()).RunAsync(id);
                },
                f => f.OnMessage().Retry(attempts: 1)
            )
        );
        var jobs = node.Services.GetRequiredService<IJobs>();
        var target = await jobs.EnqueueTextAsync(
            "shop/purge",
            "x",
            new() { Delay = TimeSpan.FromDays(1) }
        );
        var counted = await node
            .Services.GetRequiredService<IBulkActions>()
            .PrepareAsync(new JobSearch(), BulkAction.Cancel);

        var purge = await jobs.WaitAsync(await jobs.EnqueueTextAsync("shop/purge", counted.Id));

        Assert.Equal(expected, (await jobs.FindAsync(target))!.State);
        Assert.Equal(
            place == "inside",
            $"{purge!.Error}".Contains("OutsideTransaction()", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData(false, 0, false)]
    [InlineData(true, 0, false)]
    [InlineData(true, 0, true)]
    [InlineData(true, 1, false)]
    [InlineData(true, 1, true)]
    [InlineData(false, 1, true)]
    public async Task A_count_includes_the_workflows_whose_start_is_queued(
        bool hasTenants,
        int delayDays,
        bool resumesFirst
    )
    {
        await using var node = await WebNode.StartAsync(w =>
            (hasTenants ? w.UseTenants(_ => { }) : w)
                .AddWorkflow<int>("shop/bill", (flow, _) => flow.Sleep(TimeSpan.FromDays(9)))
                .AddFunction(
                    "shop/begin",
                    async (string id, IWorkflows flows) =>
                    {
                        await flows.StartAsync(
                            "shop/bill",
                            1,
                            new WorkflowOptions
                            {
                                Id = id,
                                Tags = [id],
                                Delay = TimeSpan.FromDays(delayDays),
                            }
                        );
                    },
                    f => f.OnMessage().Sends("bill")
                )
        );
        var (jobs, workflows, bulk, search) = (
            node.Services.GetRequiredService<IJobs>(),
            node.Services.GetRequiredService<IWorkflows>(),
            node.Services.GetRequiredService<IBulkActions>(),
            node.Services.GetRequiredService<IWorkSearch>()
        );
        await SetPausedAsync(node, true);
        using var tenant = hasTenants ? TenantScope.Begin("acme") : null;
        await jobs.WaitAsync(await jobs.EnqueueTextAsync("shop/begin", "one"));
        await jobs.WaitAsync(await jobs.EnqueueTextAsync("shop/begin", "other"));

        var counted = await bulk.PrepareAsync(
            new WorkflowSearch { Tags = ["one"] },
            BulkAction.Cancel
        );
        if (resumesFirst)
        {
            await SetPausedAsync(node, false);
            await Eventually.HoldsAsync(async () =>
                (await search.ListWorkflowsAsync(new() { Tags = ["one"] })).Workflows is [_]
            );
        }

        var done = await bulk.RunAsync(counted.Id);
        await SetPausedAsync(node, false);

        Assert.Equal((1, 1), (done.Total, done.Changed));
        Assert.Equal(
            WorkflowState.Cancelled,
            (await workflows.WaitAsync("shop/bill", "one"))!.State
        );
        Assert.False((await workflows.FindAsync("shop/bill", "other"))!.HasEnded);
    }

    private static async Task SetPausedAsync(WebNode node, bool isPaused)
    {
        using var across = TenantScope.BeginAcross();
        var (control, target) = (
            node.Services.GetRequiredService<IFlowControl>(),
            FlowTarget.ForFunction("shop/bill")
        );
        await (isPaused ? control.PauseAsync(target) : control.ResumeAsync(target));
    }
}
