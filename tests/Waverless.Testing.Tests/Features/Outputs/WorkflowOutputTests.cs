using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Outputs;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing.Outputs;

public sealed class WorkflowOutputTests : OutputHost
{
    [Fact]
    [ExpectsLog(LogId.StepRetried)]
    public async Task Replays_repeat_nothing_and_output_lasts_as_long_as_its_workflow()
    {
        var attempts = 0;
        var output = await RunAsync(
            async (flow, round) =>
            {
                await flow.AppendOutput($"round{round}");
                await flow.Step(
                    "write",
                    async () =>
                    {
                        await flow.AppendOutput("a");
                        ArgumentOutOfRangeException.ThrowIfZero(attempts++);
                    }
                );
                await flow.Sleep(TimeSpan.FromDays(10));
                if (round == 1)
                {
                    flow.ContinueAsNew(2);
                }
            }
        );
        var live = ReadAsync(output);

        await Host.AdvanceAsync(TimeSpan.FromDays(26), Ct);

        Assert.Equal("round1 a reset2 a round2 a succeeded", await live);
        Assert.Equal(await live, await ReadAsync(output));
        await Host.AdvanceAsync(TimeSpan.FromDays(2), Ct);
        Assert.Equal(0, await CountRecordsAsync());
    }

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public async Task An_item_of_workflow_code_is_stored_once_despite_a_crash()
    {
        var output = await RunAsync((flow, _) => flow.AppendOutput("a"), crashes: true);

        await Host.AdvanceAsync(TimeSpan.FromMinutes(5), Ct);

        Assert.Equal("a succeeded", await ReadAsync(output));
    }

    [Fact]
    public async Task Parallel_steps_keep_their_order_and_a_termination_ends_the_output()
    {
        var output = await RunAsync(
            async (flow, _) =>
            {
                await Task.WhenAll(
                    Enumerable
                        .Range(0, 8)
                        .Select(_ =>
                            flow.Step(
                                "write",
                                async () =>
                                {
                                    foreach (var letter in "abcdef")
                                    {
                                        await flow.AppendOutput($"{letter}");
                                        await Task.Yield();
                                    }
                                }
                            )
                        )
                );
                await flow.WaitForEvent("never");
            }
        );
        await Host.RunUntilIdleAsync(Ct);
        var reading = output.FollowAsync(ct: Ct).ToListAsync(Ct);

        await Flows.TerminateAsync("app/flow", "one", ct: Ct);

        Assert.Equal(
            [.. Enumerable.Repeat("abcdef", 8), "terminated"],
            (await reading)
                .GroupBy(item => item.Step, item => item.Text)
                .Select(step => string.Concat(step))
        );
    }

    [Fact]
    [ExpectsLog(LogId.StepRetried)]
    public async Task An_attempt_that_outlives_its_timeout_cannot_append_beside_the_next_one()
    {
        var (isReplaced, late) = (
            new TaskCompletionSource(),
            new TaskCompletionSource<Exception?>()
        );
        var attempts = 0;
        var output = await RunAsync(
            (flow, _) =>
                flow.Step(
                    "write",
                    async () =>
                    {
                        await flow.AppendOutput($"{++attempts}");
                        if (attempts == 1)
                        {
                            await isReplaced.Task;
                            late.SetResult(
                                await Record.ExceptionAsync(() => flow.AppendOutput("late"))
                            );
                            return;
                        }

                        isReplaced.SetResult();
                        await late.Task;
                    },
                    new() { Timeout = TimeSpan.FromSeconds(1) }
                )
        );

        await Host.AdvanceAsync(TimeSpan.FromMinutes(5), Ct);

        Assert.Equal("1 reset1 2 succeeded", await ReadAsync(output));
        Assert.IsType<InvocationRefusedException>(await late.Task);
    }

    [Fact]
    public async Task The_sensitive_input_is_masked_in_later_turns()
    {
        await StartAsync(w =>
            w.AddWorkflow(
                "app/flow",
                async (WorkflowContext flow, JobOutputTests.Card card) =>
                {
                    await flow.Sleep(TimeSpan.FromSeconds(1));
                    await flow.AppendOutput($"pin={card.Pin}");
                }
            )
        );
        var id = await Flows.StartAsync(
            "app/flow",
            new ReadOnlyMemory<byte>([.. """{"pin":4711}"""u8]),
            ct: Ct
        );

        await Host.AdvanceAsync(TimeSpan.FromSeconds(2), Ct);

        Assert.Equal("pin=*** succeeded", await ReadAsync(Outputs.OfWorkflow("app/flow", id)));
    }

