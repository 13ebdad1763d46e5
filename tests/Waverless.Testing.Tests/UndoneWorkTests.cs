using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Testing;

/// <summary>Failed work stays, and shows in health, until an operator decides.</summary>
[ExpectsLog(
    LogId.FunctionThrew,
    LogId.EventFailed,
    LogId.DeadLetter,
    LogId.EventParked,
    LogId.WorkflowFailed
)]
public sealed class UndoneWorkTests
{
    private static readonly TimeSpan Weeks = TimeSpan.FromDays(16);

    private readonly List<string> _done = [];
    private bool _isBroken = true;

    public enum Layout
    {
        Plain,
        Keyed,
        Tenants,
    }

    public static MatrixTheoryData<Layout, bool> Decisions =>
        new(Enum.GetValues<Layout>(), [false, true]);

    [Theory]
    [InlineData(null, "Dead letters: 1 (1 in shop).")]
    [InlineData("ann", "Keys that wait behind a failed event: 1 (1 in shop/mail).")]
    public async Task A_failed_message_degrades_health_until_its_replay(
        string? key,
        string description
    )
    {
        await using var host = await StartAsync(Layout.Plain);
        await host.Store("shop")
            .EnqueueTextAsync("mail", "7", new MessageOptions { OrderingKey = key });
        await Assert.ThrowsAsync<FailedEventsException>(() => host.AdvanceAsync(Weeks));
        Assert.Contains(description, await DescribeHealthAsync(host));

        await host.DeadLetters.ReplayAllAsync(new());
        await Assert.ThrowsAsync<FailedEventsException>(() =>
            host.AdvanceAsync(TimeSpan.FromSeconds(1))
        );

        _isBroken = false;
        await host.DeadLetters.ReplayAllAsync(new());
        await host.RunUntilIdleAsync();
        Assert.Equal(["mail"], _done);
        Assert.Null(await DescribeHealthAsync(host));
    }

    [Theory]
    [MemberData(nameof(Decisions))]
    public async Task A_workflow_with_a_failed_compensation_stays_until_it_is_retried_or_terminated(
        Layout layout,
        bool isRetried
    )
    {
        await using var host = await StartAsync(layout);
        using var tenant = layout == Layout.Tenants ? TenantScope.Begin("acme") : null;
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        Assert.Null(await DescribeHealthAsync(host));
        var id = await workflows.StartAsync("shop/order", new Order("ann"));
        await Assert.ThrowsAsync<FailedEventsException>(() => host.RunUntilIdleAsync());
        const string Description = "Workflows with a failed compensation: 1 (1 in shop/order).";
        Assert.Contains(Description, await DescribeHealthAsync(host));

        await host.AdvanceAsync(Weeks);
        Assert.True((await workflows.FindAsync("shop/order", id))!.HasFailedCompensation);
        Assert.Contains(Description, await DescribeHealthAsync(host));

        _isBroken = false;
        var refund = (await workflows.ReadHistoryAsync("shop/order", id))!.Last(step =>
            step.Name == "refund"
        );
        Assert.True(
            isRetried
                ? await workflows.RetryAsync("shop/order", id, refund.Number)
                : await workflows.TerminateAsync("shop/order", id, "Refunded by hand.")
        );
        await Record.ExceptionAsync(() => host.RunUntilIdleAsync());
        var decided = (await workflows.FindAsync("shop/order", id))!;
        Assert.Equal(isRetried ? WorkflowState.Failed : WorkflowState.Terminated, decided.State);
        Assert.Equal(isRetried ? ["refund"] : [], _done);
        Assert.DoesNotContain("compensation", await DescribeHealthAsync(host) ?? "");

        await host.AdvanceAsync(TimeSpan.FromDays(8));
        Assert.Null(await workflows.FindAsync("shop/order", id));
    }

    [Theory]
    [MemberData(nameof(Decisions))]
    public async Task A_restart_of_a_workflow_with_a_failed_compensation_becomes_a_dead_letter(
        Layout layout,
        bool followsCancellation
    )
    {
        await using var host = await StartAsync(layout);
        using var tenant = layout == Layout.Tenants ? TenantScope.Begin("acme") : null;
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        var options = new WorkflowOptions { Id = "7", RestartIfEnded = true };
        await workflows.StartAsync("shop/plan", new Order("ann"), options);
        await host.RunUntilIdleAsync();
        await workflows.CancelAsync("shop/plan", "7");
        var wait = followsCancellation ? TimeSpan.FromSeconds(1) : TimeSpan.FromHours(2);
        await Record.ExceptionAsync(() => host.AdvanceAsync(wait));

        await workflows.StartAsync("shop/plan", new Order("ann"), options);
        await Assert.ThrowsAsync<FailedEventsException>(() => host.AdvanceAsync(Weeks));
        Assert.True((await workflows.FindAsync("shop/plan", "7"))!.HasFailedCompensation);
        Assert.False(await workflows.TryStartAsync("shop/plan", new Order("ann"), options));

        await workflows.TerminateAsync("shop/plan", "7", "Refunded by hand.");
        await Record.ExceptionAsync(() => host.RunUntilIdleAsync());
        Assert.Equal(1, await host.DeadLetters.ReplayAllAsync(new()));
        await host.RunUntilIdleAsync();
        Assert.Equal(WorkflowState.Running, (await workflows.FindAsync("shop/plan", "7"))!.State);
    }

    private static async Task<string?> DescribeHealthAsync(WaverlessTestHost host)
    {
        var report = await host
            .Services.GetRequiredService<HealthCheckService>()
            .CheckHealthAsync();
        var ready = report.Entries["waverless-ready"];
        Assert.Equal(
            ready.Description is null ? HealthStatus.Healthy : HealthStatus.Degraded,
            ready.Status
        );
        return ready.Description;
    }

    private Task<WaverlessTestHost> StartAsync(Layout layout) =>
        WaverlessTestHost.StartAsync(waverless =>
        {
            if (layout == Layout.Tenants)
            {
                waverless.UseTenants(tenants => tenants.FromClaim("tid"));
            }

            waverless
                .AddFunction(
                    "shop/mail",
                    (string text) => Do("mail"),
                    f => f.OnMessage().Retry(attempts: 1)
                )
                .AddWorkflow(
                    "shop/plan",
                    async (WorkflowContext flow, Order order) =>
                    {
                        flow.OnFailure(async () =>
                        {
                            await flow.Sleep(TimeSpan.FromHours(1));
                            await flow.Step("refund", () => Do("refund"));
                        });
                        await flow.WaitForEvent("end");
                    },
                    f => _ = layout == Layout.Keyed ? f.PartitionBy("customer") : f
                )
                .AddWorkflow(
                    "shop/order",
                    async (WorkflowContext flow, Order order) =>
                    {
                        await flow.Compensable(
                            () => flow.Step("pay", () => Task.CompletedTask),
                            () => flow.Step("refund", () => Do("refund"))
                        );
                        await flow.Step(
                            "ship",
                            Task () => throw new StepFailedException("sold out")
                        );
                    },
                    f => _ = layout == Layout.Keyed ? f.PartitionBy("customer") : f
                );
        });

    private Task Do(string work)
    {
        _done.Add(_isBroken ? throw new StepFailedException("down") : work);
        return Task.CompletedTask;
    }

    public sealed record Order(string Customer);
}
