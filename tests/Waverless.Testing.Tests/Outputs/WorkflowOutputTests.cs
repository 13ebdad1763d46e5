using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Outputs;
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
