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
    [FullRunFact]
    public void Stored_items_match_the_client_responses_under_random_faults()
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

    [FullRunFact]
    public void The_wait_of_a_call_for_its_paused_app_counts_towards_its_timeout() =>
        Assert.NotEqual(0, Run(392086682).Added);

    public static TheoryData<int> Repeated => FullRun.IsSelected ? [5, 61] : [5];

    [DeepRunTheory]
    [MemberData(nameof(Repeated))]
    public void The_same_seed_produces_the_same_trace(int seed)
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
