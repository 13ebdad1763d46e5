using Microsoft.Extensions.DependencyInjection;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

public sealed class ChildHandleTests
{
    private const string Child = "kids/join";

    [Theory]
    [InlineData("keys")]
    [InlineData("tenants")]
    [InlineData("plain")]
    [ExpectsLog(LogId.EventFailed)]
    public async Task Events_follow_the_start_once_and_in_order(string layout)
    {
        await using var host = await StartAsync(
            async (flow, key) =>
            {
                var child = await flow.StartChild<string>(Child, new Order(key));
                child.RaiseEvent("e", "a");
                child.RaiseEvent("e", "b");
                await flow.Sleep(TimeSpan.FromMinutes(1));
                child.RaiseEvent("e", "c");
                child.RaiseEvent("e");
                var results = await Task.WhenAll(child.WaitForResult(), child.WaitForResult());
                return string.Concat(results).Replace(child.Id, "id", StringComparison.Ordinal);
            },
            layout
        );
        using var scope = layout == "tenants" ? TenantScope.Begin("t") : null;
        host.Host.Faults.Randomize(seed: 3);

        foreach (var key in (string[])["k", "l", "m"])
        {
            await host.BeginAsync(key, key);
            await host.AdvanceAsync(TimeSpan.FromHours(1));
            Assert.Equal("\"id:abc id:abc \"", await host.ResultAsync(key));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_parent_cancels_its_child_and_continues(bool waits)
    {
        await using var host = await StartAsync(
            async (flow, _) =>
            {
                var child = await flow.StartChild(Child, new Order("k"));
                await (waits ? flow.Sleep(TimeSpan.FromMinutes(1)) : Task.CompletedTask);
                child.Cancel();
                try
                {
                    return (await child.WaitForResult()).Text;
                }
                catch (StepFailedException failure)
                {
                    return failure.Message;
                }
            },
            "keys"
        );

        var id = await host.BeginAsync();
        await host.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Contains("cancelled", await host.ResultAsync(id));
    }

    [Fact]
    [ExpectsLog(LogId.StepsRefused)]
    public async Task A_loser_stops_waiting_and_reaches_the_child_only_in_a_cleanup()
    {
        await using var host = await StartAsync(
            async (flow, _) =>
            {
                var child = await flow.StartChild<string>(Child, new Order("k"));
                await flow.Race(
                    async () =>
                    {
                        try
                        {
                            await child.WaitForResult();
                        }
                        finally
                        {
                            Assert.Throws<OperationCanceledException>(() =>
                                child.RaiseEvent("e", "no")
                            );
                            Assert.Throws<OperationCanceledException>(child.Cancel);
                            Assert.True(flow.StartChild(Child, new Order("k")).IsCanceled);
                            flow.Cleanup(() => child.RaiseEvent("e", "lost"));
                        }
                    },
                    () => flow.WaitForEvent("win")
                );
                await flow.WaitForEvent("end");
                child.RaiseEvent("e");
                return (await child.WaitForResult())!;
            }
        );
        var id = await host.BeginAsync();

        await host.RaiseAsync(id, "win");
        await host.RaiseAsync(id, "end");

        Assert.EndsWith(":lost \"", await host.ResultAsync(id));
    }

    [Fact]
    public async Task A_cancellation_of_the_parent_reaches_the_child()
    {
        await using var host = await StartAsync(
            async (flow, _) =>
                (await (await flow.StartChild(Child, new Order("k"))).WaitForResult()).Text
        );

        await host.Workflows.CancelAsync(FlowHost.Function, await host.BeginAsync());
        await host.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(
            [WorkflowState.Cancelled, WorkflowState.Cancelled],
            (await host.Workflows.ListAsync()).Workflows.Select(one => one.State)
        );
    }

    [Theory]
    [InlineData("upper", "Use Call")]
    [InlineData("none", "not deployed")]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task Only_a_workflow_can_be_a_child(string function, string error)
    {
        await using var host = await StartAsync(
            async (flow, _) => (await flow.StartChild(function, "")).Id
        );

        Assert.Contains(error, (await host.FindAsync(await host.BeginAsync())).Error);
    }

    private static Task<FlowHost> StartAsync(
        Func<WorkflowContext, string, Task<string>> code,
        string layout = "plain"
    ) =>
        FlowHost.StartAsync(
            code,
            waverless =>
                (layout == "tenants" ? waverless.UseTenants(_ => { }) : waverless)
                    .ConfigureApp("kids", app => app.Partitions(4))
                    .AddWorkflow<Order, string>(
                        Child,
                        JoinAsync,
                        f => _ = layout == "keys" ? f.PartitionBy("key") : f
                    )
        );

    private static async Task<string> JoinAsync(WorkflowContext flow, Order order)
    {
        var seen = "";
        while (await flow.WaitForEvent<string>("e") is { } text)
        {
            seen += text;
        }

        return $"{flow.Id}:{seen} ";
    }

    private sealed record Order(string Key);
}
