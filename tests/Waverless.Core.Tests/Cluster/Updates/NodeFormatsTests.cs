using Waverless.Cluster.Messages.Wire;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Cluster.Updates;

public sealed class NodeFormatsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(LogId.OutdatedNode)]
    public void A_node_starts_only_when_no_running_member_would_misread_its_records(
        bool hasDatabase
    )
    {
        var sim = new ClusterSim(1, 3, hasDatabase ? loop => new SimDatabase(loop) : null)
        {
            Depots = true,
            Moves = !hasDatabase,
        };
        sim.Run(async () =>
        {
            await RegisterAsync(formats: 2);
            await sim.StopAsync(3);
            var starting = sim.BootAsync(3);
            await sim.Loop.DelayAsync(60_000);
            Assert.False(starting.IsCompleted);

            // Release 1.4.0 publishes this number.
            await RegisterAsync(formats: 3);
            await starting;
        });

        Task RegisterAsync(int formats) =>
            sim.Nodes[1]
                .On(() =>
                    sim.Nodes[1]
                        .Node.Cluster!.Catalog!.Store.RegisterAsync(
                            new NodeRecord { Node = 2, FormatLevel = formats },
                            default
                        )
                );
    }
}
