using System.Text;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Events;

/// <summary>Debounced work that waits during a deployment, or at a limit.</summary>
public sealed class DebounceChangeTests
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(60);

    private readonly List<string> _runs = [];
    private Sim _sim = new();
    private SimNode _node = null!;

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public void Messages_to_both_names_of_a_renamed_function_are_merged(int quiet)
    {
        for (var seed = 0; seed < 6; seed++)
        {
            _sim = new(seed);
            _sim.Run(async () =>
            {
                await BootAsync("old", f => f.OnMessage());
                await SendAsync("old", "first", After(quiet));
                await BootAsync("new", f => f.OnMessage().FormerNames("old"));
                var batch = new KvBatch();
                for (var i = 0; i <= seed; i++)
                {
                    batch.Enqueue(
                        i % 2 == 0 ? "new" : "old",
                        Encoding.UTF8.GetBytes($"{i}"),
                        After(1)
                    );
                }

                await _node.Store("app").CommitAsync(batch);
                await ExpectAsync($"{seed}");
            });
        }
    }

    [FullRunTheory]
    [InlineData("f", 0, 1)]
    [InlineData("f", 70, 1)]
    [InlineData("f", 70, 5)]
    [InlineData("g", 0, 1)]
    [InlineData("g", 70, 1)]
    [InlineData("g", 70, 5)]
    public void A_change_replaces_the_one_that_a_removed_debounce_has_left(
        string name,
        int paused,
        int batch
    )
    {
        for (var seed = 0; seed < 8; seed++)
        {
            _sim = new(seed);
            _sim.Run(async () =>
            {
                await BootAsync("f", f => f.OnSet("k_{}").ValueAtEvent().Debounce(Long, Long));
                await _node
                    .Store("app")
                    .CommitAsync(new KvBatch().Set("k_1", "old"u8).Set("k_2", "other"u8));
                await BootAsync(
                    name,
                    f =>
                        (name == "f" ? f : f.FormerNames("f"))
                            .OnSet("k_{}")
                            .ValueAtEvent()
                            .Batch(batch, TimeSpan.Zero)
                );
                await _node.Store("app").SetTextAsync("k_1", "new");
                await _sim.Loop.DelayAsync(paused);
                await ExpectAsync("new", "other");
            });
        }
    }

    [Theory]
    [InlineData(0, 4, 0)]
    [InlineData(0, 4, 60)]
    [InlineData(2, 4, 0)]
    [InlineData(4, 0, 60)]
    [ExpectsLog(LogId.DebounceKeyChanged)]
    public void The_last_payload_runs_last_after_a_repartitioning(int from, int to, int quiet)
    {
        var (sim, partitions) = (new ClusterSim(1, 1), from);
        var last = new Dictionary<string, string>();
        sim.Functions = _ =>
            new(
                [
                    FunctionRegistration.ForDelegate(
                        "app/f",
                        (Edit edit) =>
                            last[edit.Tenant] = last.GetValueOrDefault(edit.Tenant) + edit.Text,
                        f =>
                        {
                            f.OnMessage();
                            if (partitions > 0)
                            {
                                f.PartitionBy("tenant");
                            }
                        }
                    ),
                ],
                _ => 1
            )
            {
                Change = manifest => manifest with { Partitions = Math.Max(1, partitions) },
            };
        sim.Run(async () =>
        {
            await PauseAsync(true);
            await SendAllAsync("old", quiet);
            partitions = to;
            sim.Crash(1);
            await sim.BootAsync(1);
            await sim.Loop.DelayAsync(20);
            await PauseAsync(to > 0);
            await SendAllAsync("new", 1);
            await PauseAsync(false);
            await sim.Loop.DelayAsync(70);
        });

        Assert.Equal(Enumerable.Repeat(to > 0 ? "new" : "oldnew", 16), last.Values);

        Task PauseAsync(bool isPaused) =>
            sim.Nodes[1]
                .Node.RuleStore.ChangeAsync(
                    new("app", null, null),
                    rule => rule with { IsPaused = isPaused },
                    default
                );

        async Task SendAllAsync(string text, int seconds)
        {
            for (var i = 0; i < 16; i++)
            {
                await sim.Nodes[1]
                    .Store("app")
                    .EnqueueJsonAsync("f", new Edit($"t{i}", text), After(seconds, $"{i}"));
            }

            await sim.Loop.DelayAsync(2);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public void A_full_backlog_accepts_only_messages_that_are_merged(int quiet) =>
        _sim.Run(async () =>
        {
            _sim.Settings = new() { Deferred = new() { MessagesMax = 1 } };
            await BootAsync("f", f => f.OnMessage().BacklogPerKey(1));
            Assert.True(await SendAsync("f", "a", After(quiet) with { FairnessKey = "x" }));
            Assert.True(
                await SendAsync(
                    "f",
                    "b",
                    After(quiet) with
                    {
                        FairnessKey = "x",
                        IdempotencyKey = "b",
                    }
                )
            );
            Assert.False(
                await SendAsync("f", "c", After(quiet, "other") with { FairnessKey = "x" })
            );
            await ExpectAsync("b");
        });

    [Theory]
    [InlineData(null, "tenant", "old new")]
    [InlineData("tenant", null, "old new")]
    [InlineData("text", "tenant", "old new")]
    [InlineData("tenant", "tenant", "new")]
    [ExpectsLog(LogId.DebounceKeyChanged)]
    public void The_last_payload_runs_last_after_a_change_of_PartitionBy(
        string? key,
        string? next,
        string runs
    )
    {
        var sim = new ClusterSim(1, 1);
        sim.Functions = _ =>
            new([Declare("app/f", key), Declare("app/other", "tenant")], _ => 1)
            {
                Change = manifest => manifest with { Partitions = 4 },
            };
        sim.Run(async () =>
        {
            await sim.Nodes[1].Store("app").EnqueueJsonAsync("f", new Edit("t", "old"), After(20));
            await sim.Loop.DelayAsync(2);
            key = next;
            sim.Crash(1);
            await sim.BootAsync(1);
            await sim.Nodes[1].Store("app").EnqueueJsonAsync("f", new Edit("t", "new"), After(1));
            await sim.Loop.DelayAsync(30);
        });

        Assert.Equal(runs.Split(' '), _runs);

        FunctionRegistration Declare(string name, string? by) =>
            FunctionRegistration.ForDelegate(
                name,
                (Edit edit) => _runs.Add(edit.Text),
                f => (by is null ? f : f.PartitionBy(by)).OnMessage()
            );
    }

    private static MessageOptions After(int seconds, string key = "k") =>
        new() { Debounce = new(key, TimeSpan.FromSeconds(seconds), Long) };

    private async Task<bool> SendAsync(string function, string text, MessageOptions options)
    {
        var result = await _node
            .Store("app")
            .EnqueueTextAsync(function, text, options)
            .OrRefusalAsync();
        await _sim.DelayAsync(100);
        return result.IsCommitted;
    }

    private async Task BootAsync(string name, Action<FunctionBuilder> declare)
    {
        _node?.Crash();
        _sim.Apps.Clear();
        _sim.App("app")
            .Function(
                name,
                declare,
                call =>
                {
                    var records =
                        call.Invocation.Batch?.Pending.Select(one => one.Record)
                        ?? [call.Invocation.Event!];
                    _runs.AddRange(
                        records.Select(one => Encoding.UTF8.GetString(one.Payload.Span))
                    );
                    return Task.CompletedTask;
                }
            );
        _node = await _sim.BootAsync();
        _node.Node.Events.Pause();
    }

    private async Task ExpectAsync(params string[] runs)
    {
        await _sim.DelayAsync(100);
        _node.Node.Events.Resume();
        await _sim.Loop.DelayAsync(2 * Long);
        Assert.Equal(runs, _runs.Order());
        Assert.Equal(0, await _node.StoredEventsAsync("app") + _node.Node.Backlog.Of("app"));
        _runs.Clear();
    }

    private sealed record Edit(string Tenant, string Text);
}
