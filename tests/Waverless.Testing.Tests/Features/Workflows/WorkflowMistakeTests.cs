using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>Code and settings that would otherwise lose or repeat effects.</summary>
public sealed class WorkflowMistakeTests
{
    private int _runs;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_step_whose_result_cannot_be_stored_runs_once()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
                $"{await context.Step("pay", () => Task.FromResult(_runs++ / 0.0))}"
        );

        var id = await flow.BeginAsync();
        await flow.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Contains("its result cannot be stored", (await flow.FindAsync(id)).Error);
        Assert.Equal(1, _runs);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_step_cannot_take_ids_and_random_numbers_of_the_workflow(bool isId)
    {
        await using var flow = await FlowHost.StartAsync(
            (context, _) =>
            {
                Func<string> take = isId
                    ? () => $"{context.NewGuid()}"
                    : () => $"{context.Random.Next()}";
                return context.Step(
                    "pay",
                    () => Task.FromResult(take()),
                    new StepOptions { Attempts = 1 }
                );
            }
        );

        Assert.Contains("not in a step", (await flow.FindAsync(await flow.BeginAsync())).Error);
    }

    [Fact]
    [ExpectsLog(LogId.StepRetried)]
    public async Task A_step_can_have_more_attempts_than_its_function()
    {
        await using var flow = await FlowHost.StartAsync(
            (context, _) =>
                context.Step(
                    "flaky",
                    () => ++_runs < 20 ? throw new IOException() : Task.FromResult("done"),
                    new StepOptions { Attempts = 20 }
                )
        );

        var id = await flow.BeginAsync();
        await flow.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal("\"done\"", await flow.ResultAsync(id));
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_call_that_cannot_be_sent_fails_also_after_a_crash()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await context.Step("first", () => Task.CompletedTask);
                await context.Call("missing");
                return "";
            }
        );
        flow.Host.Faults.CrashBeforeCommit(FlowHost.Function);

        var id = await flow.BeginAsync();
        await flow.AdvanceAsync(TimeSpan.FromMinutes(1));

        var steps = await flow.Workflows.ReadHistoryAsync(FlowHost.Function, id, Ct);
        Assert.Equal(WorkflowState.Failed, (await flow.FindAsync(id)).State);
        Assert.Contains("'app/missing' is not deployed", steps![^1].Error);
    }

    [Fact]
    public async Task The_newest_wait_gets_the_event()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                for (var reminders = 0; ; reminders++)
                {
                    var response = context.WaitForEvent("ok");
                    if (
                        await Task.WhenAny(response, context.Sleep(TimeSpan.FromDays(1)))
                        == response
                    )
                    {
                        return $"{reminders}";
                    }
                }
            }
        );
        var id = await flow.BeginAsync();
        await flow.AdvanceAsync(TimeSpan.FromHours(50));

        await flow.RaiseAsync(id, "ok");

        Assert.Equal("\"2\"", await flow.ResultAsync(id));
    }

    [Fact]
    public async Task Workflows_of_two_functions_with_the_same_id_have_their_own_children()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) => await context.Call<string>("child", "a") ?? "",
            waverless =>
                waverless
                    .AddWorkflow(
                        "app/other",
                        (WorkflowContext other, string _) => other.Call<string>("child", "b")
                    )
                    .AddWorkflow(
                        "app/child",
                        (WorkflowContext _, string text) => Task.FromResult(text)
                    )
        );

        await flow.BeginAsync(id: "17");
        await flow.Workflows.StartAsync("app/other", "", new WorkflowOptions { Id = "17" }, Ct);

        Assert.Equal("\"a\"", await flow.ResultAsync("17"));
        Assert.Equal(
            "\"b\"",
            (await flow.Workflows.WaitAsync("app/other", "17", Ct))!.Result?.Text
        );
    }

    [Fact]
    public async Task A_delayed_start_by_a_function_keeps_early_events()
    {
        var later = new WorkflowOptions { Id = "1", Delay = TimeSpan.FromDays(1) };
        await using var flow = await FlowHost.StartAsync(
            async (context, input) => input + await context.WaitForEvent<string>("go"),
            waverless =>
                waverless.AddFunction(
                    "app/begin",
                    (FunctionContext context) =>
                        context.StartWorkflowAsync(FlowHost.Function, "a", later),
                    f => f.Rpc().Sends(FlowHost.Function)
                )
        );
        await flow.Host.Invoke("app/begin", ct: Ct);
        await flow.Host.RunUntilIdleAsync(Ct);

        await flow.RaiseAsync("1", "go", "b");
        await flow.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Equal("\"ab\"", await flow.ResultAsync("1"));
    }

    [Fact]
    public async Task Settings_that_would_lose_progress_are_rejected()
    {
        var rejected = await Assert.ThrowsAsync<ArgumentException>(() =>
            WaverlessTestHost.StartAsync(
                waverless =>
                    waverless.AddWorkflow(
                        "app/flow",
                        (WorkflowContext _, int _) => Task.CompletedTask,
                        f => f.Commit(CommitMode.Immediate)
                    ),
                Ct
            )
        );

        Assert.Contains("neither Commit(CommitMode.Immediate) nor Batch", rejected.Message);
    }
}
