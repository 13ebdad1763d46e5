using Waverless.Kv;
using Waverless.Workflows;

#pragma warning disable WVL026, WVL028, WVL029 // These mistakes are intended.

namespace Waverless.Testing.Workflows.Scopes;

public sealed class CancelledScopeTests : ScopedFlow
{
    [Fact]
    public async Task A_cancelled_child_whose_step_wins_against_its_timeout_is_compensated()
    {
        var cancelled = new TaskCompletionSource(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        await StartAsync(async flow =>
        {
            if (flow.Id == Id)
            {
                await flow.Call("flow", "");
                flow.OnFailure(() => Work(flow, "refund"));
                return;
            }

            await flow.Race(() => flow.Step("charge", ChargeAsync), () => TimeOutAsync(flow));
        });

        await ExpectAsync(WorkflowState.Cancelled, "charge refund");

        async Task ChargeAsync()
        {
            await Flow.Workflows.OutsideTransaction().CancelAsync(FlowHost.Function, Id);
            await cancelled.Task;
            await Note("charge");
        }

        async Task TimeOutAsync(WorkflowContext flow)
        {
            try
            {
                await flow.Sleep(TimeSpan.FromDays(1));
            }
            finally
            {
                cancelled.TrySetResult();
            }
        }
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_retry_cannot_keep_a_parallel_step_that_was_compensated()
    {
        await StartAsync(async flow =>
        {
            await flow.Race(() => Work(flow, "pay"), () => flow.Sleep(TimeSpan.FromDays(1)));
            flow.OnFailure(() => Work(flow, "refund"));
            throw new StepFailedException("Sold out.");
        });
        await ExpectAsync(WorkflowState.Failed, "pay refund");

        var refused = await Assert.ThrowsAsync<ArgumentException>(async () =>
            await Flow.Workflows.RetryAsync(FlowHost.Function, Id, 2)
        );

        Assert.Contains("possible: 1 ('pay')", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    [ExpectsLog(LogId.StepsRefused)]
    public async Task Only_declared_clean_up_runs_and_other_work_is_reported()
    {
        await StartAsync(async flow =>
        {
            flow.OnFailure(() => Work(flow, "undo"));
            try
            {
                await flow.WaitForEvent("never");
            }
            finally
            {
                Assert.Throws<OperationCanceledException>(() => flow.Write(new KvBatch()));
                Assert.Throws<OperationCanceledException>(() => flow.ContinueAsNew(""));
                flow.Cleanup(() => flow.Write(new KvBatch()));
                await flow.Cleanup(async () =>
                    {
                        await flow.Race(
                            () => flow.WaitForEvent("never"),
                            () => flow.Sleep(TimeSpan.FromSeconds(5))
                        );
                        await Work(flow, "declared");
                    })
                    .ConfigureAwait(false);
                await Work(flow, "bare");
            }
        });

        await CancelWhenIdleAsync();

        var status = await ExpectAsync(WorkflowState.Cancelled, "declared undo");
        Assert.Equal(["write", "step 'bare'"], status.RefusedSteps);
    }

    [Fact]
    [ExpectsLog(LogId.StepsRefused)]
    public async Task The_status_lists_a_limited_number_of_refused_steps()
    {
        await StartAsync(async flow =>
        {
            await Task.WhenAny(flow.Sleep(TimeSpan.FromDays(1)));
            await Task.WhenAll(Enumerable.Range(0, 150).Select(number => Work(flow, $"s{number}")));
        });

        await CancelWhenIdleAsync();

        Assert.Equal(100, (await ExpectAsync(WorkflowState.Cancelled, "")).RefusedSteps.Count);
    }

    [Fact]
    [ExpectsLog(LogId.StepsRefused, LogId.BranchProblem)]
    public async Task A_loop_that_swallows_the_cancellation_ends_with_its_compensations()
    {
        await StartAsync(async flow =>
        {
            flow.OnFailure(() => Work(flow, "undo"));
            while (true)
            {
                await Task.WhenAny(flow.Sleep(TimeSpan.FromDays(1)));
            }
        });

        await CancelWhenIdleAsync();

        await ExpectAsync(WorkflowState.Cancelled, "undo");
    }

    [Theory]
    [InlineData(false, "charge refund")]
    [InlineData(true, "")]
    public async Task A_running_step_finishes_unless_it_is_interruptible(
        bool isInterruptible,
        string effects
    )
    {
        var seen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await StartAsync(async flow =>
        {
            var captured = flow.CancellationToken;
            await flow.Race(
                () =>
                    flow.Step(
                        "charge",
                        async ct =>
                        {
                            await Flow
                                .Workflows.OutsideTransaction()
                                .CancelAsync(FlowHost.Function, Id, default);
                            await (isInterruptible ? Task.Delay(Timeout.Infinite, ct) : seen.Task);
                            await Note(
                                ct.IsCancellationRequested || captured.IsCancellationRequested
                                    ? "stopped"
                                    : "charge"
                            );
                        },
                        new() { Interruptible = isInterruptible }
                    ),
                async () =>
                {
                    try
                    {
                        await flow.WaitForEvent("never");
                    }
                    finally
                    {
                        seen.TrySetResult();
                    }
                }
            );
            Assert.True(captured.IsCancellationRequested);
            flow.OnFailure(() => Work(flow, "refund"));
        });

        await ExpectAsync(WorkflowState.Cancelled, effects);
    }

    [Fact]
    public async Task A_race_returns_the_oldest_event_and_starts_no_work_of_its_losers()
    {
        await StartAsync(async flow =>
        {
            await flow.WaitForEvent("go");
            for (var round = 0; round < 4; round++)
            {
                var first = await flow.RaceForResult(
                    () => flow.WaitForEvent<string>("open"),
                    () => flow.WaitForEvent<string>("close"),
                    () => flow.Call<string>("note", "lost"),
                    () => Task.FromResult<string?>("none")
                );
                await Work(flow, first!);
            }
        });

        foreach (var name in new[] { "close", "open", "close", "go" })
        {
            await Flow.RaiseAsync(Id, name, name);
        }

        await ExpectAsync(WorkflowState.Succeeded, "close open close none");
    }

    [Theory]
    [MemberData(nameof(LibraryTests.Shapes), MemberType = typeof(LibraryTests))]
    public async Task A_workflow_can_let_libraries_await_its_clean_up(string shape)
    {
        await StartAsync(
            async flow =>
            {
                try
                {
                    await flow.WaitForEvent("never");
                }
                finally
                {
                    await flow.Cleanup(() =>
                        LibraryShapes.All[shape](async name =>
                        {
                            await flow.Sleep(TimeSpan.FromMilliseconds(name[0]));
                            await Work(flow, name);
                            return name;
                        })
                    );
                }
            },
            f => f.AwaitsLibraries()
        );

        await CancelWhenIdleAsync();

        await ExpectAsync(WorkflowState.Cancelled, "a b");
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task Without_the_declaration_a_library_holds_the_run_and_the_error_names_the_fix()
    {
        await StartAsync(flow =>
            LibraryShapes.All["loop"](async name =>
            {
                await Work(flow, name);
                return name;
            })
        );

        Assert.Contains(
            "AwaitsLibraries",
            (await ExpectAsync(WorkflowState.NeedsAttention, "a")).Error
        );
    }
}
