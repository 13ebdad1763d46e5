namespace Waverless.Simulation.Clusters;

/// <summary>Membership of complete clusters under random faults.</summary>
[ExpectsLog(Faults.Peers)]
public sealed class ClusterSimulationTests(ITestOutputHelper output)
{
    [Fact]
    public void Membership_invariants_hold_under_random_faults()
    {
        var (suspicions, outs) = (0, 0);
        var count = SimSeeds.Run(
            quick: 20,
            full: 200,
            seed =>
            {
                var simulation = Run(seed);
                Interlocked.Add(ref suspicions, simulation.Views.FalseSuspicions);
                Interlocked.Add(ref outs, simulation.Views.FalseOuts);
            }
        );
        output.WriteLine($"{count} seeds: {suspicions} false suspicions, {outs} false outs");
    }

    [Theory]
    [InlineData(3)]
    [InlineData(42)]
    public void The_same_seed_produces_the_same_trace(int seed)
    {
        var first = Run(seed).Cluster.Trace;
        var second = Run(seed).Cluster.Trace;
        Assert.True(first.Count > 500, $"the simulation had only {first.Count} messages");
        Assert.Equal((first.Count, first.Hash), (second.Count, second.Hash));
        Assert.NotEqual(first.Hash, Run(seed + 1).Cluster.Trace.Hash);
    }

    private static ClusterSimulation Run(int seed)
    {
        var simulation = new ClusterSimulation(seed);
        try
        {
            simulation.Run();
            return simulation;
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException(
                $"{failure.Message}{Environment.NewLine}{simulation.Plan}",
                failure
            );
        }
    }
}
