using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Testing.Outputs;

public sealed class OutputQuotaTests : OutputHost
{
    private static readonly string Item = new('x', 1000);

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public async Task A_job_fails_at_the_quota_until_earlier_output_has_expired()
    {
        await StartAppAsync(app => app.OutputQuota(3000));
        await RunJobAsync();
        var used = await SizeAsync();
        await RunJobAsync();

        var id = await Jobs.EnqueueAsync("app/work", ct: Ct);
        await Assert.ThrowsAsync<FailedEventsException>(() => Host.RunUntilIdleAsync(Ct));

        Assert.Contains(
            $"would have {3 * used} bytes, but its quota is 3000",
            (await Jobs.FindAsync(id, Ct))!.Error
        );
        Assert.Equal("failed", await ReadAsync(Outputs.OfJob(id)));
        await Record.ExceptionAsync(() => Host.AdvanceAsync(TimeSpan.FromDays(8), Ct));
        Assert.Equal(0, await SizeAsync());
        for (var count = 0; count < 2; count++)
        {
            var next = await Jobs.EnqueueAsync("app/work", ct: Ct);
            Assert.Equal($"{Item} succeeded", await ReadAsync(Outputs.OfJob(next)));
        }
    }

    [Fact]
    public async Task A_quota_for_data_does_not_count_output()
    {
        await StartAppAsync(app => app.Quota(bytes: 10));

        Assert.Equal($"{Item} succeeded", await ReadAsync(await RunJobAsync()));
    }

    [Fact]
    [ExpectsLog(LogId.CallOutputDropped)]
    public async Task Each_tenant_has_the_whole_quota_and_calls_drop_the_excess()
    {
        await StartAppAsync(app => app.Partitions(2).OutputQuota(3000), hasTenants: true);

        foreach (var tenant in new[] { "a", "ab", "b" })
        {
            using var scope = TenantScope.Begin(tenant);
            var id = await Flows.StartAsync("app/flow", 3, ct: Ct);
            Assert.Equal(
                $"{Item} {Item} succeeded",
                await ReadAsync(Outputs.OfWorkflow("app/flow", id))
            );
        }
    }

    [Fact]
    [ExpectsLog(LogId.CallOutputDropped)]
    public async Task Without_tenants_each_partition_has_an_equal_share()
    {
        await StartAppAsync(app => app.Partitions(2).OutputQuota(3000));

        var id = await Flows.StartAsync("app/flow", 3, ct: Ct);

        Assert.Equal($"{Item} succeeded", await ReadAsync(Outputs.OfWorkflow("app/flow", id)));
    }

    [Fact]
    [ExpectsLog(LogId.CallOutputDropped, LogId.WorkflowFailed)]
    public async Task The_quota_drops_the_items_of_steps_and_stops_no_refund()
    {
        List<string> refunds = [];
        await StartAsync(w =>
            w.ConfigureApp("app", app => app.OutputQuota(1500))
                .AddWorkflow<string>("app/refund", RefundAsync)
                .AddWorkflow<int>(
                    "app/flow",
                    async (flow, _) =>
                    {
                        await flow.Compensable(
                            () => flow.Step("pay", () => flow.AppendOutput(Item)),
                            async () =>
                            {
                                await RefundAsync(flow, "own");
                                await flow.Call("app/refund", "child");
                            }
                        );
                        throw new StepFailedException("Closed.");
                    }
                )
        );

        var id = await Flows.StartAsync("app/flow", 0, ct: Ct);
        await Assert.ThrowsAsync<FailedEventsException>(() => Host.RunUntilIdleAsync(Ct));

        Assert.Equal(["own", "child"], refunds);
        Assert.Equal("Closed.", (await Flows.FindAsync("app/flow", id, Ct))!.Error);
        Assert.Equal($"{Item} failed", await ReadAsync(Outputs.OfWorkflow("app/flow", id)));

        async Task RefundAsync(WorkflowContext flow, string name)
        {
            await flow.AppendOutput(Item);
            await flow.Step(
                "refund",
                async () =>
                {
                    await flow.AppendOutput(Item);
                    refunds.Add(name);
                }
            );
        }
    }

    private async Task<int> SizeAsync()
    {
        var page = await Store.ScanAsync(
            new("app", 0),
            KvRange.Prefix("placed-output/"),
            new(0, KeyArea.System),
            Ct
        );
        return page.Entries.Sum(one => one.Key.Span.Length + one.Value.Length);
    }

    private Task StartAppAsync(
        Action<Runtime.Managed.AppBuilder> configure,
        bool hasTenants = false
    ) =>
        StartAsync(w =>
            (hasTenants ? w.UseTenants(_ => { }) : w)
                .ConfigureApp("app", configure)
                .AddFunction(
                    "app/work",
                    (FunctionContext call) =>
                    {
                        call.AppendOutput(Item);
                    },
                    f => f.OnMessage().Retry(1)
                )
                .AddWorkflow(
                    "app/flow",
                    async (WorkflowContext flow, int calls) =>
                    {
                        for (var count = 0; count < calls; count++)
                        {
                            await flow.Call("app/work");
                        }
                    }
                )
        );
}
