namespace Waverless.Simulation.Clusters;

/// <summary>Complete nodes under random faults and load.</summary>
[ExpectsLog(
    Faults.Peers | Faults.Store,
    LogId.DrainTimedOut,
    LogId.DeploymentFailed,
    LogId.EventFailed
)]
public sealed class LedgerSimulationTests(ITestOutputHelper output)
{
    [Fact]
    public void Whatever_fails_each_item_is_there_as_often_as_its_client_was_told()
    {
        var (items, added) = (0, 0);
        var count = SimSeeds.Run(
            quick: 4,
            full: 60,
            seed =>
            {
                var simulation = Run(seed);
                Interlocked.Add(ref items, simulation.Items);
                Interlocked.Add(ref added, simulation.Added);
            }
        );
        output.WriteLine($"{count} seeds: {items} items asked for, {added} added");
        Assert.True(added > items / 2, $"{added} of {items} were added");
    }

    public static TheoryData<int> Repeated => FullRun.IsSelected ? [5, 61] : [5];

    [Theory]
    [MemberData(nameof(Repeated))]
    public void One_seed_takes_the_same_steps_twice(int seed)
    {
        var first = Run(seed).Trace;
        var second = Run(seed).Trace;
        Assert.True(first.Count > 1000, $"the simulation had only {first.Count} steps");
        Assert.Equal((first.Count, first.Hash), (second.Count, second.Hash));
        Assert.NotEqual(first.Hash, Run(seed + 1).Trace.Hash);
    }

    private static LedgerSimulation Run(int seed)
    {
        var simulation = new LedgerSimulation(seed);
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
