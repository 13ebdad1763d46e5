using System.Text;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

/// <summary>An app that counts its orders by events, and checks of its count.</summary>
internal static class CountedOrders
{
    /// <summary>
    /// Creates an app that counts its orders, and may do so only on nodes that do not own its
    /// partition.
    /// </summary>
    public static (uint Home, uint[] Away) Shop(
        ClusterSim sim,
        Func<ScriptCall, Task> meanwhile,
        Action<FunctionBuilder>? declare = null
    )
    {
        Orders(sim, meanwhile, declare);
        var home = sim.OwnerOf("shop");
        uint[] away = [.. sim.File.Select(node => node.Id.Value).Where(id => id != home)];
        sim.Apps[0].On("count", new() { NodeIds = [.. away.Select(id => (int)id)] });
        return (home, away);
    }

    public static TestApp Orders(
        ClusterSim sim,
        Func<ScriptCall, Task> meanwhile,
        Action<FunctionBuilder>? declare = null
    ) =>
        sim.App("shop")
            .Function(
                "count",
                f =>
                {
                    f.Reads("order_{}").OnSet("order_{}").Reads("count").Writes("count");
                    declare?.Invoke(f);
                },
                async call =>
                {
                    var before = int.Parse(await call.GetAsync("count") ?? "0");
                    await meanwhile(call);
                    await call.SetAsync("count", (before + 1).ToString());
                }
            );

    /// <summary>Writes orders in one commit, or one after the other with pauses.</summary>
    public static async Task OrderAsync(
        ClusterSim sim,
        int count,
        string prefix = "",
        double gap = 0
    )
    {
        var node = sim.Nodes[sim.OwnerOf("shop")];
        var batch = new KvBatch();
        for (var i = 0; i < count; i++)
        {
            batch.Set("order_" + prefix + i, Encoding.UTF8.GetBytes("x"));
            if (gap > 0)
            {
                await node.SetAsync("shop", "order_" + prefix + i, "x");
                await sim.Loop.DelayAsync(gap);
            }
        }

        if (gap == 0)
        {
            var written = await node.On(async () => await node.Store("shop").CommitAsync(batch));
            Assert.True(written.IsCommitted, written.Reason);
        }
    }

    /// <summary>
    /// Checks that each order is counted exactly once, and that the count stays the same.
    /// </summary>
    public static async Task CountedAsync(ClusterSim sim, int count, ClusterSimNode? at = null)
    {
        at ??= sim.Nodes.Values.First();
        var value = default(string);
        for (var tries = 0; tries < 600 && value != count.ToString(); tries++)
        {
            value = await at.GetAsync("shop", "count");
            await sim.Loop.DelayAsync(0.1);
        }

        Assert.Equal(count.ToString(), value);
        await sim.Loop.DelayAsync(1);
        Assert.Equal(count.ToString(), await at.GetAsync("shop", "count"));
    }
}
