using System.Text;
using Waverless.Invocations;
using Waverless.Simulation.Clusters;

namespace Waverless.Simulation.Databases;

/// <summary>Callers append to one key, or only read it, while nodes and database connections fail.</summary>
[ExpectsLog(Faults.Database | Faults.Peers | Faults.Store, LogId.NotAdmitted)]
[ExpectsLog(LogId.DrainTimedOut, LogId.DeploymentFailed)]
public sealed class HotKeySimulationTests
{
    [FullRunFact]
    public void Every_response_is_a_prefix_of_the_stored_value_under_random_faults() =>
        SimSeeds.Run(quick: 2, full: 8, Run);

    private static void Run(int seed)
    {
        var plan = new FaultPlan(seed);
        var sim = new ClusterSim(
            seed,
            plan.Nodes,
            loop => new SimDatabase(loop)
            {
                LostResponses = 0.01,
                LateOperations = 0.02,
                BrokenConnections = 0.01,
            }
        );
        sim.App("app").Answers("add", f => f.Post().Reads("list").Writes("list"), AddAsync);
        sim.Run(async () =>
        {
            sim.Database!.BeginFaults();
            var calls = new List<Task<InvocationResult>>();
            var faults = new FaultRunner(sim, plan).RunAsync();
            while (!faults.IsCompleted)
            {
                foreach (var node in sim.Nodes.Values.Where(one => !one.IsHung && one.Node.IsReady))
                {
                    calls.Add(
                        node.CallAsync("app/add", calls.Count % 4 == 0 ? "" : $"{calls.Count},")
                    );
                }

                await sim.Loop.DelayAsync(0.3);
            }

            await faults;
            sim.Database.EndFaults();
            await sim.Loop.DelayAsync(20);

            // After a restart of all nodes, the value comes from the database.
            sim.Nodes.Keys.ToList().ForEach(sim.Crash);
            await Task.WhenAll(sim.All.Select(id => sim.BootAsync(id.Value)));
            await sim.Loop.DelayAsync(20);
            var stored = await sim.Nodes[1].GetAsync("app", "list") ?? "";
            var results = await Task.WhenAll(calls.Where(call => call.IsCompletedSuccessfully));
            Assert.Distinct(stored.Split(','));
            Assert.Contains(results, result => result.IsCompleted);
            Assert.All(
                results.Where(result => result.IsCompleted),
                result => Assert.StartsWith(result.Text, stored, StringComparison.Ordinal)
            );
        });
    }

    private static async ValueTask<InvocationResult> AddAsync(ScriptCall call)
    {
        var list = await call.GetAsync("list") + call.Text;
        if (call.Text.Length > 0)
        {
            await call.SetAsync("list", list);
        }

        return InvocationResult.Completed(Encoding.UTF8.GetBytes(list));
    }
}