    [Fact]
    [ExpectsLog(LogId.StepRetried)]
    public async Task A_retry_without_items_resets_its_step_once_and_a_final_failure_keeps_its_items()
    {
        var attempts = 0;
        var output = await RunAsync(
            async (flow, _) =>
            {
                Store.LosesResults = true;
                await flow.Step(
                    "retried",
                    async () =>
                    {
                        if (attempts++ == 0)
                        {
                            await flow.AppendOutput("a");
                            throw new InvalidOperationException("broken");
                        }
                    }
                );
                try
                {
                    await flow.Step(
                        "failed",
                        async () =>
                        {
                            await flow.AppendOutput("b");
                            throw new StepFailedException("broken");
                        }
                    );
                }
                catch (StepFailedException)
                {
                    await flow.AppendOutput("c");
                }
            }
        );

        await Host.AdvanceAsync(TimeSpan.FromMinutes(5), Ct);

        await AssertResumesAsync(output, "a", "reset1", "b", "c", "succeeded");
    }

    [Fact]
    public async Task A_retried_workflow_drops_the_items_of_removed_steps_and_masks_its_new_input()
    {
        await StartAsync(w =>
            w.AddWorkflow(
                "app/flow",
                async (WorkflowContext flow, JobOutputTests.Card card) =>
                {
                    await flow.AppendOutput("kept");
                    for (var left = card.Pin % 100; left > 0; left--)
                    {
                        await flow.AppendOutput($"pin={card.Pin}");
                    }

                    await flow.WaitForEvent("never");
                }
            )
        );
        var id = await Flows.StartAsync(
            "app/flow",
            new ReadOnlyMemory<byte>([.. """{"pin":4720}"""u8]),
            ct: Ct
        );
        var output = Outputs.OfWorkflow("app/flow", id);
        await TerminateAsync(id);
        var end = await output.FollowAsync(ct: Ct).LastAsync(Ct);

        await Flows.RetryAsync("app/flow", id, 2, """{"pin":4801}"""u8.ToArray(), Ct);
        await TerminateAsync(id);

        Assert.Equal("reset0 kept pin=*** terminated", await ReadAsync(output, end.Id));
        await AssertResumesAsync(output, "kept", "pin=***", "terminated");
    }

    [Fact]
    public async Task A_workflow_hides_the_items_of_its_last_hundred_retries()
    {
        var retries = 0;
        var output = await RunAsync(
            async (flow, _) =>
            {
                for (var round = 0; round <= retries; round++)
                {
                    await flow.AppendOutput("kept");
                }

                await flow.AppendOutput($"{retries}");
                await flow.WaitForEvent("never");
            }
        );
        await TerminateAsync("one");

        while (retries < 101)
        {
            await Flows.RetryAsync("app/flow", "one", (3 * retries++) + 2, ct: Ct);
            await TerminateAsync("one");
        }

        Assert.Equal(
            "0 101 terminated",
            (await ReadAsync(output)).Replace("kept ", "", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task The_sensitive_result_of_a_call_is_masked_after_earlier_items()
    {
        await StartAsync(w =>
            w.AddFunction(
                    "app/work",
                    () => new JobOutputTests.Receipt(1, "t0ken"),
                    f => f.OnMessage()
                )
                .AddWorkflow(
                    "app/flow",
                    async (WorkflowContext flow, int _) =>
                    {
                        // Only a long history stays in memory between turns.
                        for (var count = 0; count < 20; count++)
                        {
                            await flow.AppendOutput("t0ken");
                        }

                        await flow.Call("app/work");
                        await flow.AppendOutput("t0ken");
                    }
                )
        );
        var id = await Flows.StartAsync("app/flow", 1, ct: Ct);

        Assert.EndsWith("t0ken *** succeeded", await ReadAsync(Outputs.OfWorkflow("app/flow", id)));
    }

    [Fact]
    public async Task A_function_has_an_output_only_while_it_runs_as_a_job_or_for_a_workflow()
    {
        var accepted = new List<bool>();
        await StartAsync(w =>
            w.AddFunction(
                    "app/work",
                    (FunctionContext call) => accepted.Add(call.AppendOutput("a")),
                    f => f.Post().OnMessage()
                )
                .AddWorkflow(
                    "app/flow",
                    async (WorkflowContext flow, int _) =>
                    {
                        await flow.Call("app/work");
                    }
                )
        );

        await Host.Invoke("app/work", ct: Ct);
        var id = await Flows.StartAsync("app/flow", 1, ct: Ct);

        Assert.Equal("a succeeded", await ReadAsync(Outputs.OfWorkflow("app/flow", id)));
        Assert.Equal("a succeeded", await ReadAsync(await RunJobAsync()));
        Assert.Equal([false, true, true], accepted);
    }

    private async Task TerminateAsync(string id)
    {
        await Host.RunUntilIdleAsync(Ct);
        await Flows.TerminateAsync("app/flow", id, ct: Ct);
        await Host.RunUntilIdleAsync(Ct);
    }

    private async Task<WorkOutput> RunAsync(
        Func<WorkflowContext, int, Task> code,
        bool crashes = false
    )
    {
        await StartAsync(w => w.AddWorkflow("app/flow", code));
        if (crashes)
        {
            Host.Faults.CrashBeforeCommit("app/flow");
        }

        await Flows.StartAsync("app/flow", 1, new() { Id = "one" }, Ct);
        return Outputs.OfWorkflow("app/flow", "one");
    }
}
