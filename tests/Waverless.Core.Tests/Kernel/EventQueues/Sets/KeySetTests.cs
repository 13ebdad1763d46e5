using Waverless.Apps;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Events;

/// <summary>Declarations of sets of keys, their cost, and versions of an app without the trigger.</summary>
public sealed class KeySetTests
{
    private readonly Sim _sim = new();
    private readonly List<EventRecord> _runs = [];
    private SimNode _node = null!;

    [Theory]
    [InlineData("kv_all: []}", "has 0 patterns")]
    [InlineData("kv_all: 0}", "a list of indexes")]
    [InlineData("kv_all: [9]}", "an index from 0")]
    [InlineData("count: 2}", "has no effect alone")]
    [InlineData("kv_all: [0, 0]}", "is ambiguous")]
    [InlineData("kv_all: [0, 2]}", "different placeholders")]
    [InlineData("kv_all: [0], count_key: 1}", "different placeholders")]
    [InlineData("kv_all: [0, 1], count: 2}", "expected one pattern")]
    [InlineData("kv_all: [2], count: 2, count_key: 0}", "invalid count")]
    [InlineData("kv_all: [0, 3]}", "own app")]
    [InlineData("kv_all: [0]}, value: at_event", "no single value")]
    [InlineData("kv_all: [0], kv_new: 0}", "Use two functions")]
    [InlineData("kv_all: [0, 1]}", "different partitions")]
    [InlineData("kv_all: [0], count: 2}", "different partitions")]
    public void An_invalid_set_is_rejected_with_the_reason(string condition, string reason) =>
        Assert.Contains(reason, Assert.ThrowsAny<Exception>(() => Read(condition)).Message);

    [Fact]
    public void The_graph_shows_a_set_as_one_trigger()
    {
        var start = Assert.Single(FunctionGraph.Build([Read("kv_all: [2], count_key: 0}")]).Starts);

        Assert.Equal((GraphStartKind.AllKeys, "p_{}_{} (count: a_{})"), (start.Kind, start.On));
    }

    [Fact]
    public void The_builder_rejects_swapped_names_too_many_patterns_and_a_second_set()
    {
        Rejects(f => f.OnAllKeys("a_{x}_{y}", "b_{y}_{x}"));
        Rejects(f => f.OnAllParts("p_{n}_{job}", "n_{job}"));
        Rejects(f => f.OnAllParts("p_{n}", 0));
        Rejects(f => f.OnAllKeys("a").OnAllKeys("b"));
        Rejects(f =>
            f.OnAllKeys([.. Enumerable.Range(0, KeySet.PatternsMax + 1).Select(n => $"k{n}")])
        );

        static void Rejects(Action<FunctionBuilder> declare) =>
            Assert.Throws<ArgumentException>(() =>
                FunctionDeclaration.Begin("app/f", declare).Declare([])
            );
    }

    [FullRunTheory]
    [InlineData(1, 3_000, 3_000)]
    [InlineData(10_000, 20_000, 100_000)]
    public void The_number_of_reads_grows_linearly_with_the_parts(
        int perCommit,
        int quick,
        int full
    ) =>
        _sim.Run(async () =>
        {
            var count = DeepRun.Choose(quick, full);
            await BootAsync(f => f.OnAllParts("p_{}", count));
            foreach (var parts in Enumerable.Range(0, count).Chunk(perCommit))
            {
                Assert.Empty(_runs);
                await WriteAsync([.. parts.Select(n => $"p_{n}")]);
            }

            Assert.Single(_runs);
            Assert.InRange(_node.Engine.Reads, count, 7 * count);
        });

