using Waverless.Apps;
using Waverless.Diagnostics;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Timers;

namespace Waverless.Flow;

/// <summary>A full backlog refuses only its own fairness key or paused function.</summary>
public sealed class BacklogQuotaTests
{
    private static readonly RuleScope Work = new("app", "work", null);
    private static readonly Rule Paused = new(true, null, null);

    private readonly Sim _sim = new()
    {
        Settings = new() { BacklogSoftMax = 10, BacklogHardMax = 10_000 },
    };
    private int _runs;
    private int _others;

    public BacklogQuotaTests() =>
        _sim.App("app")
            .Function("work", f => f.OnMessage().OnSet("k_{}"), _ => Task.FromResult(_runs++))
            .Function("other", f => f.OnMessage(), _ => Task.FromResult(_others++))
            .Function(
                "fan",
                f => f.OnMessage().Rpc().Sends("app/work"),
                async call => await call.CommitAsync(Messages("work", null, 500))
            )
            .Answers("nest", f => f.OnMessage(), async call => await call.CallAsync("app/fan"));

    [Theory]
    [InlineData("big", "the key 'big' has 10 events for 'app/work', and its quota is 10")]
    [InlineData(null, "'app/work' is paused with 10 events")]
    public void A_full_backlog_refuses_no_other_work_also_after_a_restart(
        string? key,
        string reason
    ) =>
        _sim.Run(async () =>
        {
            var (node, paused) = (await _sim.BootAsync(), Work with { Key = key });
            await SetAsync(node.Node, paused, Paused);
            Assert.Equal(10, await FillAsync(node.Store("app"), key));
            node.Crash();
            node = await _sim.BootAsync();
            await _sim.DelayAsync(1);

            using var metrics = new MetricSums(_sim.Meters);
            var store = node.Store("app");
            var refused = await store.CommitAsync(
                new KvBatch { FairnessKey = key }.Set("k_1", "x"u8)
            );
            Assert.Equal(CommitRejection.Overloaded, refused.Rejection);
            Assert.Contains(reason, refused.Reason, StringComparison.Ordinal);
            Assert.Null(await store.GetTextAsync("k_1"));
            var call = await node.Node.Invoker.InvokeAsync(new("app/nest") { FairnessKey = key });
            Assert.Equal(InvocationStatus.QueueFull, call.Status);
            Assert.Equal(2, metrics["waverless.event.quota_rejections app work"]);

            var timer = new NamedTimer(
                "t",
                "other",
                FunctionTimer.Once(DateTimeOffset.UnixEpoch.AddDays(1))
            );
            await store.CommitAsync(Messages("other", key).SetTimer(timer));
            await store.CommitAsync(Messages("work", "small"));
            await node.CallAsync("app/other");
            await _sim.UntilAsync(() => _others == 3);
            await SetAsync(node.Node, paused, default);
            await node.DrainedAsync("app");
            Assert.Equal(11, _runs);
        });

    [Fact]
    public void Events_send_beyond_the_quota_until_their_key_is_refused_for_the_whole_app() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var store = node.Store("app");
            await SetAsync(node.Node, Work, Paused);
            await store.CommitAsync(
                Messages("fan", "big", 2).Enqueue("nest", [], TimeSpan.FromSeconds(1))
            );
            await _sim.UntilAsync(() => node.Node.Backlog.Of("app") == 1_500);

            Assert.False((await store.CommitAsync(Messages("fan", "big"))).IsCommitted);
            Assert.True((await store.CommitAsync(Messages("fan", "small"))).IsCommitted);
            await SetAsync(node.Node, Work, default);
            await node.DrainedAsync("app");
            Assert.Equal(2_000, _runs);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_backlog_of_a_pause_refuses_no_work_after_the_resume(bool restarts)
    {
        _sim.App("slow")
            .Function("work", f => f.OnMessage().Concurrency(1), _ => _sim.Loop.DelayAsync(1));
        _sim.Run(async () =>
        {
            var (node, work) = (await _sim.BootAsync(), Work with { App = "slow" });
            await SetAsync(node.Node, work, Paused);
            await node.Store("slow").CommitAsync(Messages("work", null, 30));
            await SetAsync(node.Node, work, default);
            if (restarts)
            {
                node.Crash();
                node = await _sim.BootAsync();
            }

            await _sim.Loop.DelayAsync(2.5);

            Assert.True(node.Node.Backlog.HasRoomForDeadlines("slow"));
            Assert.Equal(10, await FillAsync(node.Store("slow"), null));
            await _sim.Loop.DelayAsync(60);
            Assert.Equal(10, await FillAsync(node.Store("slow"), null));
        });
    }

