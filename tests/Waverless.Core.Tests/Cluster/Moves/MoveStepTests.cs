using System.Collections.Concurrent;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster.Moves;

/// <summary>
/// A node crashes at each step of a move under load, and restarts. All acknowledged data must
/// exist, and each event must have taken effect once.
/// </summary>
[ExpectsLog(Faults.Peers, LogId.EventTaskFailed)]
public sealed class MoveStepTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    public static TheoryData<string> Steps => [.. Enum.GetNames<MoveStep>()];

    [DeepRunTheory]
    [MemberData(nameof(Steps))]
    public void No_data_is_lost_or_duplicated_when_a_node_crashes_at_any_step_of_a_move(string step)
    {
        var dead = new ConcurrentBag<uint>();
        SimSeeds.Run(quick: 1, full: 2, seed => dead.Add(Run(seed, Enum.Parse<MoveStep>(step))));
        output.WriteLine($"{step}: {dead.Count} deaths, of nodes {string.Join(' ', dead)}");
    }

    /// <summary>
    /// Adds a fourth node, which receives partitions. The first node that does the step crashes.
    /// </summary>
    private static uint Run(int seed, MoveStep step)
    {
        var victim = 0u;
        var storm = new MoveStorm(
            seed,
            async storm =>
            {
                var sim = storm.Sim;
                await sim.Loop.DelayAsync(0.5);

                // The first passes belong to the first move, later ones to further moves.
                var times = sim.Loop.Random.Next(1, 4);
                sim.DiesAt = (node, passed) =>
                {
                    if (passed != step || victim != 0 || --times > 0)
                    {
                        return false;
                    }

                    victim = node;
                    return true;
                };

                // The fourth node itself may crash while it starts.
                _ = sim.JoinAsync(4);
                Assert.True(
                    await sim.Loop.UntilAsync(() => victim != 0, Patience),
                    $"no node reached the step {step}"
                );
                Assert.False(sim.IsAlive(victim));
                await sim.Loop.DelayAsync(2 * sim.Loop.Random.NextDouble());
                if (seed % 2 == 0 && victim != 1)
                {
                    await BootAloneAsync(sim, victim);
                }
                else
                {
                    await sim.BootAsync(victim);
                }

                await sim.Loop.DelayAsync(1);
            }
        );
        storm.Run();
        return victim;
    }

    /// <summary>
    /// Restarts the node while node 1, which holds the placement map, is unreachable. The node must
    /// use the data on its disk to decide what it may serve.
    /// </summary>
    private static async Task BootAloneAsync(ClusterSim sim, uint victim)
    {
        sim.Network.Cut([new NodeId(1)], [new NodeId(victim)]);
        var booting = sim.BootAsync(victim);
        await sim.Loop.DelayAsync(3);
        sim.Network.Heal();
        await booting;
    }
}
