using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster.Moves;

/// <summary>
/// Nodes that restart with an empty disk, an old copy of it, or the disk of another cluster. All
/// acknowledged data must exist, or the node must report that it is missing. Other nodes must not
/// delete their data.
/// </summary>
public sealed class LostDataTests
{
    private const int Apps = 40;

    [Fact]
    [ExpectsLog(LogId.MoveFailed, LogId.MapRestored)]
    public void Nodes_restore_the_placement_map_after_the_metadata_disk_is_lost()
    {
        var sim = Cluster();
        sim.Run(async () =>
        {
            await FillAsync(sim);
            sim.Crash(1);
            sim.LoseDisk(1);
            await sim.BootAsync(1);
            await ReadAllAsync(sim);

            // Moves work with the restored placement map.
            await sim.JoinAsync(5);
            await ShardMoveTests.BalancedAsync(sim, 2, 3, 4, 5);
            await ReadAllAsync(sim);
            await LeaveAsync(sim, 3);
            await ShardMoveTests.BalancedAsync(sim, 2, 4, 5);
            await ReadAllAsync(sim);
        });
    }

    [FullRunFact]
    [ExpectsLog(LogId.DeploymentRestored, LogId.MapRestored)]
    public void Deployed_apps_are_restored_after_the_metadata_disk_is_lost()
    {
        var sim = Cluster();
        sim.Depots = true;
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[2], Version(1));
            await sim.DeployAsync(sim.Nodes[2], Version(2));
            sim.Crash(1);
            sim.LoseDisk(1);
            await sim.BootAsync(1);
            await sim.UntilAsync(() =>
                sim.Nodes[1].Node.Catalog.Current.Apps.ContainsKey("deployed")
            );
            var newcomer = await sim.JoinAsync(4);
            Assert.Equal("v2", (await newcomer.CallAsync("deployed/tell")).Text);

