using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>What happens to running workflows when their code changes.</summary>
public sealed class WorkflowChangeTests
{
    private readonly List<string> _log = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_named_change_applies_only_to_workflows_that_have_not_passed_its_position()
    {
        await using var flow = await FlowHost.StartAsync(OldAsync);
        var old = await flow.BeginAsync();
        flow.Code = async (context, _) =>
        {
            if (context.Changed("check"))
            {
                await context.Step("check", () => Note("check"));
            }

            await context.Step("one", () => Note("one"));
            await context.WaitForEvent("go");
            if (context.Changed("thanks"))
            {
                await context.Step("thanks", () => Note("thanks"));
            }

            return $"{context.Changed("check")} {context.Changed("thanks")}";
        };
        var fresh = await flow.BeginAsync();

        await flow.RaiseAsync(old, "go");
        await flow.RaiseAsync(fresh, "go");

        Assert.Equal(["one", "check", "one", "thanks", "thanks"], _log);
        Assert.Equal("\"False True\"", await flow.ResultAsync(old));
        Assert.Equal("\"True True\"", await flow.ResultAsync(fresh));
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task Changed_code_stops_the_workflow_before_anything_runs()
    {
        await using var flow = await FlowHost.StartAsync(OldAsync);
        var id = await flow.BeginAsync();
        flow.Code = NewAsync;

        await flow.RaiseAsync(id, "go");

        var stopped = await flow.FindAsync(id);
        Assert.Equal(["one"], _log);
        Assert.Equal(
            (
                WorkflowState.NeedsAttention,
                "The code no longer matches the history at step 2. History: step 'one', wait for the event "
                    + "'go'. Code: step 'one', step 'check'."
            ),
            (stopped.State, stopped.Error)
        );

        // The event was kept. The old code continues with it.
        flow.Code = OldAsync;
        await flow.Workflows.RetryAsync(FlowHost.Function, id, ct: Ct);
        await flow.Host.RunUntilIdleAsync(Ct);
        Assert.Equal("\"old\"", await flow.ResultAsync(id));
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_stuck_workflow_resumes_automatically_when_the_code_matches_again()
    {
        await using var flow = await FlowHost.StartAsync(OldAsync);
        var id = await flow.BeginAsync();
        flow.Code = NewAsync;
        await flow.RaiseAsync(id, "go");
        await flow.AdvanceAsync(TimeSpan.FromDays(1));
        Assert.Equal(WorkflowState.NeedsAttention, (await flow.FindAsync(id)).State);

        flow.Code = OldAsync;
        await flow.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal("\"old\"", await flow.ResultAsync(id));
        Assert.Equal(["one"], _log);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task Workflows_continue_with_their_initial_version()
    {
        await using var flow = await FlowHost.StartAsync(OldAsync);
        var (first, late) = (await flow.BeginAsync(), await flow.BeginAsync());
        flow.Code = (context, input) =>
            context.Version(2) == 1 ? OldAsync(context, input) : NewAsync(context, input);
        var second = await flow.BeginAsync();
        await flow.RaiseAsync(first, "go");

        flow.Code = (context, input) =>
            context.Version(3, oldest: 2) == 2
                ? NewAsync(context, input)
                : Task.FromResult("third");
        var third = await flow.BeginAsync();
        await flow.RaiseAsync(second, "go");
        await flow.RaiseAsync(late, "go");

        Assert.Equal("\"old\"", await flow.ResultAsync(first));
        Assert.Equal("\"new\"", await flow.ResultAsync(second));
        Assert.Equal("\"third\"", await flow.ResultAsync(third));
        Assert.Equal(
            "The workflow began with version 1, but the code supports only versions 2 to 3.",
            (await flow.FindAsync(late)).Error
        );
        Assert.Equal(["one", "one", "one", "check"], _log);
    }

    [Fact]
    public async Task A_named_change_can_be_removed_while_workflows_with_the_new_code_run()
    {
        await using var flow = await FlowHost.StartAsync(
            (context, input) =>
                context.Changed("first") && context.Changed("second")
                    ? NewAsync(context, input)
                    : OldAsync(context, input)
        );
        var (one, two) = (await flow.BeginAsync(), await flow.BeginAsync());

        flow.Code = (context, input) =>
            context.Changed("second") ? NewAsync(context, input) : OldAsync(context, input);
        await flow.RaiseAsync(one, "go");
        flow.Code = NewAsync;
        await flow.RaiseAsync(two, "go");

        Assert.Equal("\"new\"", await flow.ResultAsync(one));
        Assert.Equal("\"new\"", await flow.ResultAsync(two));
    }

    [Theory]
    [InlineData(false, "Code: step 'one', end.")]
    [InlineData(true, "Code: step 'one', end. The code failed: unreadable")]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task Code_that_ends_before_the_end_of_the_history_stops_the_workflow(
        bool throws,
        string error
    )
    {
        await using var flow = await FlowHost.StartAsync(OldAsync);
        var id = await flow.BeginAsync();
        flow.Code = async (context, _) =>
        {
            await context.Step("one", () => Note("one"));
            return throws ? throw new StepFailedException("unreadable") : "short";
        };

        await flow.RaiseAsync(id, "go");

        var stopped = await flow.FindAsync(id);
        Assert.Equal(WorkflowState.NeedsAttention, stopped.State);
        Assert.EndsWith(error, stopped.Error);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_retry_from_a_step_after_the_difference_keeps_the_history()
    {
        await using var flow = await FlowHost.StartAsync(NewAsync);
        var id = await flow.BeginAsync();
        flow.Code = OldAsync;

        await flow.Workflows.RetryAsync(FlowHost.Function, id, 3, ct: Ct);
        await flow.RaiseAsync(id, "go");
        Assert.Equal(WorkflowState.NeedsAttention, (await flow.FindAsync(id)).State);
        flow.Code = NewAsync;
        await flow.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal("\"new\"", await flow.ResultAsync(id));
        Assert.Equal(["one", "check"], _log);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_stuck_workflow_can_be_retried_from_a_step()
    {
        await using var flow = await FlowHost.StartAsync(OldAsync);
        var id = await flow.BeginAsync();
        flow.Code = NewAsync;
        await flow.RaiseAsync(id, "go");
        var steps = await flow.Workflows.ReadHistoryAsync(FlowHost.Function, id, Ct);

        var wait = steps!.Single(step => step.Kind == "wait").Number;
        await flow.Workflows.RetryAsync(FlowHost.Function, id, wait, ct: Ct);
        await flow.Host.RunUntilIdleAsync(Ct);

        Assert.Equal("\"new\"", await flow.ResultAsync(id));
        Assert.Equal(["one", "check"], _log);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck, LogId.EventsUnread, LogId.StepsRefused, LogId.DeadLetter)]
    public async Task Cancelling_a_stuck_workflow_runs_its_compensations()
    {
        await using var flow = await FlowHost.StartAsync(OldAsync);
        var id = await flow.BeginAsync();
        flow.Code = NewAsync;
        await flow.RaiseAsync(id, "go");

        await flow.Workflows.CancelAsync(FlowHost.Function, id, Ct);
        await flow.Host.RunUntilIdleAsync(Ct).AllowUndeliveredEventsAsync();

        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(id)).State);
        Assert.Equal(["one", "undo one"], _log);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task Awaiting_a_task_outside_the_context_marks_the_workflow_as_NeedsAttention()
    {
        await using var flow = await FlowHost.StartAsync(
            async (_, _) =>
            {
                await new TaskCompletionSource().Task;
                return "";
            }
        );

        var id = await flow.BeginAsync();

        var stopped = await flow.FindAsync(id);
        Assert.Equal(WorkflowState.NeedsAttention, stopped.State);
        Assert.Contains("Sleep instead of Task.Delay", stopped.Error);
    }

    [Fact]
    public async Task Workflow_tasks_can_be_awaited_with_ConfigureAwait_false()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                var one = await context.Step("one", () => Task.FromResult(1)).ConfigureAwait(false);
                await context.Sleep(TimeSpan.FromDays(1)).ConfigureAwait(false);
                return $"{one + await context.Step("two", () => Task.FromResult(2))}";
            }
        );

        var id = await flow.BeginAsync();
        await flow.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Equal("\"3\"", await flow.ResultAsync(id));
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_step_cannot_use_the_context()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await context.Step(
                    "outer",
                    () => context.Step("inner", () => Note("inner")),
                    new StepOptions { Attempts = 1 }
                );
                return "";
            }
        );

        var id = await flow.BeginAsync();

        Assert.Contains("not in a step", (await flow.FindAsync(id)).Error);
        Assert.Empty(_log);
    }

    private async Task<string> OldAsync(WorkflowContext context, string input)
    {
        await context.Step("one", () => Note("one"));
        context.OnFailure(() => context.Step("undo one", () => Note("undo one")));
        await context.WaitForEvent("go");
        return "old";
    }

    private async Task<string> NewAsync(WorkflowContext context, string input)
    {
        await context.Step("one", () => Note("one"));
        context.OnFailure(() => context.Step("undo one", () => Note("undo one")));
        await context.Step("check", () => Note("check"));
        await context.WaitForEvent("go");
        return "new";
    }

    private Task Note(string text)
    {
        _log.Add(text);
        return Task.CompletedTask;
    }
}
