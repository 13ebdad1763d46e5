using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows.Cost;

/// <summary>Runs alone, because it counts the allocations of the process.</summary>
[CollectionDefinition(nameof(LinearCostTests), DisableParallelization = true)]
[Collection(nameof(LinearCostTests))]
public sealed class LinearCostTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Month = TimeSpan.FromDays(30);
    private int _passes;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunTheory]
    [InlineData("scoped service")]
    [InlineData("lost call")]
    [InlineData("terminated")]
    public Task Ten_times_the_rounds_cost_ten_times_as_much(string shape) =>
        CompareAsync(shape, 30);

    [DeepRunTheory]
    [InlineData("scoped service")]
    [InlineData("lost call")]
    [InlineData("lost child")]
    [InlineData("lost step")]
    [InlineData("lost wait")]
    [InlineData("lost try")]
    [InlineData("open children")]
    [InlineData("events")]
    [InlineData("failures")]
    [InlineData("parallel races")]
    [InlineData("terminated")]
    [InlineData("cancelled")]
    [InlineData("held")]
    [InlineData("slow steps")]
    [ExpectsLog(LogId.WorkflowStuck)]
    public Task Long_histories_of_all_shapes_have_a_linear_cost(string shape) =>
        CompareAsync(shape, 100);

    private async Task CompareAsync(string shape, int rounds)
    {
        await MeasureAsync(shape, 3);
        var few = await MeasureAsync(shape, rounds);
        var many = await MeasureAsync(shape, 10 * rounds);

        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{shape}: passes and bytes {few}, then {many}: "
                + $"{1.0 * many.Passes / few.Passes:F1}x, {1.0 * many.Bytes / few.Bytes:F1}x"
        );
        Assert.InRange(many.Passes, 10 * rounds, 40 * rounds);
        Assert.InRange(many.Bytes, 0, 15 * few.Bytes);
    }

    private async Task<(int Passes, long Bytes)> MeasureAsync(string shape, int rounds)
    {
        await using var host = await FlowHost.StartAsync(
            (flow, _) => RunAsync(flow, shape, rounds),
            waverless =>
                waverless
                    .AddWorkflow(
                        "app/child",
                        (WorkflowContext flow, int round) => SleepAsync(flow, round)
                    )
                    .Services.AddScoped<Depot>()
                    .Configure<WaverlessTestOptions>(test => test.Timeout = 5 * Minute)
        );
        var before = GC.GetTotalAllocatedBytes();
        _passes = 0;
        var id = await host.Workflows.StartAsync(FlowHost.Function, "", ct: Ct);
        await host.AdvanceAsync(shape == "slow steps" ? rounds * Minute : TimeSpan.Zero);
        for (var round = 0; round < rounds && shape is "events" or "held"; round++)
        {
            await host.RaiseAsync(id, "next");
        }

        var expected = shape == "held" ? WorkflowState.NeedsAttention : WorkflowState.Succeeded;
        if (shape == "terminated")
        {
            expected = WorkflowState.Terminated;
            await host.Workflows.TerminateAsync(FlowHost.Function, id, ct: Ct);
        }
        else if (shape == "cancelled")
        {
            expected = WorkflowState.Cancelled;
            await host.Workflows.CancelAsync(FlowHost.Function, id, Ct);
        }

        await host.AdvanceAsync(shape == "held" ? TimeSpan.Zero : rounds * Minute);
        await host.Workflows.ReadHistoryAsync(FlowHost.Function, id, Ct);
        Assert.Equal(expected, (await host.FindAsync(id)).State);
        return (_passes, GC.GetTotalAllocatedBytes() - before);
    }

    private async Task<string> RunAsync(WorkflowContext flow, string shape, int rounds)
    {
        var all = new List<Task>();
        for (var round = 0; round < rounds; round++)
        {
            Interlocked.Increment(ref _passes);
            all.Add(RoundAsync(flow, shape, round));
            if (shape is not ("parallel races" or "terminated" or "cancelled"))
            {
                await all[^1];
            }
        }

        await Task.WhenAll(all);
        return shape == "held" ? throw new InvalidOperationException("A bug.") : "";
    }

    // The test's clock stands still. If all timers had one due time, the search for each would pass
    // up to a fixed number of others, depending on the order in which the threads started the children.
    private static Task SleepAsync(WorkflowContext flow, int round) =>
        flow.Sleep(Month + round * Minute);

    private static async Task RoundAsync(WorkflowContext flow, string shape, int round)
    {
        Task Call() => flow.Call("upper", "a");
        Task Child() => flow.Call("child", round);
        Task Step() =>
            flow.Step(
                "log",
                () =>
                {
                    flow.Logger.Log(
                        LogLevel.Information,
                        default,
                        "A step.",
                        null,
                        (text, _) => text
                    );
                    return Task.CompletedTask;
                }
            );

        async Task Try()
        {
            try
            {
                await flow.Sleep(Month);
            }
            finally
            {
                await flow.Cleanup(Call);
            }
        }

        switch (shape)
        {
            case "scoped service":
                flow.Services.GetRequiredService<Depot>();
                await Step();
                break;
            case "open children":
                _ = Child();
                break;
            case "failures":
                try
                {
                    await flow.Step(
                        "fail",
                        () => Task.FromException(new StepFailedException("No."))
                    );
                }
                catch (StepFailedException)
                {
                    await Step();
                }

                break;
        }

        await (
            shape switch
            {
                "lost call" or "open children" => flow.Race(Call, Call),
                "lost child" => flow.Race(Call, Child),
                "lost step" => flow.Race(Step, Step),
                "lost wait" => flow.Race(() => flow.Sleep(Minute), () => flow.WaitForEvent("stop")),
                "lost try" => flow.Race(Call, Try),
                "events" => flow.Race(
                    () => flow.WaitForEvent("stop"),
                    () => flow.WaitForEvent("next", Month)
                ),
                "parallel races" => flow.Race(Call, Call, () => flow.Sleep(Month)),
                "terminated" or "cancelled" => Child(),
                "slow steps" => flow.Step(
                    "slow",
                    ct =>
                        Task.Delay(Minute / 6, flow.Services.GetRequiredService<TimeProvider>(), ct)
                ),
                _ => Call(),
            }
        );
    }
}
