using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing;

/// <summary>A paused key holds back its own workflows, and no others.</summary>
public sealed class PausedWorkflowTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly FlowTarget Acme = FlowTarget.ForKey("acme");

    private readonly ConcurrentQueue<string> _ran = new();

    [Theory]
    [InlineData(0, "1 2 3 4")]
    [InlineData(2, "timeout")]
    [ExpectsLog(LogId.EventLate, LogId.EventsUnread, LogId.DeadLetter)]
    public async Task Events_from_other_keys_wait_in_order_and_race_with_the_timeout_as_without_a_pause(
        int hours,
        string expected
    )
    {
        await using var host = await StartAsync("acme");
        await host.Flow.PauseAsync(Acme);
        await host.AdvanceAsync(hours * Hour);
        await host.Invoke("a/raise", 1);
        await WorkflowsOf(host).RaiseEventAsync("a/flow", "w", "go", 2);
        await host.Invoke("a/raise", 3);
        await host.AdvanceAsync(5 * Hour);
        Assert.Empty(_ran);

        await host.Flow.ResumeAsync(Acme);
        await host.AdvanceAsync(Hour / 2).AllowUndeliveredEventsAsync();
        await host.Invoke("a/raise", 4);
        await host.RunUntilIdleAsync().AllowUndeliveredEventsAsync();

        Assert.Equal(expected, string.Join(' ', _ran));
    }

    [Fact]
    public async Task The_timeout_after_a_held_event_counts_from_the_resume()
    {
        await using var host = await StartAsync("acme");
        await host.Flow.PauseAsync(Acme);
        await host.Invoke("a/raise", 1);
        await host.AdvanceAsync(5 * Hour);

        await host.Flow.ResumeAsync(Acme);
        await host.AdvanceAsync(Hour / 2);
        Assert.Equal(["1"], _ran);
        await host.AdvanceAsync(Hour);
        Assert.Equal(["1", "timeout"], _ran);
    }

    [Theory]
    [InlineData("other")]
    [InlineData(null)]
    public async Task Events_from_a_paused_key_reach_the_workflow_of_another_key(string? key)
    {
        await using var host = await StartAsync(key);
        await host.Flow.PauseAsync(Acme);

        using (FairnessScope.Begin("acme"))
        {
            await host.Invoke("a/raise", 1);
            await WorkflowsOf(host).RaiseEventAsync("a/flow", "w", "go", 2);
        }

        await host.RunUntilIdleAsync();
        Assert.Equal(["1", "2"], _ran);
    }

    [Fact]
    public async Task A_running_workflow_starts_no_step_during_a_pause()
    {
        IFlowControl? control = null;
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddWorkflow(
                "a/flow",
                async (WorkflowContext flow, string _) =>
                {
                    await flow.Step("first", () => control!.PauseAsync(Acme).AsTask());
                    await RecordAsync(flow, "second");
                }
            )
        );
        control = host.Flow;
        await WorkflowsOf(host)
            .StartAsync("a/flow", "", new WorkflowOptions { FairnessKey = "acme" });
        await host.AdvanceAsync(Hour);
        Assert.Empty(_ran);

        await host.Flow.ResumeAsync(Acme);
        await host.RunUntilIdleAsync();
        Assert.Equal(["second"], _ran);
    }

    private static IWorkflows WorkflowsOf(WaverlessTestHost host) =>
        host.Services.GetRequiredService<IWorkflows>();

    private Task RecordAsync(WorkflowContext flow, string text) =>
        flow.Step(
            "record",
            () =>
            {
                _ran.Enqueue(text);
                return Task.CompletedTask;
            }
        );

    private async Task<WaverlessTestHost> StartAsync(string? key)
    {
        var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddWorkflow(
                    "a/flow",
                    async (WorkflowContext flow, string _) =>
                    {
                        var next = flow.WaitForEvent<int?>("go", Hour);
                        while (await next is > 0 and var number)
                        {
                            next = flow.WaitForEvent<int?>("go", Hour);
                            await RecordAsync(flow, $"{number}");
                        }

                        await RecordAsync(flow, "timeout");
                    }
                )
                .AddFunction(
                    "a/raise",
                    (int number, FunctionContext context) =>
                        context.RaiseWorkflowEventAsync("flow", "w", "go", number),
                    f => f.Rpc().Sends("a/flow")
                )
        );
        await WorkflowsOf(host)
            .StartAsync("a/flow", "", new WorkflowOptions { Id = "w", FairnessKey = key });
        await host.RunUntilIdleAsync();
        return host;
    }
}
