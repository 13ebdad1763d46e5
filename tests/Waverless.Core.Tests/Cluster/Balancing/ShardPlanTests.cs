using Google.Protobuf;
using Waverless.Cluster.Leases;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Updates;
using Waverless.Kv.Transfer;
using Waverless.Scheduling;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster.Balancing;

/// <summary>The owners that nodes compute from the details that all nodes have published.</summary>
public sealed class ShardPlanTests
{
    [Theory]
    [InlineData(3, 3)]
    [InlineData(4, 3)]
    [InlineData(8, 3)]
    [InlineData(64, 3)]
    [InlineData(256, 7)]
    public void Each_node_gets_its_share_of_an_apps_partitions(int partitions, int nodes)
    {
        for (var first = 1; first <= 20; first++)
        {
            var counts = OwnersOf(PlanOf(first, nodes, partitions), partitions)
                .CountBy(id => id)
                .ToList();
            Assert.Equal(nodes, counts.Count);
            Assert.InRange(counts.Max(node => node.Value) - counts.Min(node => node.Value), 0, 1);
        }
    }

    [Fact]
    public void A_new_node_causes_few_moves_between_the_other_nodes()
    {
        var moves = Enumerable
            .Range(1, 20)
            .Average(first =>
                OwnersOf(PlanOf(first, 3))
                    .Zip(OwnersOf(PlanOf(first, 4)))
                    .Count(pair => pair.First != pair.Second)
            );

        Assert.InRange(moves, 16, 20);
    }

    [Theory]
    [InlineData(0u)]
    [InlineData(ShardPlan.Rules + 1)]
    public void Only_the_hash_applies_while_a_node_has_other_rules(uint rules)
    {
        var pins = PinAllToFirstNode();
        var plan = PlanOf(1, 3, first: host => (host.PlacementRules, host.Pins) = (rules, pins));

        Assert.Null(plan.Layout);
        Assert.All(
            Enumerable.Range(0, Shards.Count),
            shard =>
                Assert.Equal(
                    1 + Straw2.Pick((ulong)shard, [new(1, 1), new(2, 1), new(3, 1)]),
                    (int)plan.OwnerOf(shard).Value
                )
        );
    }

    [Fact]
    public void Pins_yield_to_new_nodes_new_counts_missing_apps_and_the_setting()
    {
        var pins = PinAllToFirstNode();
        int Count(int nodes, int partitions, Action<HostDetails>? change = null) =>
            OwnersOf(PlanOf(1, nodes, partitions, (host => host.Pins = pins) + change), partitions)
                .Count(id => id == 1);

        Assert.Equal(64, Count(3, 64));
        Assert.Equal(64, Count(2, 64));
        Assert.Equal(48, Count(4, 64));
        Assert.Equal(10, Count(3, 30));
        Assert.Equal(32, Count(2, 64, host => host.Load = null));
        Assert.Equal(0, Count(3, 64, host => host.Apps.Clear()));
        Assert.Equal(0, Count(3, 64, host => host.Apps[0].Excluded = true));
    }

    private static PinTable PinAllToFirstNode() =>
        PlanOf(1, 3)
            .PinsAfter(
                [
                    .. Enumerable
                        .Range(0, Shards.Count)
                        .Select(shard => new PlannedMove(shard, 1, 0, false)),
                ],
                new(1)
            );

    private static IEnumerable<uint> OwnersOf(ShardPlan plan, int partitions = 64) =>
        Enumerable.Range(0, partitions).Select(i => plan.OwnerOf(Shards.Of(new("shop", i))).Value);

    private static ShardPlan PlanOf(
        int firstId,
        int count,
        int partitions = 64,
        Action<HostDetails>? first = null
    )
    {
        var nodes = new List<RosterNode>();
        for (var id = (uint)firstId; nodes.Count < count; id++)
        {
            var details = new HostDetails
            {
                Format = 1,
                PlacementRules = ShardPlan.Rules,
                Load = new(),
                Apps =
                {
                    new HostedAppDetails { Name = "shop", Partitions = (uint)partitions },
                },
            };
            (id == firstId ? first : null)?.Invoke(details);
            var node = new RegisteredNode(new(SimCluster.Address(id), NodeRoles.All), 1, 1, true);
            nodes.Add(new(node, HostApps.Decode(details.ToByteArray()), true, true));
        }

        return new(new Roster(nodes[0].Id, nodes), nodes);
    }
}
