using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

public sealed class QueuedStartTests
{
    private const string Flow = "shop/flow";
    private static readonly FlowTarget Shop = FlowTarget.ForApp("shop");
    private static readonly WorkflowOptions Again = new() { Id = "1", RestartIfEnded = true };

    public static MatrixTheoryData<string, bool> Senders =>
        new(["host", "shop/start", "other/start", "other/joined"], [false, true]);

    [Theory]
    [MemberData(nameof(Senders))]
    [ExpectsLog(LogId.EventsUnread, LogId.DeadLetter)]
    public async Task A_paused_start_can_be_stopped_restarted_and_signaled(
        string sender,
        bool isKeyed
    )
    {
        await using var host = await StartHostAsync(isKeyed);
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        await host.Flow.PauseAsync(Shop);
        foreach (var end in new[] { WorkflowState.Terminated, WorkflowState.Cancelled })
        {
            await StartAsync(host, sender, 1);
            Assert.False(await workflows.TryStartAsync(Flow, new Order("acme", 9), Again));
            Assert.True(await workflows.RaiseEventAsync(Flow, "1", "add", 100));
            Assert.True(
                await (
                    end == WorkflowState.Cancelled
                        ? workflows.CancelAsync(Flow, "1")
                        : workflows.TerminateAsync(Flow, "1")
                )
            );
            await host.RunUntilIdleAsync().AllowUndeliveredEventsAsync();
            Assert.Equal(end, (await workflows.FindAsync(Flow, "1"))!.State);
        }

        await StartAsync(host, sender, 2);
        await host.AdvanceAsync(TimeSpan.FromDays(40));
        Assert.True(await workflows.RaiseEventAsync(Flow, "1", "add", 10));
        await host.Flow.ResumeAsync(Shop);

        Assert.Equal("12", (await workflows.WaitAsync(Flow, "1"))!.Result?.Text);
        await host.AdvanceAsync(TimeSpan.FromDays(40));
        Assert.Null(await workflows.FindAsync(Flow, "1"));
    }

