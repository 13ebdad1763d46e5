using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;
using Waverless.Timers;

namespace Waverless.Repartitioning;

/// <summary>Keys that the old version writes during a rolling update.</summary>
public sealed class LateKeyTests
{
    private readonly ClusterSim _sim = new(1, 2, loop => new SimDatabase(loop));

    private string Health =>
        string.Concat(_sim.Nodes[1].Node.Health.Failing.Select(work => work.Text));

    [FullRunFact]
    public void A_key_of_a_new_rule_is_reported_and_one_partition_repairs_it()
    {
        _sim.Apps.Add(Version(4, "cart_{}"));
        _sim.Run(async () =>
        {
            await UpdateAsync(1, Version(4, "order_{}"));

            // A commit of a host that has not read the new rule.
            var commit = LayoutStore.NewCommit();
            commit.Put("order_7"u8, "late"u8);
            commit.Stamp(default, _sim.Nodes[2].Node.Commits.Jobs.NowMs, 0);
            await _sim.Nodes[2]
                .On(() =>
                    _sim.Nodes[2]
                        .Node.Commits.Engine.CommitAsync(new("shop", 0), commit, default)
                        .AsTask()
                );
            await UpdateAsync(2, Version(4, "order_{}"));
            Assert.Contains("'order_7' in partition 0", Health);

            foreach (var partitions in new[] { 1, 4 })
            {
                await UpdateAsync(1, Version(partitions, "order_{}"));
                await UpdateAsync(2, Version(partitions, "order_{}"));
            }

            Assert.Equal("late", await _sim.Nodes[1].GetAsync("shop", "order_7"));
        });
    }

    [FullRunFact]
    public void A_key_without_a_tenant_is_reported_until_it_is_deleted()
    {
        _sim.Apps.Add(Version(1, "cart_{}"));
        _sim.Run(async () =>
        {
            _sim.Contexts = new(new())
            {
                Services = new ServiceCollection().BuildServiceProvider(),
                Tenants = new(),
            };
            await UpdateAsync(1, Version(4, "cart_{}"));
            var node = _sim.Nodes[1];
            var timer = new NamedTimer("t", "f", FunctionTimer.Every(TimeSpan.FromDays(1)));
            var early = await node.On(() =>
                node.Node.Timers("shop").ForKey("a").SetAsync(timer).AsTask()
            );
            Assert.Contains("partitioned by tenant", early.Reason);
            await _sim.Nodes[2].SetAsync("shop", "motto", "late");
            await UpdateAsync(2, Version(4, "cart_{}"));
            Assert.Contains("'motto' without a tenant", Health);

            await node.On(() =>
                node.Node.StoredKeys("shop").CommitAsync(new KvBatch().Delete("motto")).AsTask()
            );
            await _sim.Loop.DelayAsync(70);
            Assert.Empty(Health);
        });
    }

    private static TestApp Version(int partitions, string pattern) =>
        new TestApp("shop") { Partitions = partitions }
            .Function("f", f => f.Rpc().Writes(pattern), _ => Task.CompletedTask)
            .With("f", f => f with { Kvs = [f.Kvs[0] with { PartitionPlaceholder = 0 }] });

    private async Task UpdateAsync(uint node, TestApp version)
    {
        await _sim.StopAsync(node);
        _sim.OwnApps[node] = [version];
        await _sim.BootAsync(node);
        await _sim.Loop.DelayAsync(30);
    }
}