    [FullRunTheory]
    [InlineData(10)]
    [InlineData(20_000)]
    [ExpectsLog(LogId.TooManyKeys)]
    public void Messages_that_each_have_their_own_partition_key_fill_the_backlog_of_the_app(int max)
    {
        var sim = new Sim { Settings = new() { BacklogSoftMax = max } };
        sim.App("app")
            .Function("work", f => f.OnMessage().Concurrency(1), _ => sim.Loop.DelayAsync(20))
            .Partitions = 2;
        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            await node.Store("app").CommitAsync(Messages("work", "big", 2 * Math.Min(max, 100)));
            foreach (var keys in Enumerable.Range(1, max - 1).Chunk(500))
            {
                var batch = new KvBatch();
                Array.ForEach(
                    keys,
                    key => batch.Enqueue("work", [], new MessageOptions { PartitionKey = $"{key}" })
                );
                Assert.True((await node.Store("app").CommitAsync(batch)).IsCommitted);
            }

            await sim.Loop.DelayAsync(5);
            Assert.Equal(0, await FillAsync(node.Store("app"), "new"));
            node.Crash();
        });
    }

    [Fact]
    public void An_event_with_an_injected_store_passes_a_remote_quota_but_not_the_limit_of_the_app()
    {
        var sim = new ClusterSim { Settings = new() { BacklogSoftMax = 10 } };
        sim.App("app").Function("work", f => f.OnMessage(), _ => sim.Loop.DelayAsync(20));
        sim.Run(async () =>
        {
            var node = sim.Other(sim.OwnerOf("app"));
            await sim.ConvergedAsync();
            var accepted = await node.On(async () =>
            {
                AmbientContext.Enter(new() { FollowsEvent = true });
                return (
                    await FillAsync(node.Store("app"), "big"),
                    await FillAsync(node.Store("app"), null)
                );
            });
            Assert.Equal((100, 9), accepted);
        });
    }

    [Fact]
    public void Many_keys_leave_half_of_the_hard_limit_to_functions() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await SetAsync(node.Node, Work, Paused);
            for (var key = 0; key < 7; key++)
            {
                var result = await node.Store("app").CommitAsync(Messages("work", $"{key}", 1_000));
                Assert.Equal(key < 5, result.IsCommitted);
            }
        });

    [Fact]
    public void A_report_has_the_fullest_keys_up_to_its_limit() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await SetAsync(node.Node, Work, Paused);
            for (var key = 0; key < 1_100; key++)
            {
                await node.Store("app")
                    .CommitAsync(Messages("work", $"{key}", key == 1_050 ? 2 : 1));
            }

            var report = node.Node.Quotas.Report(nodes: 3);
            Assert.Equal((BacklogQuotas.ReportedKeysMax, "1050"), (report.Count, report[0].Key));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(FunctionLimits.BacklogPerKeyMax + 1)]
    public void A_quota_outside_its_range_is_refused(int quota) =>
        Assert.ThrowsAny<ArgumentException>(() =>
            _sim.App("bad").Function("f", f => f.BacklogPerKey(quota), _ => Task.CompletedTask)
        );

    [Fact]
    public void A_quota_holds_for_senders_on_other_nodes_and_over_all_partitions()
    {
        var sim = new ClusterSim { Settings = new() { BacklogPerKeyMax = 20 } };
        sim.App("app").Function("work", f => f.OnMessage(), _ => Task.CompletedTask).Partitions =
            16;
        sim.Run(async () =>
        {
            var node = sim.Other(sim.OwnerOf("app"));
            await sim.ConvergedAsync();
            await node.On(async () =>
            {
                var (store, accepted) = (node.Store("app"), 0);
                await SetAsync(node.Node, Work, Paused);
                await SetAsync(node.Node, Work with { Key = "wide" }, new(false, null, 40));
                Assert.Equal(20, await FillAsync(store, "narrow"));
                for (var sent = 0; sent < 100; sent++)
                {
                    var options = new MessageOptions
                    {
                        FairnessKey = "wide",
                        PartitionKey = $"{sent}",
                    };
                    accepted += (
                        await store.EnqueueTextAsync("work", "", options).OrRefusalAsync()
                    ).IsCommitted
                        ? 1
                        : 0;
                    await sim.Loop.DelayAsync(0.1);
                }

                Assert.InRange(accepted, 40, 44);
                await SetAsync(node.Node, Work, default);
                await sim.DrainedAsync();
                await sim.Loop.DelayAsync(0.5);
                Assert.True((await store.CommitAsync(Messages("work", "narrow"))).IsCommitted);
                return accepted;
            });
        });
    }

    private static Task<uint[]> SetAsync(Node node, RuleScope scope, Rule rule) =>
        node.RuleStore.ChangeAsync(scope, _ => rule, default);

    private static KvBatch Messages(string function, string? key, int count = 1) =>
        Enumerable
            .Range(0, count)
            .Aggregate(
                new KvBatch { FairnessKey = key },
                (batch, _) => batch.Enqueue(function, [])
            );

    private static async Task<int> FillAsync(IKvStore store, string? key)
    {
        var count = 0;
        while (count < 100 && (await store.CommitAsync(Messages("work", key))).IsCommitted)
        {
            count++;
        }

        return count;
    }
}