    [Theory]
    [MemberData(nameof(Senders))]
    public async Task A_restart_follows_a_waiting_termination(string sender, bool isKeyed)
    {
        await using var host = await StartHostAsync(isKeyed);
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        await host.Flow.PauseAsync(Shop);

        await StartAsync(host, sender, 1);
        await StartAsync(host, sender, 2);
        Assert.True(await workflows.TerminateAsync(Flow, "1"));
        await StartAsync(host, sender, 3);
        Assert.True(await workflows.RaiseEventAsync(Flow, "1", "add", 10));
        await host.Flow.ResumeAsync(Shop);
        await host.RunUntilIdleAsync();

        Assert.Equal("13", (await workflows.FindAsync(Flow, "1"))!.Result?.Text);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restart_after_a_waiting_termination_keeps_its_delay(bool isKeyed)
    {
        await using var host = await StartHostAsync(isKeyed);
        var (workflows, hour) = (
            host.Services.GetRequiredService<IWorkflows>(),
            TimeSpan.FromHours(1)
        );
        await StartAsync(host, "host", 1);
        await host.AdvanceAsync(hour);
        await host.Flow.PauseAsync(Shop);

        await workflows.TerminateAsync(Flow, "1");
        await workflows.StartAsync(Flow, new Order("acme", 2), Again with { Delay = hour * 2 });
        await workflows.RaiseEventAsync(Flow, "1", "add", 10);
        await host.Flow.ResumeAsync(Shop);

        await host.AdvanceAsync(hour);
        Assert.False((await workflows.FindAsync(Flow, "1"))!.HasEnded);
        await host.AdvanceAsync(hour * 2);
        Assert.Equal("12", (await workflows.FindAsync(Flow, "1"))!.Result?.Text);
    }

    [Theory]
    [MemberData(nameof(Senders))]
    [ExpectsLog(LogId.EventsUnread, LogId.DeadLetter)]
    public async Task A_restart_and_its_event_wait_for_the_cleanup(string sender, bool isKeyed)
    {
        await using var host = await StartHostAsync(isKeyed);
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        await StartAsync(host, sender, -1);
        await host.RunUntilIdleAsync();

        await workflows.CancelAsync(Flow, "1");
        await workflows.RaiseEventAsync(Flow, "1", "add", 100);
        await StartAsync(host, sender, 2);
        await StartAsync(host, sender, 3);
        await workflows.RaiseEventAsync(Flow, "1", "add", 10);
        await host.AdvanceAsync(TimeSpan.FromMinutes(2)).AllowUndeliveredEventsAsync();

        Assert.Equal("12", (await workflows.FindAsync(Flow, "1"))!.Result?.Text);
        await host.AdvanceAsync(TimeSpan.FromDays(40));
        Assert.Null(await workflows.FindAsync(Flow, "1"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public async Task A_restart_in_the_cleanup_has_its_own_lifetime(int seconds)
    {
        await using var host = await StartHostAsync(isKeyed: true);
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        await StartAsync(host, "host", -1);
        await host.RunUntilIdleAsync();

        await workflows.CancelAsync(Flow, "1");
        await workflows.StartAsync(
            Flow,
            new Order("acme", 2),
            Again with
            {
                Delay = TimeSpan.FromSeconds(seconds),
            }
        );
        await host.AdvanceAsync(TimeSpan.FromDays(40));
        await workflows.RaiseEventAsync(Flow, "1", "add", 10);

        var ended = (await workflows.WaitAsync(Flow, "1"))!;
        Assert.Equal(("12", "acme"), (ended.Result?.Text, ended.PartitionKey));
    }

    [Theory]
    [InlineData("slow", false, "Succeeded slow next")]
    [InlineData("slow wait", false, "Succeeded slow next")]
    [InlineData("slow wait", true, "Cancelled slow")]
    [ExpectsLog(LogId.EventsUnread, LogId.DeadLetter)]
    public async Task Requests_after_a_restart_in_a_running_cleanup_reach_the_new_run(
        string cleanup,
        bool cancels,
        string expected
    )
    {
        await using var s = new ScriptedFlow(start: RunStart.Current);
        await s.StartAsync(async flow =>
        {
            flow.OnFailure(() => s.RunAsync(flow, cleanup));
            await flow.WaitForEvent("go");
            await s.RunAsync(flow, "next");
        });

        await s.Flow.Workflows.CancelAsync(FlowHost.Function, "1");
        await s.Flow.Workflows.StartAsync(FlowHost.Function, "", Again);
        await s.Flow.Workflows.RaiseEventAsync(FlowHost.Function, "1", "go", "");

        Assert.Equal(expected, await (cancels ? s.CancelAsync() : s.EndAsync()));
    }

    [Fact]
    public async Task A_workflow_that_ends_in_a_pause_expires_in_that_pause()
    {
        await using var host = await StartHostAsync(isKeyed: true);
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        await host.Flow.PauseAsync(Shop);
        await StartAsync(host, "host", 1);

        await workflows.TerminateAsync(Flow, "1");
        await host.AdvanceAsync(TimeSpan.FromDays(40));

        Assert.Null(await workflows.FindAsync(Flow, "1"));
    }

    [Fact]
    [ExpectsLog(LogId.StepsRefused)]
    public async Task A_restart_before_a_cancellation_has_no_effect()
    {
        await using var s = new ScriptedFlow(start: RunStart.Current);
        await s.StartAsync(flow => s.RunAsync(flow, "slow next"));

        await s.Flow.Workflows.StartAsync(FlowHost.Function, "", Again);

        Assert.Equal("Cancelled slow", await s.CancelAsync());
    }

    private static async Task StartAsync(WaverlessTestHost host, string sender, int number) =>
        _ =
            sender == "host"
                ? await host
                    .Services.GetRequiredService<IWorkflows>()
                    .StartAsync(Flow, new Order("acme", number), Again)
                : await host.Invoke<string>(sender, new Order("acme", number));

    private static Task<WaverlessTestHost> StartHostAsync(bool isKeyed) =>
        WaverlessTestHost.StartAsync(waverless =>
        {
            static ValueTask<string> Start(Order order, FunctionContext context) =>
                context.StartWorkflowAsync(Flow, order, Again);

            waverless
                .AddWorkflow(
                    Flow,
                    async (WorkflowContext flow, Order order) =>
                    {
                        if (order.Number < 0)
                        {
                            flow.OnFailure(() => flow.Sleep(TimeSpan.FromMinutes(1)));
                        }

                        return order.Number + await flow.WaitForEvent<int>("add");
                    },
                    f => _ = isKeyed ? f.PartitionBy("tenant") : f
                )
                .AddFunction("shop/start", Start, f => f.Rpc().Sends(Flow))
                .AddFunction("other/start", Start, f => f.Rpc().Sends(Flow))
                .AddFunction(
                    "other/joined",
                    (Order order, IWorkflows workflows) => workflows.StartAsync(Flow, order, Again),
                    f => f.Rpc().Sends(Flow)
                );
        });

    private sealed record Order(string Tenant, int Number);
}