    [Fact]
    public void Keys_count_correctly_after_versions_without_the_trigger() =>
        _sim.Run(async () =>
        {
            Action<FunctionBuilder> waits = f => f.OnAllParts("p_{}_{}", "n_{}");
            await BootAsync(f => f.Rpc());
            await WriteAsync("n_old", "p_old_a", "n_done", "p_done_a", "p_done_b");
            await BootAsync(waits);
            await WriteAsync("p_old_b", "n_lost", "p_lost_a", "n_late");
            Assert.Equal("n_old", TakeRuns());

            await BootAsync(f => f.Rpc());
            await _node
                .Store("app")
                .CommitAsync(new KvBatch().Delete("p_lost_a").Delete("p_old_a"));
            await WriteAsync("p_late_a");
            await BootAsync(waits);
            await WriteAsync("p_lost_b", "p_late_b", "p_old_a", "n_done");

            Assert.Equal("n_done n_late n_old", TakeRuns());
        });

    [Fact]
    public void A_large_update_that_is_interrupted_at_any_commit_starts_no_second_run() =>
        _sim.Run(async () =>
        {
            _sim.Settings = new() { Kv = new() { BatchBytesMax = 8_000 } };
            await BootAsync(f => f.OnAllParts("p_{}", 60));
            var commits = 0;
            var unknown = new CommitResult(CommitStatus.Unknown, default, Reason: "No response.");
            await WriteAsync([.. Enumerable.Range(0, 60).Select(n => $"p_{n}")]);
            _node.Engine.Answer = (_, commit, result) =>
                commit.ConditionCount > 0 && ++commits is 1 or 3 ? unknown : result;

            var swap = new KvBatch();
            for (var n = 0; n < 120; n++)
            {
                _ = n < 60 ? swap.Delete($"p_{n}") : swap.Set($"p_{n}", ""u8);
            }

            Assert.True((await _node.Store("app").CommitAsync(swap)).IsCommitted);
            await _node.DrainedAsync("app");

            Assert.True(commits > 3);
            Assert.Single(_runs);
        });

    [Fact]
    public void The_run_inherits_the_fairness_key_and_priority_of_the_completing_write() =>
        _sim.Run(async () =>
        {
            await BootAsync(f => f.OnAllKeys("a", "b"));
            await WriteAsync("a");

            var options = new MessageOptions
            {
                FairnessKey = "acme",
                Priority = MessagePriority.High,
            };
            await _node.Store("app").EnqueueTextAsync("write", "b", options);
            await _node.DrainedAsync("app");

            var run = Assert.Single(_runs);
            Assert.Equal(
                ("acme", (byte)MessagePriority.High),
                (run.FairnessKey, run.Context.Priority)
            );
        });

    [Fact]
    public void Writes_of_a_host_without_the_trigger_complete_a_set()
    {
        var (sim, runs) = (new ClusterSim(1, 2, loop => new SimDatabase(loop)), 0);
        var function = FunctionRegistration.ForDelegate(
            "app/f",
            () => ++runs,
            f => f.OnAllKeys("a", "b")
        );
        sim.Functions = node => new(node.Id == 1 ? [function] : [], _ => 1);
        sim.Run(async () =>
        {
            await sim.Loop.DelayAsync(10);
            await sim.Nodes[2].SetAsync("app", "a", "");
            await sim.Nodes[2].SetAsync("app", "b", "");
            await sim.Loop.DelayAsync(2);
        });

        Assert.Equal(1, runs);
    }

    [Fact]
    public void The_records_of_a_changed_set_are_deleted_after_a_delay() =>
        _sim.Run(async () =>
        {
            _sim.Settings = new() { UnusedSetDelay = TimeSpan.FromSeconds(20) };
            await BootAsync(f => f.OnAllKeys("a", "b"));
            await WriteAsync("a", "b");
            await BootAsync(f => f.OnAllKeys("a", "c"));
            await WriteAsync("c");
            await _sim.Loop.DelayAsync(19);
            Assert.Equal(6, await CountRecordsAsync(_node.Node.Engine));

            await _sim.Loop.DelayAsync(2);

            Assert.Equal(3, await CountRecordsAsync(_node.Node.Engine));
        });

