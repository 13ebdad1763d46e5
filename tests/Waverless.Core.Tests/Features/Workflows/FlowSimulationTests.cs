using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Workflows;

/// <summary>
/// Random workflows have the same results and effects whether or not the node crashes, rejects commits and
/// processes messages again.
/// </summary>
public sealed class FlowSimulationTests
{
    private const int Flows = 12;
    private const int StepsAtOnce = 2;

    [FullRunFact]
    [ExpectsLog(
        Faults.Store,
        LogId.WorkflowFailed,
        LogId.EventsUnread,
        LogId.EventLate,
        LogId.DeadLetter
    )]
    public void Crashes_change_neither_results_nor_effects()
    {
        var expected = Run(seed: 0, crashes: 0).Text;
        Assert.Contains("planned", expected);

        SimSeeds.Run(
            quick: 6,
            full: 200,
            seed =>
            {
                var (text, repeated, interrupted) = Run(seed, crashes: 4);
                Assert.Equal(expected, text);
                Assert.InRange(repeated, 0, interrupted);
            }
        );
    }

    /// <summary>
    /// Returns the results and effects, the number of steps that ran again, and the number of steps that
    /// crashes and rejected commits can have interrupted.
    /// </summary>
    private static (string Text, int Repeated, int Interrupted) Run(int seed, int crashes)
    {
        var sim = new Sim(seed);
        var flows = new FlowSimulation(sim, Flows);
        var text = "";
        var rejected = 0;
        sim.Run(async () =>
        {
            for (var left = crashes; left >= 0; left--)
            {
                var node = await sim.BootAsync();
                if (crashes > 0)
                {
                    Disturb(sim, node, isLast: left == 0, () => rejected++);
                }

                var ended = flows.DriveAsync(node);
                await Task.WhenAny(sim.UntilAsync(() => node.IsDead), ended);
                if (left == 0)
                {
                    await ended;
                    node.Engine.Fault = null;
                    await node.DrainedAsync("app", "other");
                    text = await flows.ReadAsync(node);
                }

                node.Crash();
            }
        });
        var repeated = flows.Steps.Values.Sum(runs => runs - 1);
        return (text, repeated, StepsAtOnce * ((crashes * Flows) + rejected));
    }

    private static void Disturb(Sim sim, SimNode node, bool isLast, Action reject)
    {
        var left = isLast ? int.MaxValue : sim.Random.Next(20, 200);
        node.Engine.Delay = () => sim.Random.Next(4) == 0 ? sim.Random.Next(1, 20) : 0;
        node.Engine.Fault = (_, _) =>
        {
            if (sim.Random.Next(40) != 0)
            {
                return null;
            }

            reject();
            return CommitResult.Rejected(CommitRejection.StorageFull, "simulated: full");
        };
        if (sim.Random.Next(2) == 0)
        {
            node.Engine.CrashAfter = (_, _) => --left == 0;
        }
        else
        {
            node.Engine.CrashBefore = (_, _) => --left == 0;
        }
    }
}
