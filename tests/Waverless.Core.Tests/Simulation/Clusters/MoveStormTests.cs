namespace Waverless.Simulation.Clusters;

/// <summary>Nodes join, leave and crash under load.</summary>
[ExpectsLog(Faults.Peers | Faults.Store)]
public sealed class MoveStormTests(ITestOutputHelper output)
{
    [DeepRunFact]
    public void No_data_is_lost_or_duplicated_while_shards_move_and_nodes_crash()
    {
        var moves = 0UL;
        var count = SimSeeds.Run(
            quick: 1,
            full: 8,
            seed =>
            {
                var storm = new MoveStorm(seed);
                storm.Run();
                Interlocked.Add(ref moves, storm.Epoch);
            }
        );
        output.WriteLine($"{count} seeds: {moves} changes of the map");
        Assert.True(moves > 3 * (ulong)count, $"the map changed only {moves} times");
    }
}
