using Waverless.Simulation;

namespace Waverless.Repartitioning;

[ExpectsLog(Faults.Functions | Faults.Database | Faults.Peers | Faults.Store)]
public sealed class RepartitionClusterTests
{
    [Fact]
    public void All_work_takes_effect_once_and_in_order_when_hosts_fail_during_repartitionings() =>
        SimSeeds.Run(
            quick: 1,
            full: 6,
            seed => new RepartitionSimulation(seed, hasDatabase: true).Run()
        );

    [Fact]
    public void All_work_follows_its_key_when_a_single_node_restarts_with_other_layouts() =>
        SimSeeds.Run(
            quick: 2,
            full: 8,
            seed => new RepartitionSimulation(seed, hasDatabase: false).Run()
        );
}
