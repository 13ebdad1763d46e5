using Microsoft.Extensions.DependencyInjection;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>Retries, compensations and the ways to end a workflow.</summary>
public sealed class WorkflowFailureTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    [ExpectsLog(LogId.StepRetried, LogId.WorkflowFailed)]
    public async Task A_step_that_exhausts_its_retries_runs_the_compensations_in_reverse_order()
    {
        var (attempts, log) = (0, new List<string>());
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await context.Step("one", () => Note(log, "one"));
                context.OnFailure(() => context.Step("undo one", () => Note(log, "undo one")));
                context.OnFailure(() => throw new IOException("no printer"));
                context.OnFailure(() => context.Step("undo two", () => Note(log, "undo two")));
                await context.Step(
                    "bad",
                    Task () =>
                    {
                        attempts++;
                        throw new IOException("no bank");
                    }
                );
                return "";
            },
            declare: f => f.FailsOn<IOException>()
        );

        var id = await flow.BeginAsync();
        var waits = (await flow.FindAsync(id)).WaitsFor;
        await flow.AdvanceAsync(TimeSpan.FromMinutes(1));

        var workflow = await flow.FindAsync(id);
        Assert.Equal(["step 'bad'"], waits);
        Assert.Equal(3, attempts);
        Assert.Equal(["one", "undo two", "undo one"], log);
        Assert.Equal(
            (
                WorkflowState.Failed,
                "IOException: no bank A compensation failed: IOException: no printer"
            ),
            (workflow.State, workflow.Error)
        );
        Assert.Empty(flow.Host.FailedInvocations);
    }

    [Fact]
    public async Task A_step_that_throws_StepFailedException_is_not_retried()
    {
        var attempts = 0;
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                try
                {
                    await context.Step<string>(
                        "pay",
                        () =>
                        {
                            attempts++;
                            throw new StepFailedException("no money");
                        }
                    );
                }
                catch (StepFailedException refused)
                {
                    return $"{refused.Step}: {refused.Message}";
                }

                return "";
            }
        );

        var id = await flow.BeginAsync();

        Assert.Equal("\"pay: no money\"", await flow.ResultAsync(id));
        Assert.Equal(1, attempts);
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew)]
    public async Task A_called_function_is_retried_with_its_own_settings()
    {
        var attempts = 0;
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                var missing = await Assert.ThrowsAsync<StepFailedException>(() =>
                    context.Call("app/none")
                );
                var failed = await Assert.ThrowsAsync<StepFailedException>(() =>
                    context.Call("app/bad")
                );
                return $"{missing.Message} {failed.Message}";
            },
            waverless =>
                waverless.AddFunction(
                    "app/bad",
                    void () =>
                    {
                        attempts++;
                        throw new IOException("no paper");
                    },
                    f => f.OnMessage().Retry(attempts: 2)
                )
        );

        var id = await flow.BeginAsync();
        await Assert.ThrowsAsync<FailedEventsException>(() =>
            flow.AdvanceAsync(TimeSpan.FromMinutes(1))
        );
        await flow.AdvanceAsync(TimeSpan.FromMinutes(1));

        var result = await flow.ResultAsync(id);
        Assert.Contains("not deployed", result);
        Assert.Contains("no paper", result);
        Assert.Equal(2, attempts);
    }

    [Fact]
    public async Task A_cancelled_workflow_runs_its_compensations_and_cancels_its_children()
    {
        var log = new List<string>();
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                context.OnFailure(() => context.Step("undo", () => Note(log, input)));
                if (input == "parent")
                {
                    return await context.Call<string>("flow", "child") ?? "";
                }

                await context.Sleep(TimeSpan.FromDays(30));
                return "";
            }
        );

        var id = await flow.BeginAsync("parent", "p");
        Assert.True(await flow.Workflows.CancelAsync(FlowHost.Function, id, Ct));
        await flow.Host.RunUntilIdleAsync(Ct);

        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync("p")).State);
        var child = (await flow.Workflows.ReadHistoryAsync(FlowHost.Function, id, Ct))![1].Child!;
        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(child)).State);
        Assert.Equal(["child", "parent"], log);
        Assert.False(await flow.Workflows.CancelAsync(FlowHost.Function, id, Ct));
    }

    [Fact]
    public async Task A_terminated_workflow_runs_no_more_code()
    {
        var runs = 0;
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                runs++;
                context.OnFailure(() => context.Step("undo", () => throw new IOException()));
                await context.Sleep(TimeSpan.FromDays(1));
                return "";
            }
        );

        var id = await flow.BeginAsync();
        await flow.Workflows.TerminateAsync(FlowHost.Function, id, "by test", Ct);
        await flow.AdvanceAsync(TimeSpan.FromDays(2));

        var workflow = await flow.FindAsync(id);
        Assert.Equal(
            (WorkflowState.Terminated, "by test", 1),
            (workflow.State, workflow.Error, runs)
        );
        await flow.AdvanceAsync(TimeSpan.FromDays(7));
        Assert.Null(await flow.Workflows.FindAsync(FlowHost.Function, id, Ct));
        Assert.Null(await flow.Workflows.ReadHistoryAsync(FlowHost.Function, id, Ct));
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_workflow_runs_again_from_a_step_with_other_input()
    {
        var log = new List<string>();
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                await context.Step("one", () => Note(log, $"one {input}"));
                await context.Step("two", () => Note(log, $"two {input}"));
                return input == "good" ? input : throw new InvalidOperationException("bad input");
            },
            declare: f => f.FailsOn<InvalidOperationException>()
        );
        var id = await flow.BeginAsync("bad");
        var failed = await flow.FindAsync(id);
        var steps = await flow.Workflows.ReadHistoryAsync(FlowHost.Function, id, Ct);
        var two = steps!.Single(step => step.Name == "two").Number;

        Assert.False(await flow.Workflows.RetryAsync(FlowHost.Function, id, 99, ct: Ct));
        Assert.True(
            await flow.Workflows.RetryAsync(FlowHost.Function, id, two, "\"good\""u8.ToArray(), Ct)
        );
        var retried = await flow.Workflows.WaitAsync(FlowHost.Function, id, Ct);

        Assert.Equal((WorkflowState.Succeeded, null), (retried!.State, retried.Error));
        Assert.Equal("InvalidOperationException: bad input", failed.Error);
        Assert.Equal("\"good\"", await flow.ResultAsync(id));
        Assert.Equal(["one bad", "two bad", "two good"], log);
    }

    [Fact]
    public async Task A_crash_repeats_only_the_interrupted_step()
    {
        var log = new List<string>();
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await context.Step("one", () => Note(log, "one"));
                await context.Step("two", () => Note(log, "two"));
                await context.Step("three", () => Note(log, "three"));
                return "done";
            }
        );

        flow.Host.Faults.CrashBeforeCommit(FlowHost.Function);
        var id = await flow.BeginAsync();
        await flow.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal("\"done\"", await flow.ResultAsync(id));
        Assert.Equal(["one", "two", "three", "three"], log);
    }

    private static Task Note(List<string> log, string text)
    {
        log.Add(text);
        return Task.CompletedTask;
    }
}
