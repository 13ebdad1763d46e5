using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;
using Waverless.Tenancy;
using Waverless.Timers;

namespace Waverless.Repartitioning;

/// <summary>Keys that the old version writes during a rolling update.</summary>
public sealed class LateKeyTests
{
    private ClusterSim _sim = new(1, 2, loop => new SimDatabase(loop));

    private string Health =>
        string.Concat(
            _sim.Nodes.Values.SelectMany(node => node.Node.Health.Failing).Select(work => work.Text)
        );

    [FullRunTheory]
    [InlineData(true)]
    [InlineData(false)]
    [ExpectsLog(Faults.Peers)]
    public void A_key_of_a_new_rule_is_reported_and_one_partition_repairs_it(bool hasDatabase)
    {
        _sim = hasDatabase ? _sim : new(1, 2);
        _sim.Apps.Add(Version(4, "cart_{}"));
        _sim.Run(async () =>
        {
            await UpdateAsync(1, Version(4, "order_{}"));

            var written = await WriteAsync(2);
            Assert.Equal(hasDatabase, written.IsCommitted);
            if (!hasDatabase)
            {
                // Only a call that the owner began before an upload can write such a key.
                Assert.True((await WriteAsync(1)).IsCommitted);
                await UpdateAsync(1, Version(4, "order_{}"));
            }

            await UpdateAsync(2, Version(4, "order_{}"));
            Assert.Contains("'order_7' in partition 0", Health);

            await UpdateAsync(1, Version(4, "order_{}"));
            await UpdateAsync(2, Version(4, "order_{}"));
            Assert.Contains("'order_7' in partition 0", Health);

            foreach (var partitions in new[] { 1, 4 })
            {
                await UpdateAsync(1, Version(partitions, "order_{}"));
                await UpdateAsync(2, Version(partitions, "order_{}"));
            }

            Assert.Equal("late", await _sim.Nodes[1].GetAsync("shop", "order_7"));
            Assert.Empty(Health);
        });
    }

    [FullRunFact]
    public void A_key_without_a_tenant_is_reported_until_it_is_deleted()
    {
        _sim.Apps.Add(Version(1, "cart_{}"));
        _sim.Run(async () =>
        {
            _sim.Tenants = new TenantContexts(new());
            await UpdateAsync(1, Version(4, "cart_{}"));
            var node = _sim.Nodes[1];
            var timer = new NamedTimer("t", "f", FunctionTimer.Every(TimeSpan.FromDays(1)));
            var early = await node.On(() =>
                node.Node.Timers("shop").ForKey("a").SetAsync(timer).AsTask()
            );
            Assert.Contains("partitioned by tenant", early.Reason);
            await _sim.Nodes[2].SetAsync("shop", "motto", "late");
            await UpdateAsync(2, Version(4, "cart_{}"));
            await UpdateAsync(1, Version(4, "cart_{}"));
            node = _sim.Nodes[1];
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

    // Commits as a host that has not read the new rule.
    private Task<CommitResult> WriteAsync(uint id)
    {
        var (node, commit) = (_sim.Nodes[id], LayoutStore.NewCommit());
        commit.Put("order_7"u8, "late"u8);
        commit.Stamp(default, node.Node.Commits.NowMs, 0);
        return node.On(() =>
            node.Node.Commits.Engine.CommitAsync(new("shop", 0), commit, default).AsTask()
        );
    }

    private async Task UpdateAsync(uint node, TestApp version)
    {
        await _sim.StopAsync(node);
        _sim.OwnApps[node] = [version];
        await _sim.BootAsync(node);
        await _sim.Loop.DelayAsync(30);
    }
}
