using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>What happens to a workflow while one of its steps is running.</summary>
public sealed class RunningStepTests
{
    private readonly ConcurrentQueue<string> _log = [];
    private readonly TaskCompletionSource _begun = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _cancelled = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _release = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_interrupting_run_finishes_and_compensates_its_step_and_starts_no_further_step()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await context.Step("reserve", HoldAsync);
                context.OnFailure(() => context.Step("undo", () => Note("undo")));
                await context.Step("charge", () => Note("charge"));
                return "";
            },
            start: RunStart.Interrupting
        );
        var id = await BeginAsync(flow);

        await flow.Workflows.CancelAsync(FlowHost.Function, id, Ct);
        await _cancelled.Task;
        _release.SetResult();
        await flow.Host.RunUntilIdleAsync(Ct);

        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(id)).State);
        Assert.Equal(["held", "undo"], _log);
    }

    [Fact]
    public async Task An_interrupted_step_that_observes_the_cancellation_is_not_retried()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await context.Step("reserve", async ct => await HoldAsync(ct).WaitAsync(ct));
                return "";
            },
            start: RunStart.Interrupting
        );
        var id = await BeginAsync(flow);

        await flow.Workflows.CancelAsync(FlowHost.Function, id, Ct);
        await flow.Host.RunUntilIdleAsync(Ct);

        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(id)).State);
        Assert.Equal(["held"], _log);
    }

    [Theory]
    [InlineData(true, "held finally undo")]
    [InlineData(false, "held undo")]
    public async Task A_step_in_finally_runs_only_if_the_interrupted_step_throws(
        bool throws,
        string expected
    )
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                context.OnFailure(() => context.Step("undo", () => Note("undo")));
                try
                {
                    await context.Step(
                        "reserve",
                        async ct =>
                        {
                            await HoldAsync(ct);
                            if (throws)
                            {
                                ct.ThrowIfCancellationRequested();
                            }
                        }
                    );
                }
                finally
                {
                    await context.Step("finally", () => Note("finally"));
                }

                return "";
            },
            start: RunStart.Interrupting
        );
        var id = await BeginAsync(flow);

        await flow.Workflows.CancelAsync(FlowHost.Function, id, Ct);
        await _cancelled.Task;
        _release.SetResult();
        await flow.Host.RunUntilIdleAsync(Ct);

        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(id)).State);
        Assert.Equal(expected, string.Join(' ', _log));
    }

    [Fact]
    public async Task A_termination_does_not_wait_for_the_step()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await context.Step("reserve", HoldAsync);
                await context.Step("charge", () => Note("charge"));
                return "";
            }
        );
        var id = await BeginAsync(flow);

        await flow.Workflows.TerminateAsync(FlowHost.Function, id, "wrong", Ct);
        await flow.Host.RunUntilIdleAsync(Ct);
        _release.SetResult();
        await flow.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(
            (WorkflowState.Terminated, "wrong"),
            ((await flow.FindAsync(id)).State, (await flow.FindAsync(id)).Error)
        );
        Assert.True(_cancelled.Task.IsCompleted);
        Assert.Equal(["held"], _log);
    }

    [Fact]
    public async Task A_sleep_can_finish_before_a_running_step()
    {
        FlowHost flow = null!;
        await using var owner = flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                var step = context.Step(
                    "slow",
                    () => Task.Delay(TimeSpan.FromSeconds(20), flow.Host.Time)
                );
                return await Task.WhenAny(step, context.Sleep(TimeSpan.FromSeconds(2))) == step
                    ? "step"
                    : "pause";
            }
        );
        var id = await flow.Workflows.StartAsync(FlowHost.Function, "", null, Ct);

        await flow.AdvanceAsync(TimeSpan.FromSeconds(3));
        await flow.Workflows.WaitAsync(FlowHost.Function, id, Ct);

        Assert.Equal("\"pause\"", await flow.ResultAsync(id));
    }

    [Fact]
    [ExpectsLog(LogId.StepRetried, LogId.WorkflowFailed)]
    public async Task An_attempt_fails_at_its_timeout_and_is_retried()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                var options = new StepOptions { Timeout = TimeSpan.FromSeconds(2), Attempts = 2 };
                await context.Step("slow", HoldAsync, options);
                return "";
            }
        );
        var id = await BeginAsync(flow);

        await flow.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Contains(
            "did not end within 00:00:02",
            (await flow.FindAsync(id)).Error,
            StringComparison.Ordinal
        );
        Assert.Equal(["held", "held"], _log);
    }

    [Fact]
    public async Task Events_raised_during_a_step_arrive_once_and_in_order_across_ContinueAsNew()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, seen) =>
            {
                if (seen.Length == 0)
                {
                    await Task.WhenAny(context.Step("hold", HoldAsync), context.WaitForEvent("go"));
                }

                if (await context.WaitForEvent<string>("digit", TimeSpan.FromHours(1)) is { } digit)
                {
                    context.ContinueAsNew(seen + digit);
                }

                return seen;
            }
        );
        var id = await BeginAsync(flow);

        foreach (var digit in "123")
        {
            await flow.Workflows.RaiseEventAsync(FlowHost.Function, id, "digit", $"{digit}", Ct);
        }

        await flow.RaiseAsync(id, "go");
        await flow.AdvanceAsync(TimeSpan.FromHours(2));

        Assert.Equal("\"123\"", await flow.ResultAsync(id));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [ExpectsLog(Faults.Store, LogId.EventFailed)]
    public async Task A_finished_step_does_not_run_again_while_its_commit_is_refused(int steps)
    {
        FlowHost flow = null!;
        await using var owner = flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                for (var step = 0; step < steps; step++)
                {
                    await context.Step(
                        "pay",
                        () =>
                        {
                            flow.Host.Faults.IsDiskFull = _log.IsEmpty;
                            return Note($"pay {step}");
                        }
                    );
                }

                return "paid";
            }
        );
        var id = await flow.BeginAsync();
        await flow.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(["pay 0"], _log);

        flow.Host.Faults.IsDiskFull = false;
        await flow.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal("\"paid\"", await flow.ResultAsync(id));
        Assert.Equal(Enumerable.Range(0, steps).Select(step => $"pay {step}"), _log);
    }

    [Fact]
    public async Task A_step_that_is_not_awaited_still_runs()
    {
        await using var flow = await FlowHost.StartAsync(
            (context, input) =>
            {
                _ = context.Step("mail", () => Note("mail"));
                return Task.FromResult(input);
            }
        );

        await flow.ResultAsync(await flow.BeginAsync());

        Assert.Equal(["mail"], _log);
    }

    private async Task<string> BeginAsync(FlowHost flow)
    {
        var id = await flow.StartRunAsync();
        await _begun.Task;
        return id;
    }

    /// <summary>A step that notices its cancellation, but runs until the test releases it.</summary>
    private Task HoldAsync(CancellationToken ct)
    {
        _log.Enqueue("held");
        ct.Register(() => _cancelled.TrySetResult());
        _begun.TrySetResult();
        return _release.Task;
    }

    private Task Note(string text)
    {
        _log.Enqueue(text);
        return Task.CompletedTask;
    }
}
