using Waverless.Cluster;

namespace Waverless.Simulation.Clusters;

/// <summary>
/// Nodes lose their disks or restart with old copies while shards move. At the end, all
/// acknowledged data must exist, or its node must report that it is missing.
/// </summary>
[ExpectsLog(Faults.Peers | Faults.Store, LogId.DataMissing, LogId.MapMerged, LogId.MapRestored)]
public sealed class DiskStormTests
{
    private const int Rounds = 6;

    [FullRunFact]
    public void No_data_is_lost_when_the_metadata_or_the_disk_of_a_node_is_lost_or_old()
    {
        SimSeeds.Run(
            quick: 1,
            full: 12,
            seed =>
            {
                var storm = new MoveStorm(seed, ChaosAsync);
                storm.Sim.SetRoles(1, NodeRoles.Meta | NodeRoles.Master);
                storm.Run();
            }
        );
    }

    private static async Task ChaosAsync(MoveStorm storm)
    {
        var (sim, random) = (storm.Sim, storm.Sim.Loop.Random);
        await sim.Loop.DelayAsync(1);
        var old = sim.CopyDisk(1);
        var next = 4u;
        for (var round = 0; round < Rounds; round++)
        {
            switch (random.Next(4))
            {
                case 0 when next <= 6:
                    await sim.JoinAsync(next++);
                    break;
                case 1:
                    sim.Crash(1);
                    sim.LoseDisk(1);
                    await sim.BootAsync(1);
                    break;
                case 2:
                    sim.Crash(1);
                    sim.SetDisk(1, old.Copy());
                    await sim.BootAsync(1);
                    break;
                default:
                    await MisplaceAsync(sim, random.Next(2) == 0);
                    break;
            }

            await sim.Loop.DelayAsync(random.NextDouble() * 3);
        }
    }

    /// <summary>Starts a worker with a wrong disk, and then with the right one.</summary>
    private static async Task MisplaceAsync(ClusterSim sim, bool isEmpty)
    {
        var workers = sim.Nodes.Keys.Where(id => id != 1).ToArray();
        var id = workers[sim.Loop.Random.Next(workers.Length)];
        var copy = sim.CopyDisk(id);
        sim.Crash(id);
        await sim.BootAsync(id);
        await sim.Loop.DelayAsync(0.5);
        sim.Crash(id);
        var right = sim.CopyDisk(id);
        if (isEmpty)
        {
            sim.LoseDisk(id);
        }
        else
        {
            sim.SetDisk(id, copy);
        }

        var node = await sim.BootAsync(id);
        var moves = node.Node.Cluster!.Moves!;
        Assert.True(
            moves.Follower.Loss is not null
                || node.Node.Cluster!.Owners.Map.ShardCountOf(new(id)) == 0,
            $"node {id} serves data although its disk is {(isEmpty ? "empty" : "an old copy")}"
        );
        sim.Crash(id);
        sim.SetDisk(id, right);
        await sim.BootAsync(id);
    }
}
