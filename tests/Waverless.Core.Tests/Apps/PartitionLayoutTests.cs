using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Apps;

/// <summary>No version is deployed that would not find the data of its app.</summary>
public sealed class PartitionLayoutTests
{
    private readonly Sim _sim = new();

    [Theory]
    [InlineData(1, 16, 0)]
    [InlineData(16, 1, 0)]
    [InlineData(16, 32, 0)]
    [InlineData(16, 16, 1)]
    public void A_version_that_would_not_find_existing_keys_is_rejected(
        int before,
        int after,
        int placeholder
    )
    {
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(before, 0));
            await FillAsync(node.Store("shop"));

            var rejected = await Assert.ThrowsAsync<AppRejectedException>(() =>
                DeployAsync(node, Version(after, placeholder))
            );

            Assert.Equal(AppRejectionCode.ManifestInvalid, rejected.Code);
            Assert.Contains($"stored with 'partition: {before}'", rejected.Message, default);
            Assert.Contains($"version has 'partition: {after}'", rejected.Message, default);
            Assert.Contains("Keep the old settings", rejected.Message, default);
            Assert.Contains("another app name", rejected.Message, default);
            Assert.Equal("x", await node.Store("shop").GetTextAsync("cart_7_tea"));
            Assert.Equal(before, node.Node.Catalog.Current.Apps["shop"].Manifest.Partitions);
        });
    }

    [Fact]
    public void The_message_names_a_changed_placeholder()
    {
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(16, 0));
            await FillAsync(node.Store("shop"));
            var rejected = await Assert.ThrowsAsync<AppRejectedException>(() =>
                DeployAsync(node, Version(16, 1))
            );
            Assert.Contains("'partition: 0' for the keys 'cart_{}_{}'", rejected.Message, default);
            Assert.Contains("'partition: 1' for the keys 'cart_{}_{}'", rejected.Message, default);
        });
    }

    [Fact]
    public void An_app_without_data_may_change_its_partitions()
    {
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(16, 0));
            await FillAsync(node.Store("shop"));
            await node.Store("shop").SetTextAsync("other", "x");
            for (var i = 0; i < 20; i++)
            {
                await node.Store("shop").DeleteAsync($"cart_{i}_tea");
            }

            await DeployAsync(node, Version(32, 1));
            Assert.Equal("x", await node.Store("shop").GetTextAsync("other"));
        });
    }

    [Fact]
    public void A_new_pattern_without_keys_may_select_a_partition()
    {
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(16, 0));
            await FillAsync(node.Store("shop"));
            await DeployAsync(node, WithOrders());
            Assert.Equal("x", await node.Store("shop").GetTextAsync("cart_7_tea"));
        });
    }

    [Fact]
    public void Keys_of_a_removed_function_are_readable_after_the_function_is_restored()
    {
        _sim.Run(async () =>
        {
            var node = await BootAsync(WithOrders());
            for (var i = 0; i < 20; i++)
            {
                await node.Store("shop").SetTextAsync($"order_{i}", "x");
            }

            await DeployAsync(node, Version(16, 0));
            await DeployAsync(node, WithOrders());
            Assert.Equal("x", await node.Store("shop").GetTextAsync("order_7"));
        });
    }

    [Fact]
    public void A_changed_version_is_rejected_at_the_next_start_too()
    {
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(16, 0));
            await FillAsync(node.Store("shop"));
            node.Crash();

            await Assert.ThrowsAsync<AppRejectedException>(() => BootAsync(Version(32, 0)));

            node = await BootAsync(Version(16, 0));
            Assert.Equal("x", await node.Store("shop").GetTextAsync("cart_7_tea"));
        });
    }

    [Fact]
    public void Data_that_is_older_than_the_stored_settings_does_not_prevent_a_start()
    {
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(16, 0));
            await FillAsync(node.Store("shop"));
            node.Crash();
            _sim.Layouts = new MemoryPartitionLayouts();
            await BootAsync(Version(32, 0));
        });
    }

    [Fact]
    public void A_cluster_rejects_a_version_that_would_not_find_the_keys_stored_on_any_node()
    {
        var sim = new ClusterSim { Depots = true, TriesVersions = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(16, 0));
            var store = sim.Nodes[1].Store("shop");
            await sim.Nodes[1].Scheduler.Start(() => FillAsync(store));
            foreach (var node in sim.Nodes.Values)
            {
                var rejected = await Assert.ThrowsAsync<AppRejectedException>(() =>
                    sim.DeployAsync(node, Version(32, 0))
                );
                Assert.Contains("'partition: 32'", rejected.Message, default);
            }

            Assert.All(
                sim.Nodes.Values,
                node => Assert.Equal(16, node.Node.Catalog.Current.Apps["shop"].Manifest.Partitions)
            );
        });
    }

    [Fact]
    public void A_cluster_rejects_a_changed_partition_count_while_a_node_is_down()
    {
        var sim = new ClusterSim { Depots = true, TriesVersions = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(16, 0));
            sim.Crash(3);
            var rejected = await Assert.ThrowsAsync<AppRejectedException>(() =>
                sim.DeployAsync(sim.Nodes[2], Version(32, 0))
            );
            Assert.Contains("could not be checked", rejected.Message, default);
            await sim.BootAsync(3);
            await sim.DeployAsync(sim.Nodes[2], Version(32, 0));
        });
    }

    [Fact]
    public void A_new_app_with_partitions_is_deployed_while_a_node_is_down()
    {
        var sim = new ClusterSim { Depots = true, TriesVersions = true };
        sim.Run(async () =>
        {
            sim.Crash(sim.OwnerOf("shop") is 1 ? 2u : sim.OwnerOf("shop"));
            await sim.DeployAsync(sim.Nodes[1], Version(16, 0));
            Assert.Equal(16, sim.Nodes[1].Node.Catalog.Current.Apps["shop"].Manifest.Partitions);
        });
    }

    [Fact]
    public void Functions_with_partitions_are_added_and_removed_while_a_node_is_down()
    {
        var sim = new ClusterSim { Depots = true, TriesVersions = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(16, 0));
            sim.Crash(sim.OwnerOf("shop") is 3 ? 2u : 3u);
            await sim.DeployAsync(sim.Nodes[1], WithOrders());
            await sim.DeployAsync(sim.Nodes[1], Version(16, 0));
            Assert.Single(sim.Nodes[1].Node.Catalog.Current.Apps["shop"].Manifest.Functions);
        });
    }

    [Fact]
    public void A_cluster_node_does_not_start_with_settings_that_miss_the_data_of_other_nodes()
    {
        var sim = new ClusterSim();
        sim.Apps.Add(Version(1, 0));
        sim.Run(async () =>
        {
            var home = sim.OwnerOf("shop");
            var other = sim.Other(home).Id;
            await sim.Nodes[home].Scheduler.Start(() => FillAsync(sim.Nodes[home].Store("shop")));
            await sim.StopAsync(other);
            sim.Apps[0] = Version(16, 0);
            await Assert.ThrowsAsync<AppRejectedException>(() => sim.BootAsync(other));
        });
    }

    private static async Task FillAsync(IKvStore store)
    {
        for (var i = 0; i < 20; i++)
        {
            await store.SetTextAsync($"cart_{i}_tea", "x");
        }
    }

    private static TestApp Version(int partitions, int placeholder)
    {
        var app = new TestApp("shop") { Partitions = partitions };
        app.Function("put", f => f.Rpc().Writes("cart_{}_{}"), _ => Task.CompletedTask);
        return partitions == 1
            ? app
            : app.With(
                "put",
                function =>
                    function with
                    {
                        Kvs =
                        [
                            .. function.Kvs.Select(grant =>
                                grant with
                                {
                                    PartitionPlaceholder = placeholder,
                                }
                            ),
                        ],
                    }
            );
    }

    /// <summary>Returns a version with a further function that uses keys of its own.</summary>
    private static TestApp WithOrders() =>
        Version(16, 0).Function("add", f => f.Rpc().Writes("order_{}"), _ => Task.CompletedTask);

    private Task<SimNode> BootAsync(TestApp app)
    {
        _sim.Apps.Clear();
        _sim.Apps.Add(app);
        return _sim.BootAsync();
    }

    private Task<DeployedApp> DeployAsync(SimNode node, TestApp app) =>
        node.Node.Deployer.DeployAsync(_sim.Runtime.Version(app), default);
}
