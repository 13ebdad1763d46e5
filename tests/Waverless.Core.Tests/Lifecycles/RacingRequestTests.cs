using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Workflows;

namespace Waverless.Lifecycles;

public sealed class RacingRequestTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Simultaneous_starts_under_two_names_create_one_workflow(int fromFunctions) =>
        SimSeeds.Run(
            quick: 12,
            full: 200,
            seed =>
            {
                var (sim, steps) = (new Sim(seed), new List<string>());
                var options = new WorkflowOptions { Id = "1", RestartIfEnded = seed % 3 == 0 };
                string[] names = ["app/old", "app/new"];
                sim.Run(async () =>
                {
                    var node = await BootAsync(
                        sim,
                        partitions: 1 + (seed % 2 * 3),
                        [
                            WorkflowFunction.Create(
                                "app/new",
                                async (flow, _) =>
                                {
                                    while (true)
                                    {
                                        await flow.WaitForEvent("go");
                                        await flow.Step(
                                            "note",
                                            () => NoteAsync(steps, $"{flow.Function}")
                                        );
                                    }
                                },
                                f => f.FormerNames("old")
                            ),
                            .. names.Select(name =>
                                FunctionRegistration.ForDelegate(
                                    $"{name}-start",
                                    async (FunctionContext context) =>
                                    {
                                        await context.StartWorkflowAsync(name, "", options);
                                        await context.RaiseWorkflowEventAsync(name, "1", "go");
                                    },
                                    f => f.Rpc().Sends("old").Sends("new")
                                )
                            ),
                        ]
                    );
                    var workflows = node.Node.Workflows;

                    List<Task> starts =
                    [
                        .. names.Select(
                            (name, index) =>
                                index < fromFunctions ? CallAsync(name) : StartAsync(name)
                        ),
                    ];
                    await starts[0];
                    await starts[1];
                    await sim.DelayAsync(3_000);

                    var only = $"{(await workflows.FindAsync("app/new", "1"))!.Function}";
                    Assert.Equal([only, only], steps);
                    Assert.Equal(only, $"{(await workflows.FindAsync("app/old", "1"))!.Function}");

                    async Task CallAsync(string name) =>
                        Assert.Null((await node.CallAsync($"{name}-start")).Error);

                    async Task StartAsync(string name)
                    {
                        await workflows.StartAsync(name, "", options);
                        Assert.True(await workflows.RaiseEventAsync(name, "1", "go"));
                    }
                });
            }
        );

    [Fact]
    [ExpectsLog(LogId.StepsRefused)]
    public void A_step_that_began_before_a_pause_and_a_crash_is_compensated_after_the_resume()
    {
        var (sim, steps) = (new Sim(), new List<string>());
        var pay = WorkflowFunction.Create(
            "app/pay",
            async (flow, _) =>
            {
                await flow.WaitForEvent("go");
                await flow.Step(
                    "charge",
                    async () =>
                    {
                        steps.Add("charge");
                        await sim.DelayAsync(steps.Count == 1 ? 10_000 : 1);
                    }
                );
                flow.OnFailure(() => flow.Step("refund", () => NoteAsync(steps, "refund")));
                await flow.WaitForEvent("go");
                return InvocationResult.Completed();
            },
            null
        );
        sim.Run(async () =>
        {
            var node = await BootAsync(sim, partitions: 1, [pay]);
            var id = await node.Node.Workflows.StartAsync("app/pay", "");
            await sim.DelayAsync(100);
            await node.Node.Workflows.RaiseEventAsync("app/pay", id, "go");
            await sim.DelayAsync(100);
            await SetPausedAsync(true);
            node.Crash();
            node = await BootAsync(sim, partitions: 1, [pay]);

            await node.Node.Workflows.CancelAsync("app/pay", id);
            await sim.DelayAsync(100);
            await SetPausedAsync(false);
            await node.Node.Workflows.WaitAsync("app/pay", id);

            Assert.Equal(["charge", "charge", "refund"], steps);

            Task SetPausedAsync(bool isPaused) =>
                node.Node.RuleStore.ChangeAsync(
                    new("app", "pay", null),
                    rule => rule with { IsPaused = isPaused },
                    default
                );
        });
    }

    private static Task NoteAsync(List<string> steps, string step)
    {
        steps.Add(step);
        return Task.CompletedTask;
    }

    private static async Task<SimNode> BootAsync(
        Sim sim,
        int partitions,
        FunctionRegistration[] registered
    )
    {
        return await sim.BootAsync(new ManagedFunctions(registered, _ => partitions));
    }
}