    [Fact]
    public void A_trigger_that_returns_after_a_crash_in_the_cleanup_counts_correctly() =>
        _sim.Run(async () =>
        {
            _sim.Settings = new() { UnusedSetDelay = TimeSpan.FromSeconds(20) };
            await BootAsync(f => f.OnAllParts("p_{}", 101));
            await WriteAsync([.. Enumerable.Range(0, 100).Select(i => $"p_{i}")]);
            await BootAsync(f => f.OnMessage());
            _node.Engine.Answer = (_, commit, result) =>
                commit.ConditionCount > 1 ? new(CommitStatus.Unknown, default) : result;
            await _sim.Loop.DelayAsync(21);

            await BootAsync(f => f.OnAllParts("p_{}", 101));
            Assert.InRange(await CountRecordsAsync(_node.Node.Engine), 1, 100);
            await WriteAsync("p_1");
            Assert.Empty(_runs);
            await WriteAsync("p_last");
            Assert.Single(_runs);
        });

    [Fact]
    [ExpectsLog(Faults.Peers)]
    public void A_set_keeps_its_records_while_any_host_declares_it()
    {
        var sim = new ClusterSim(1, 2, loop => new SimDatabase(loop));
        sim.Settings = sim.Settings with { UnusedSetDelay = TimeSpan.FromSeconds(20) };
        sim.Functions = node =>
            new(
                [
                    FunctionRegistration.ForDelegate(
                        "app/f",
                        () => 0,
                        f => f.OnAllKeys("a", $"b{node.Id}")
                    ),
                ],
                _ => 1
            );
        sim.Run(async () =>
        {
            await sim.Loop.DelayAsync(10);
            await sim.Nodes[1].SetAsync("app", "b1", "");
            await sim.Nodes[2].SetAsync("app", "b2", "");
            await sim.Loop.DelayAsync(45);
            Assert.Equal(4, await CountRecordsAsync(sim.Nodes[1].Node.Engine));

            await sim.Nodes[2].Node.StopAsync(default);
            await sim.Loop.DelayAsync(90);
            Assert.Equal(2, await CountRecordsAsync(sim.Nodes[1].Node.Engine));
        });
    }

    private static async Task<int> CountRecordsAsync(IStorageEngine engine)
    {
        var all = KvRange.Prefix("workflow-set/", 1_000);
        return (await engine.ScanAsync(new("app", 0), all, ReadOptions.System, default))
            .Entries
            .Count;
    }

    private static AppManifest Read(string condition)
    {
        var yaml = $$"""
            partition: 4
            fns:
              f: {kvs: {
                  'a_{}': {ops: [get], partition: 0}, 'b_{}': [get],
                  'p_{}_{}': {ops: [get], partition: 0}, '@other/c_{}': [get]},
                condition: { {{condition}} }
            """;
        var app = ManifestReader.Parse(yaml, "app.yaml", "app").Single();
        KeySetRules.Check(app);
        return app;
    }

    private string TakeRuns()
    {
        var keys = string.Join(' ', _runs.Select(run => $"{new KvKey(run.Key)}").Order());
        _runs.Clear();
        return keys;
    }

    private async Task BootAsync(Action<FunctionBuilder> declare)
    {
        _node?.Crash();
        _sim.Apps.Clear();
        _sim.App("app")
            .Function("write", f => f.OnMessage().Writes("b"), call => call.SetAsync(call.Text, ""))
            .Function(
                "f",
                declare,
                call =>
                {
                    _runs.Add(call.Invocation.Event!);
                    return Task.CompletedTask;
                }
            );
        _node = await _sim.BootAsync();
    }

    private async Task WriteAsync(params string[] keys)
    {
        var batch = keys.Aggregate(new KvBatch(), (all, key) => all.Set(key, "2"u8));
        Assert.Null((await _node.Store("app").CommitAsync(batch)).Reason);
        await _node.DrainedAsync("app");
    }
}
