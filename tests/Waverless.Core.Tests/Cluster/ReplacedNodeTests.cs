using Waverless.Events;
using Waverless.Kv;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

/// <summary>Two processes with the same node id never serve the same partitions.</summary>
public sealed class ReplacedNodeTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [ExpectsLog(LogId.NodeReplaced)]
    public void A_replaced_process_serves_nothing_and_names_the_fix(uint id)
    {
        var sim = new ClusterSim();
        sim.Run(async () =>
        {
            var older = sim.Nodes[id];
            var later = await sim.BootAgainAsync(id);
            await sim.UntilAsync(() => older.Node.Cluster!.DataAlert is not null);
            await sim.Loop.DelayAsync(1);

            var concern = older.Node.Cluster!.DataAlert!;
            Assert.Equal("node_replaced", concern.Code);
            Assert.Contains("Stop it, or give it another node id.", concern.Text, default);
            Assert.Null(later.Node.Cluster!.DataAlert);

            var apps = Enumerable.Range(0, 100).Select(i => $"app{i}");
            foreach (var app in apps.Where(app => sim.OwnerOf(app) == id))
            {
                Assert.False(older.Node.Cluster!.Owners.IsServed(new PartitionId(app, 0)));
                Assert.True(later.Node.Cluster!.Owners.IsServed(new PartitionId(app, 0)));
            }

            var metadata = new PartitionId(PartitionId.MetadataApp, 0);
            Assert.False(older.Node.Cluster!.Owners.IsServed(metadata));
            Assert.Equal(id == 1, later.Node.Cluster!.Owners.IsServed(metadata));
        });
    }

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(LogId.EventFailed, LogId.NodeReplaced, LogId.DataMissing)]
    public void A_replaced_process_runs_no_more_events(bool movesPartitions)
    {
        var sim = new ClusterSim
        {
            Moves = movesPartitions,
            Settings = new() { AttemptsMax = 100 },
        };
        var name = AppOnNode3(sim);
        sim.App(name)
            .Function("on", f => f.OnSet("in_{}"), _ => throw new IOException("It always fails."));
        sim.Run(async () =>
        {
            var older = sim.Nodes[3];
            await older.On(async () => await older.Store(name).SetTextAsync("in_1", "x"));
            await sim.UntilAsync(() => sim.Attempts.Count > 1);
            await sim.BootAgainAsync(3);
            await sim.UntilAsync(() => older.Node.Cluster!.DataAlert is not null);
            await sim.Loop.DelayAsync(1);

            var attempts = sim.Attempts.Count;
            await sim.Loop.DelayAsync(300);
            Assert.Equal(attempts, sim.Attempts.Count);
            Assert.Equal(0, older.Node.Backlog.Of(name));
        });
    }

    [Fact]
    [ExpectsLog(LogId.NodeReplaced)]
    public void A_commit_that_ends_after_the_replacement_starts_no_event()
    {
        var sim = new ClusterSim();
        var name = AppOnNode3(sim);
        sim.App(name).Function("on", f => f.OnMessage(), _ => Task.CompletedTask);
        sim.Run(async () =>
        {
            var older = sim.Nodes[3];
            await sim.BootAgainAsync(3);
            await sim.UntilAsync(() => older.Node.Cluster!.DataAlert is not null);
            await sim.Loop.DelayAsync(1);

            // The engine was already writing this commit when the process was replaced.
            var result = await older.On(async () =>
                await older.Engine.CommitAsync(new PartitionId(name, 0), CommitWithEvent(), default)
            );
            Assert.True(result.IsCommitted, result.Reason);
            await sim.Loop.DelayAsync(10);
            Assert.Empty(sim.Attempts);
        });
    }

    [Fact]
    [ExpectsLog(LogId.DataMissing, LogId.NodeReplaced)]
    public void A_replaced_process_does_not_register_again()
    {
        var sim = new ClusterSim { Moves = true };
        sim.Run(async () =>
        {
            var older = sim.Nodes[3];
            var later = await sim.BootAgainAsync(3);
            await sim.UntilAsync(() => older.Node.Cluster!.DataAlert is not null);
            await sim.Loop.DelayAsync(20);

            var follower = later.Node.Cluster!.Moves!.Follower;
            var greeting = follower.Registration;
            await sim.Loop.DelayAsync(60);
            Assert.Equal(greeting, follower.Registration);
        });
    }

    private static string AppOnNode3(ClusterSim sim) =>
        Enumerable.Range(0, 100).Select(i => $"app{i}").First(app => sim.OwnerOf(app) == 3);

    private static Commit CommitWithEvent()
    {
        var commit = new Commit();
        var record = new EventRecord { Kind = EventKind.Message };
        commit.AddEvent(
            EventCondition.Always,
            default,
            null,
            "on"u8,
            EventState.Ready,
            0,
            EventPosition.NormalPriority,
            record
        );
        return commit;
    }
}
