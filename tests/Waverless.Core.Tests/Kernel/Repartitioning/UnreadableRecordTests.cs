using Waverless.Events;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Timers;

namespace Waverless.Repartitioning;

/// <summary>Records that a node cannot decode stay, and show in health.</summary>
public sealed class UnreadableRecordTests
{
    private readonly ClusterSim _sim = new(1, 1) { Depots = true };

    public UnreadableRecordTests() => _sim.Apps.Add(Version(1));

    private string Health =>
        string.Concat(_sim.Nodes[1].Node.Health.Failing.Select(work => work.Text));

    [FullRunFact]
    [ExpectsLog(LogId.EventUnreadable)]
    public void An_event_shows_in_health_and_holds_a_repartitioning_that_can_be_cancelled() =>
        _sim.Run(async () =>
        {
            await _sim.Nodes[1].SetAsync("shop", "cart_7", "v");
            var revision = await CommitAsync(
                "shop",
                commit =>
                    commit.AddEvent(
                        EventCondition.Always,
                        default,
                        null,
                        "f"u8,
                        EventState.Ready,
                        0,
                        0,
                        new() { Kind = (EventKind)99 }
                    )
            );
            await RestartAsync(4);
            Assert.Contains("An event of 'f' is damaged", Health);
            Assert.Equal(
                LayoutStep.Prepare,
                Assert.Single(_sim.Nodes[1].Node.Layouts.Changes).Step
            );
            Assert.Equal("v", await _sim.Nodes[1].GetAsync("shop", "cart_7"));

            await RestartAsync(1);
            Assert.Empty(_sim.Nodes[1].Node.Layouts.Changes);
            Assert.StartsWith("Reading the events of function 'f'", Health);

            await CommitAsync(
                "shop",
                commit => commit.Complete("f"u8, EventState.Ready, new(0, 0, revision, 0))
            );
            await _sim.Loop.DelayAsync(35);
            Assert.Empty(Health);
        });

    [Theory]
    [InlineData(EventState.Ready, null)]
    [InlineData(EventState.Due, null)]
    [InlineData(EventState.Delayed, null)]
    [InlineData(EventState.Dead, null)]
    [InlineData(EventState.Ready, "other")]
    [ExpectsLog(LogId.EventUnreadable)]
    public void Each_event_can_be_dropped_with_the_id_in_health(EventState state, string? target) =>
        _sim.Run(async () =>
        {
            var dueMs = state is EventState.Due or EventState.Delayed ? 7 : 0;
            PartitionId? to = target is null ? null : new(target, 0);
            await _sim.Nodes[1].SetAsync("shop", "cart_7", "v");
            await CommitAsync("shop", Add);
            await CommitAsync("shop", Add);
            await RestartAsync(1);

            var node = _sim.Nodes[1];
            for (var round = 0; round < 2; round++)
            {
                Assert.True(
                    DeadLetterId.TryParse(Health.Split(' ')[^1].TrimEnd('.', '\''), out var id),
                    Health
                );
                Assert.True(await node.On(() => node.Node.DeadLetters.DropAsync(id).AsTask()));
                Assert.False(await node.On(() => node.Node.DeadLetters.DropAsync(id).AsTask()));
                await _sim.Loop.DelayAsync(12);
            }

            Assert.Empty(Health);

            void Add(Commit commit) =>
                commit.AddEvent(
                    EventCondition.Always,
                    default,
                    to,
                    "f"u8,
                    state,
                    dueMs,
                    0,
                    new() { Kind = (EventKind)99 }
                );
        });

    [FullRunFact]
    [ExpectsLog(LogId.TimerBroken)]
    public void A_timer_holds_a_repartitioning_until_it_is_deleted() =>
        _sim.Run(async () =>
        {
            await _sim.Nodes[1].SetAsync("shop", "cart_7", "v");
            await CommitAsync(
                "shop",
                commit =>
                    commit.Put(TimerKeys.TimerOf("t", isDeclared: false), [99], KeyArea.System)
            );
            await RestartAsync(4);
            Assert.Contains("Timer 't' is damaged", Health);

            var node = _sim.Nodes[1];
            await node.On(() => node.Node.Timers("shop").DeleteAsync("t").AsTask());
            await _sim.Loop.DelayAsync(35);
            Assert.Empty(node.Node.Layouts.Changes);
            Assert.Empty(Health);
        });

    [FullRunFact]
    [ExpectsLog(LogId.CatalogUnreachable)]
    public void An_app_with_a_damaged_catalog_record_shows_in_health_and_counts_as_pending() =>
        _sim.Run(async () =>
        {
            await CommitAsync(PartitionId.MetadataApp, commit => commit.Put("app/other"u8, [255]));
            await RestartAsync(1);

            Assert.Contains("record of app 'other' is damaged", Health);
            Assert.True(_sim.Nodes[1].Node.Member!.MayArrive("other"));
            Assert.False(_sim.Nodes[1].Node.Member!.MayArrive("shop"));
        });

    private static TestApp Version(int partitions) =>
        new TestApp("shop") { Partitions = partitions }
            .Function("f", f => f.Rpc().Writes("cart_{}"), _ => Task.CompletedTask)
            .With("f", f => f with { Kvs = [f.Kvs[0] with { PartitionPlaceholder = 0 }] });

    private async Task<ulong> CommitAsync(string app, Action<Commit> write)
    {
        var (node, commit) = (_sim.Nodes[1], new Commit());
        write(commit);
        commit.Stamp(default, node.Node.Commits.NowMs, 0);
        var result = await node.On(() =>
            node.Node.Commits.Engine.CommitAsync(new(app, 0), commit, default).AsTask()
        );
        Assert.True(result.IsCommitted, result.Reason);
        return result.Revision.Number;
    }

    private async Task RestartAsync(int partitions)
    {
        await _sim.StopAsync(1);
        _sim.OwnApps[1] = [Version(partitions)];
        await _sim.BootAsync(1);
        await _sim.Loop.DelayAsync(35);
    }
}
