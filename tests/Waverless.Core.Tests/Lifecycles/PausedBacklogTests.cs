using Waverless.Events;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Workflows;

namespace Waverless.Lifecycles;

public sealed class PausedBacklogTests
{
    private const string Order = "shop/order";

    [FullRunTheory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(5, false)]
    [InlineData(5, true)]
    [ExpectsLog(LogId.EventsUnread, LogId.EventLate, LogId.DeadLetter)]
    public void Stops_pass_the_events_that_a_pause_keeps_on_disk(int keys, bool crashes)
    {
        var sim = new Sim(keys);
        sim.Run(async () =>
        {
            var node = await BootAsync(sim);
            await node.Node.RuleStore.ChangeAsync(
                new("shop", "order", null),
                rule => rule with { IsPaused = true },
                default
            );
            var (flows, ids) = (node.Node.Workflows, Enumerable.Range(0, 60).ToList());
            foreach (var id in ids)
            {
                await flows.StartAsync(
                    Order,
                    "",
                    new WorkflowOptions { Id = $"{id}", FairnessKey = $"{id % keys}" }
                );
                for (var left = id < 3 ? 20 : id % 2; left > 0; left--)
                {
                    await flows.RaiseEventAsync(Order, $"{id}", "unused");
                }
            }

            foreach (var id in ids.Where(id => id % 3 > 0).Reverse())
            {
                await (
                    id % 3 == 1
                        ? flows.CancelAsync(Order, $"{id}")
                        : flows.TerminateAsync(Order, $"{id}")
                );
            }

            if (crashes)
            {
                node.Crash();
                node = await BootAsync(sim);
            }

            await ExpectAsync("Running", "Cancelled", "Terminated");
            await node.Node.RuleStore.ChangeAsync(
                new("shop", "order", null),
                rule => rule with { IsPaused = false },
                default
            );
            await ExpectAsync("Succeeded", "Cancelled", "Terminated");
            await node.DrainedAsync("shop");

            async Task ExpectAsync(params string[] states)
            {
                await sim.DelayAsync(10_000);
                foreach (var id in ids)
                {
                    var found = await node.Node.Workflows.FindAsync(Order, $"{id}");
                    Assert.Equal((id, states[id % 3]), (id, $"{found!.State}"));
                }
            }
        });
    }

    [Fact]
    public void The_marker_of_a_start_that_ran_in_a_rollback_does_not_block_its_id()
    {
        var sim = new Sim();
        sim.Run(async () =>
        {
            var (node, commit) = (await BootAsync(sim), new Commit());
            var start = new EventRecord { Kind = EventKind.Message, CreatedMs = 1 }.ToBytes();
            commit.Put(StartMarkers.KeyOf("order", "found", false), start, KeyArea.System);
            commit.Put(StartMarkers.KeyOf("order", "started", false), start, KeyArea.System);
            commit.Stamp(default, 1, 0);
            await node.Engine.CommitAsync(new("shop", 0), commit, default);

            await node.Node.Workflows.StartAsync(Order, "", new WorkflowOptions { Id = "started" });
            await sim.DelayAsync(1_000);

            Assert.True((await node.Node.Workflows.FindAsync(Order, "started"))!.HasEnded);
            Assert.Null(await node.Node.Workflows.WaitAsync(Order, "found"));
        });
    }

    private static async Task<SimNode> BootAsync(Sim sim)
    {
        sim.Settings = new() { Events = new() { LaneMemoryMax = 16 } };
        Func<WorkflowContext, string, Task> code = (flow, _) =>
            flow.Step("work", () => Task.CompletedTask);
        FunctionRegistration[] functions =
        [
            WorkflowFunction.Create(Order, code, WebJson.TypeOf<string>(), _ => { }),
        ];
        return await sim.BootAsync(new ManagedFunctions(functions, _ => 1));
    }
}
