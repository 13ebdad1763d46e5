using Microsoft.Extensions.DependencyInjection;
using Waverless.Maintenance;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>The branch that ends first wins, regardless of its code and of delays in the node.</summary>
public sealed class WorkflowRaceTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task Asynchronous_branches_win_nested_races()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                var text = "";
                for (var round = 0; round < 3; round++)
                {
                    await context.Race(
                        () => context.Sleep(Hour),
                        async () =>
                        {
                            await context.Race(
                                async () => text += await context.WaitForEvent<string>("word"),
                                async () => await context.WaitForEvent("never")
                            );
                            text = await context.Call<string>("upper", text);
                        }
                    );
                }

                return text!;
            }
        );
        var id = await flow.BeginAsync();

        await flow.RaiseAsync(id, "word", "a");
        await flow.AdvanceAsync(Hour);
        await flow.RaiseAsync(id, "word", "b");

        Assert.Equal("\"AB\"", await flow.ResultAsync(id));
    }

    [Theory]
    [InlineData(0.5, "\"yes\"")]
    [InlineData(1.5, "\"late yes\"")]
    public async Task After_a_backlog_an_event_wins_only_if_it_was_raised_in_time(
        double hours,
        string expected
    )
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
                await context.WaitForEvent<string>("decision", Hour)
                ?? $"late {await context.WaitForEvent<string>("decision")}"
        );
        var id = await flow.BeginAsync();

        await WhilePausedAsync(
            flow,
            async () =>
            {
                await flow.AdvanceAsync(Hour * hours);
                await flow.RaiseAsync(id, "decision", "yes");
                await flow.AdvanceAsync(Hour);
            }
        );

        Assert.Equal(expected, await flow.ResultAsync(id));
    }

    [Fact]
    [ExpectsLog(LogId.EventsUnread, LogId.DeadLetter)]
    public async Task A_late_event_also_loses_if_it_is_received_during_a_step()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                var decision = context.WaitForEvent<string>("decision", Hour);
                await context.WaitForEvent("go");
                await context.Step("work", () => Task.CompletedTask);
                return await decision ?? "late";
            }
        );
        var id = await flow.BeginAsync();

        await WhilePausedAsync(
            flow,
            async () =>
            {
                await flow.RaiseAsync(id, "go");
                await flow.AdvanceAsync(Hour * 2);
                await flow.RaiseAsync(id, "decision", "yes");
            }
        );

        Assert.Equal("\"late\"", await flow.ResultAsync(id));
    }

    [Fact]
    [ExpectsLog(Faults.Store, LogId.DiskFull)]
    public async Task A_step_after_a_pause_runs_once_while_its_commit_is_refused()
    {
        await using var flow = await FlowHost.StartAsync((_, _) => Task.FromResult(""));
        var runs = 0;
        flow.Code = async (context, _) =>
        {
            await context.Sleep(Hour);
            await context.Step(
                "pay",
                () => Task.FromResult(flow.Host.Faults.IsDiskFull = ++runs == 1)
            );
            return "";
        };
        var id = await flow.BeginAsync();

        await flow.AdvanceAsync(Hour + TimeSpan.FromSeconds(2));
        flow.Host.Faults.IsDiskFull = false;
        await flow.AdvanceAsync(TimeSpan.FromSeconds(2));

        Assert.Equal((WorkflowState.Succeeded, 1), ((await flow.FindAsync(id)).State, runs));
    }

    [Fact]
    public async Task A_due_timer_does_not_overtake_an_earlier_cancellation()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await context.Sleep(Hour);
                return "charged";
            }
        );
        var id = await flow.BeginAsync();

        await WhilePausedAsync(
            flow,
            async () =>
            {
                await flow.Workflows.CancelAsync(FlowHost.Function, id);
                await flow.AdvanceAsync(Hour);
            }
        );

        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(id)).State);
    }

    [Fact]
    public async Task After_a_backlog_the_shorter_pause_wins()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
                $"{await context.Race(() => context.Sleep(Hour * 2), () => context.Sleep(Hour))}"
        );
        var id = await flow.BeginAsync();

        await WhilePausedAsync(flow, () => flow.AdvanceAsync(Hour * 3));

        Assert.Equal("\"1\"", await flow.ResultAsync(id));
    }

    [Fact]
    public async Task An_event_wins_against_a_step_that_blocks_its_thread()
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var options = new StepOptions { Interruptible = true };
        Task Block(CancellationToken ct)
        {
            begun.SetResult();
            ct.WaitHandle.WaitOne();
            return Task.CompletedTask;
        }

        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                var winner = await context.Race(
                    () => context.Step("s", Block, options),
                    () => context.WaitForEvent("stop")
                );
                return $"{winner}";
            }
        );
        var id = await flow.Workflows.StartAsync(FlowHost.Function, "");
        await begun.Task;

        await flow.RaiseAsync(id, "stop");

        Assert.Equal("\"1\"", await flow.ResultAsync(id));
    }

    [Fact]
    [ExpectsLog(LogId.StepsRefused)]
    public async Task A_losing_loop_that_catches_the_cancellation_does_not_block_the_workflow()
    {
        static async Task PollAsync(WorkflowContext context)
        {
            while (true)
            {
                await Task.WhenAny(context.Sleep(Hour));
            }
        }

        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
                $"{await context.Race(() => PollAsync(context), () => context.WaitForEvent("stop"))}"
        );
        var id = await flow.BeginAsync();

        await flow.RaiseAsync(id, "stop");

        Assert.Equal("\"1\"", await flow.ResultAsync(id));
    }

    private static async Task WhilePausedAsync(FlowHost flow, Func<Task> action)
    {
        var triggers = flow.Host.Services.GetRequiredService<ITriggerSwitch>();
        await triggers.PauseAsync();
        await action();
        await triggers.ResumeAsync();
        await flow.Host.RunUntilIdleAsync().AllowUndeliveredEventsAsync();
    }
}