            // Further deployments succeed.
            await sim.DeployAsync(sim.Nodes[3], Version(3));
            foreach (var node in sim.Nodes.Values)
            {
                Assert.Equal("v3", (await node.CallAsync("deployed/tell")).Text);
            }
        });
    }

    [FullRunFact]
    [ExpectsLog(LogId.MoveFailed, LogId.MapMerged)]
    public void An_old_placement_map_from_a_metadata_backup_is_merged_with_newer_maps()
    {
        var sim = Cluster();
        sim.Run(async () =>
        {
            await sim.Loop.DelayAsync(1);
            Assert.Equal(3, sim.Nodes[1].Node.Cluster!.Moves!.Follower.Members.Count);
            var backup = sim.CopyDisk(1);
            await FillAsync(sim);
            sim.Crash(1);
            sim.SetDisk(1, backup);
            await sim.BootAsync(1);
            await sim.UntilAsync(() =>
                sim.Nodes[1].Node.Cluster!.Moves!.Follower.Members.Count == 4
            );
            await ShardMoveTests.BalancedAsync(sim, 2, 3, 4);
            await ReadAllAsync(sim);
            await LeaveAsync(sim, 2);
            await ShardMoveTests.BalancedAsync(sim, 3, 4);
            await ReadAllAsync(sim);
        });
    }

    [FullRunFact]
    [ExpectsLog(LogId.MapRestored)]
    public void A_cluster_restarted_without_its_metadata_waits_for_all_of_its_nodes()
    {
        var sim = Cluster();
        sim.Run(async () =>
        {
            await FillAsync(sim);
            foreach (var id in sim.Nodes.Keys.ToList())
            {
                sim.Crash(id);
            }

            sim.LoseDisk(1);
            var coordinator = await sim.BootAsync(1);
            var follower = coordinator.Node.Cluster!.Moves!.Follower;
            Assert.False(follower.IsSynced);
            Assert.Equal(["2", "3", "4"], follower.Awaited.Select(id => id.ToString()));

            await sim.BootAsync(2);
            await sim.BootAsync(3);
            await sim.BootAsync(4);
            await ReadAllAsync(sim);
        });
    }

    [Fact]
    [ExpectsLog(LogId.DataMissing, LogId.LossAccepted)]
    public void A_worker_restarted_with_an_empty_disk_reports_the_loss_and_rejects_requests()
    {
        var sim = Cluster();
        sim.Run(async () =>
        {
            await FillAsync(sim);
            var (lost, kept) = Split(sim, 2);
            sim.Crash(2);
            sim.LoseDisk(2);
            var node = await sim.BootAsync(2);

            Assert.Equal("store_empty", node.Node.Cluster!.Moves!.Follower.Loss!.Code);
            var refused = await Assert.ThrowsAsync<StorageException>(() =>
                sim.Nodes[3].GetAsync(lost[0], "key")
            );
            Assert.Contains("its data folder is empty", refused.Message, StringComparison.Ordinal);
            Assert.False((await sim.Nodes[3].SetAsync(lost[0], "key", "new")).IsCommitted);
            await ReadAsync(sim, kept);

            // The node serves requests again with its old disk, or after an operator has accepted
            // the loss.
            sim.Crash(2);
            sim.AcceptsLoss.Add(2);
            await sim.BootAsync(2);
            sim.AcceptsLoss.Clear();
            await ReadAsync(sim, kept);
            Assert.Null(await sim.Nodes[3].GetAsync(lost[0], "key"));
            Assert.True((await sim.Nodes[3].SetAsync(lost[0], "key", "new")).IsCommitted);

            sim.Crash(2);
            await sim.BootAsync(2);
            Assert.Equal("new", await sim.Nodes[3].GetAsync(lost[0], "key"));
        });
    }

    [FullRunTheory]
    [InlineData(true)]
    [InlineData(false)]
    [ExpectsLog(LogId.DataMissing)]
    public void A_worker_restarted_with_an_old_disk_copy_reports_the_loss_and_rejects_reads(
        bool hasStartedSince
    )
    {
        var sim = Cluster();
        sim.Run(async () =>
        {
            await FillAsync(sim);
            var copy = sim.CopyDisk(2);
            if (hasStartedSince)
            {
                sim.Crash(2);
                await sim.BootAsync(2);
            }
            else
            {
                await sim.Loop.DelayAsync(120);
            }

            var (own, _) = Split(sim, 2);
            Assert.True((await sim.Nodes[3].SetAsync(own[0], "key", "newer")).IsCommitted);
            sim.Crash(2);
            var right = sim.CopyDisk(2);
            sim.SetDisk(2, copy);
            var node = await sim.BootAsync(2);
            Assert.Equal("store_older", node.Node.Cluster!.Moves!.Follower.Loss!.Code);
            await Assert.ThrowsAsync<StorageException>(() => sim.Nodes[3].GetAsync(own[0], "key"));

            sim.Crash(2);
            sim.SetDisk(2, right);
            await sim.BootAsync(2);
            Assert.Equal("newer", await sim.Nodes[3].GetAsync(own[0], "key"));
        });
    }

    [Fact]
    [ExpectsLog(LogId.LossAccepted)]
    public void Messages_from_a_worker_restarted_with_an_empty_disk_are_delivered()
    {
        var sim = Cluster();
        var heard = sim.App("heard");
        heard.Function(
            "note",
            f => f.OnMessage().Writes("said_{}"),
            call => call.SetAsync("said_" + call.Text, "yes")
        );
        sim.Run(async () =>
        {
            // The sender's partition is owned by the node that loses its disk, and the receiver's
            // by another one.
            await FillAsync(sim);
            var home = sim.OwnerOf("heard") == 2 ? 3u : 2u;
            var sender = Split(sim, home).Own[0];
            for (var i = 0; i < 50; i++)
            {
                await SendAsync(sim, sender, "before" + i);
            }

            await sim.DrainedAsync();
            sim.Crash(home);
            sim.LoseDisk(home);
            sim.AcceptsLoss.Add(home);
            await sim.BootAsync(home);
            for (var i = 0; i < 20; i++)
            {
                await SendAsync(sim, sender, "after" + i);
            }

            await sim.DrainedAsync();
            for (var i = 0; i < 20; i++)
            {
                Assert.Equal("yes", await sim.Nodes[1].GetAsync("heard", "said_after" + i));
            }
        });
    }

    [FullRunFact]
    [ExpectsLog(LogId.MoveFailed, LogId.LossAccepted, LogId.CopyKept)]
    public void The_source_keeps_its_copy_of_a_moved_shard_if_the_new_owner_lost_the_data()
    {
        var sim = Cluster();
        sim.Run(async () =>
        {
            await FillAsync(sim);
            // Node 3 crashes before it has deleted the data that it has moved to node 5.
            sim.DiesAt = static (id, step) => id == 3 && step == MoveStep.MapChanged;
            await sim.JoinAsync(5);
            await sim.UntilAsync(() => !sim.IsAlive(3));
            sim.DiesAt = null;

            // Node 5 loses its disk. Node 3 must keep the only remaining copy.
            sim.Crash(5);
            sim.LoseDisk(5);
            sim.AcceptsLoss.Add(5);
            await sim.BootAsync(5);
            var node = await sim.BootAsync(3);
            await sim.Loop.DelayAsync(30);
            var kept = node.Node.Cluster!.Moves!.Copies.Kept.Single(copy => copy.Value.Value == 5);
            Assert.Contains(kept.Key, node.Engine.Partitions);
        });
    }

    private static TestApp Version(int number) =>
        new TestApp("deployed").Answers(
            "tell",
            f => f.Rpc().Reads("version-" + number),
            _ =>
                ValueTask.FromResult(
                    InvocationResult.Completed(System.Text.Encoding.UTF8.GetBytes("v" + number))
                )
        );

    /// <summary>
    /// Creates a cluster in which node 1 holds only the metadata, and node 4 has joined.
    /// </summary>
    private static ClusterSim Cluster()
    {
        var sim = new ClusterSim { Moves = true };
        sim.SetRoles(1, NodeRoles.Meta | NodeRoles.Master);
        return sim;
    }

    private static async Task FillAsync(ClusterSim sim)
    {
        await sim.JoinAsync(4);
        await ShardMoveTests.BalancedAsync(sim, 2, 3, 4);
        for (var i = 0; i < Apps; i++)
        {
            Assert.True(
                (await sim.Nodes[1].SetAsync("app-" + i, "key", "of app-" + i)).IsCommitted
            );
        }
    }

    private static Task ReadAllAsync(ClusterSim sim) =>
        ReadAsync(sim, [.. Enumerable.Range(0, Apps).Select(i => "app-" + i)]);

    private static async Task ReadAsync(ClusterSim sim, List<string> apps)
    {
        foreach (var app in apps)
        {
            Assert.Equal("of " + app, await sim.Nodes[1].GetAsync(app, "key"));
        }
    }

    /// <summary>Returns the apps that a node owns, and the others.</summary>
    private static (List<string> Own, List<string> Others) Split(ClusterSim sim, uint id)
    {
        var apps = Enumerable
            .Range(0, Apps)
            .Select(i => "app-" + i)
            .ToLookup(app => sim.OwnerOf(app));
        return ([.. apps[id]], [.. apps.Where(group => group.Key != id).SelectMany(app => app)]);
    }

    private static async Task SendAsync(ClusterSim sim, string from, string text)
    {
        var batch = new KvBatch().Enqueue("heard/note", System.Text.Encoding.UTF8.GetBytes(text));
        var result = await sim.Nodes[1]
            .On(async () => await sim.Nodes[1].Store(from).CommitAsync(batch));
        Assert.True(result.IsCommitted, result.Reason);
    }

    private static async Task LeaveAsync(ClusterSim sim, uint id)
    {
        var node = sim.Nodes[1];
        await node.On(async () =>
        {
            await node.Node.Cluster!.Moves!.Departure.LeaveAsync(new NodeId(id), default);
            return true;
        });
    }
}
