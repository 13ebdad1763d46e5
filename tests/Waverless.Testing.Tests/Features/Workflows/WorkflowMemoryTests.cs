using Microsoft.Extensions.DependencyInjection;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>Workflows on a node whose memory is scarce.</summary>
public sealed class WorkflowMemoryTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(LogId.StepRetried, LogId.WorkflowFailed)]
    public async Task A_step_that_runs_out_of_memory_fails_after_its_attempts(bool awaits)
    {
        var runs = 0;
        await using var flow = await FlowHost.StartAsync(
            (context, _) =>
                context.Step(
                    "read",
                    async () =>
                    {
                        runs++;
                        if (awaits)
                        {
                            await Task.Yield();
                        }

                        return Allocate(int.MaxValue);
                    }
                )
        );

        var id = await flow.BeginAsync();
        await flow.AdvanceAsync(TimeSpan.FromHours(1));

        var workflow = await flow.FindAsync(id);
        Assert.Equal((WorkflowState.Failed, 3), (workflow.State, runs));
        Assert.Contains(nameof(OutOfMemoryException), workflow.Error, StringComparison.Ordinal);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task Workflow_code_that_runs_out_of_memory_is_held_as_after_any_exception()
    {
        await using var flow = await FlowHost.StartAsync(
            (_, _) => Task.FromResult(Allocate(int.MaxValue))
        );

        var workflow = await flow.FindAsync(await flow.BeginAsync());

        Assert.Equal(WorkflowState.NeedsAttention, workflow.State);
        Assert.Contains(nameof(OutOfMemoryException), workflow.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Large_workflows_take_turns_and_leave_room_for_small_ones_and_other_functions(
        bool isInput
    )
    {
        // More would exceed the payloads that one function may have in running events.
        const int Count = 3;
        var large = new string('x', 100_000);
        var release = new TaskCompletionSource();
        var (results, entered) = (0, 0);
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                if (input == "small")
                {
                    return "";
                }

                await context.Step(
                    "result",
                    () =>
                    {
                        Interlocked.Increment(ref results);
                        return Task.FromResult(isInput ? "" : large);
                    }
                );
                await context.Step(
                    "slow",
                    () =>
                    {
                        Interlocked.Increment(ref entered);
                        return release.Task;
                    }
                );
                return "";
            },
            waverless =>
                waverless
                    .AddWorkflow(
                        "app/other",
                        (WorkflowContext context, string input) => Task.CompletedTask
                    )
                    // The share of workflows has room for two of the large ones.
                    .WithHeap(16)
        );

        for (var number = 0; number < Count; number++)
        {
            await flow.Workflows.StartAsync(
                FlowHost.Function,
                isInput ? large : "",
                new WorkflowOptions { Id = $"{number}" },
                Ct
            );
        }

        await Eventually.HoldsAsync(() => entered >= 2);
        await RunAsync(FlowHost.Function, "small");
        await RunAsync("app/other", large);
        Assert.Equal(2, entered);
        release.SetResult();
        await flow.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Equal((Count, Count), (results, entered));
        for (var number = 0; number < Count; number++)
        {
            await flow.ResultAsync($"{number}");
        }

        async Task RunAsync(string function, string input)
        {
            var id = await flow.Workflows.StartAsync(function, input, new WorkflowOptions(), Ct);
            await Eventually.HoldsAsync(async () =>
                await flow.Workflows.FindAsync(function, id, Ct)
                    is { State: WorkflowState.Succeeded }
            );
        }
    }

    private static string Allocate(int length) => $"{new byte[length].Length}";
}
