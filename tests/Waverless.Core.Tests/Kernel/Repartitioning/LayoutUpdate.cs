using Waverless.Apps;
using Waverless.Simulation.Clusters;

namespace Waverless.Repartitioning;

/// <summary>A rolling update of two nodes that gives the app <c>shop</c> more partitions.</summary>
internal sealed class LayoutUpdate
{
    /// <summary>Id of a third node, which owns no partition.</summary>
    public const int Runner = 3;

    public ClusterSim Sim { get; } = new(nodes: 2);

    /// <summary>Number of partitions that a starting node declares.</summary>
    public int Partitions { get; private set; } = 6;

    /// <summary>Id of the node that stores the layout.</summary>
    public uint Leader => Sim.OwnerOf("shop");

    /// <summary>The node that is updated first.</summary>
    public ClusterSimNode Other => Sim.Other(Leader);

    public DeployedApp AppOn(uint node) => Sim.Nodes[node].Node.Catalog.Current.Apps["shop"];

    /// <summary>Updates one node. The data stays in its partitions.</summary>
    public async Task BeginAsync()
    {
        await SettleAsync();
        Partitions = 16;
        await RestartAsync(Other.Id);
    }

    /// <summary>Updates the leader, and waits until the data has moved.</summary>
    public async Task FinishAsync()
    {
        await RestartAsync(Leader);
        await SettleAsync();
    }

    public Task<ClusterSimNode> AddRunnerAsync() => Sim.JoinAsync(Runner, weight: 1e-9);

    /// <summary>Keeps the runner from reading the layout, until the network is healed.</summary>
    public void CutOffRunner() => Sim.Network.Cut([new(Runner)], [new(Leader)]);

    /// <summary>Returns tenants for which the runner selects a wrong partition of the right node.</summary>
    public List<string> FindReachableTenants()
    {
        List<string> tenants =
        [
            .. from number in Enumerable.Range(0, 32)
            let stored = AppOn(Other.Id).Partitions.PartitionOfValue($"t{number}")
            let assumed = AppOn(Runner).Partitions.PartitionOfValue($"t{number}")
            where
                stored != assumed
                && Sim.OwnerOf("shop", stored) != Leader
                && Sim.OwnerOf("shop", assumed) != Leader
            select $"t{number}",
        ];
        Assert.NotEmpty(tenants);
        return tenants;
    }

    private async Task RestartAsync(uint node)
    {
        await Sim.LeaveAsync(node);
        await Sim.BootAsync(node);
        await Sim.UntilAsync(() => AppOn(node).LayoutGate.IsOpen);
    }

    private Task SettleAsync() =>
        Sim.UntilAsync(() => !AppOn(1).LayoutGate.IsChanging && !AppOn(2).LayoutGate.IsChanging);
}
