using System.Text;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

[ExpectsLog(LogId.TooManyKeys)]
public sealed class FairnessTests
{
    private readonly Sim _sim = new()
    {
        Settings = new()
        {
            Events = new()
            {
                LaneMemoryMax = 64,
                LaneDelayedMax = 16,
                LanePostponedMax = 100,
                FairKeysMax = 64,
            },
        },
    };
    private readonly List<string> _started = [];
    private SimNode _node = null!;

    private FunctionLane Lane => _node.Node.Events.Lane(new PartitionId("app", 0), "work");

    [Fact]
    public void Events_run_up_to_the_concurrency_of_their_function() =>
        Run(
            async () =>
            {
                await SendAsync("slow", 1_500);
                await _sim.DelayAsync(50);
                Assert.Equal(1_000, _started.Count);
            },
            concurrency: 1_000
        );

    [Theory]
    [InlineData(1, false, false)]
    [InlineData(1, true, false)]
    [InlineData(1, true, true)]
    [InlineData(8, false, true)]
    public void A_small_tenant_starts_next_without_a_read_of_the_backlog(
        int partitions,
        bool isOrdered,
        bool restarts
    ) =>
        Run(
            async () =>
            {
                await SendAsync(
                    "slow",
                    2_000,
                    i =>
                        new()
                        {
                            OrderingKey = isOrdered ? $"{i}" : null,
                            PartitionKey = $"{i % partitions}",
                        }
                );
                if (restarts)
                {
                    await _node.Node.StopAsync(default);
                    _node = await _sim.BootAsync();
                }

                await _sim.DelayAsync(350);
                var (started, read) = (_started.Count, _node.Engine.EventsRead);
                await SendAsync("small", 1, _ => new() { OrderingKey = isOrdered ? "own" : null });
                await _sim.UntilAsync(() => _started.Contains("small"));

                Assert.Equal((started, read), (_started.IndexOf("small"), _node.Engine.EventsRead));
                Assert.InRange(Lane.Counts().Ready, 0, 64);
            },
            partitions: partitions
        );

    [FullRunFact]
    public void A_new_message_does_not_wait_until_a_restarted_node_has_read_the_backlog() =>
        Run(async () =>
        {
            await SendAsync("slow", 2_000);
            await _node.Node.StopAsync(default);
            _node = _sim.Build();
            _node.Engine.ReadDelay = () => 10;
            await _node.StartAsync();
            await _sim.DelayAsync(100);
            await SendAsync("small", 1);
            await _sim.UntilAsync(() => _started.Contains("small"));

            Assert.True(Lane.State.Index.HasUnseen);
        });

    [FullRunTheory]
    [InlineData(1, 1)]
    [InlineData(1, 3)]
    [InlineData(4, 1)]
    [InlineData(4, 3)]
    public void Keys_share_the_run_time_by_their_weights(int concurrency, int weight) =>
        Run(
            async () =>
            {
                await SetRuleAsync("slow", new Rule(false, weight, null));
                await SendAsync("slow", 1_000);
                await SendAsync("quick", 2_000);
                await _sim.DelayAsync(20_000 / concurrency);

                Assert.InRange(10.0 * CountOf("slow") / CountOf("quick") / weight, 0.85, 1.15);
            },
            concurrency
        );

    [Fact]
    public void A_key_has_no_credit_for_its_idle_time() =>
        Run(async () =>
        {
            await SendAsync("first", 1_000);
            await _sim.DelayAsync(3_000);
            await SendAsync("second", 1_000);
            _started.Clear();
            await _sim.DelayAsync(1_000);

            Assert.InRange(CountOf("second") - CountOf("first"), -2, 2);
        });

    [Fact]
    public void More_keys_than_the_limit_all_run_and_do_not_starve_an_earlier_key() =>
        Run(async () =>
        {
            await SendAsync("early", 10);
            await SendAsync("other", 2_000, i => new() { FairnessKey = $"key{i}" });
            Assert.InRange(Lane.Queue.Counts().Shares, 60, 64);
            await _node.DrainedAsync("app");

            Assert.Equal(2_010, _started.Count);
            Assert.InRange(_started.LastIndexOf("early"), 0, 1_500);
        });

    [Fact]
    public void The_delayed_messages_of_a_paused_key_do_not_hold_back_other_keys() =>
        Run(async () =>
        {
            await SetRuleAsync("paused", new Rule(true, null, null));
            await SendAsync("paused", 500, _ => new() { Delay = TimeSpan.FromSeconds(1) });
            await SendAsync("small", 1, _ => new() { Delay = TimeSpan.FromSeconds(2) });
            await _sim.DelayAsync(2_100);
            Assert.Equal(["small"], _started);
            var key = Assert.Single(Lane.Queue.Survey(survey => survey.Describe([], 10))!.Keys);
            Assert.Equal(
                ("paused", 500L, WaitReason.Paused),
                (key.Key, key.Waiting, key.Wait?.Reason)
            );
            Assert.InRange(
                _node.Node.Parts.Time.GetUtcNow().ToUnixTimeMilliseconds() - key.OldestMs,
                1_000,
                1_200
            );

            await SetRuleAsync("paused", default);
            await _node.DrainedAsync("app");
            Assert.Equal(500, CountOf("paused"));
        });

    [Fact]
    [ExpectsLog(LogId.EventFailed)]
    public void The_retries_of_one_key_leave_room_for_other_keys()
    {
        _sim.Settings = _sim.Settings with
        {
            FirstRetryDelay = TimeSpan.FromDays(1),
            MaxRetryDelay = TimeSpan.FromDays(1),
        };
        Run(async () =>
        {
            await SendAsync("failing", 500);
            await _sim.DelayAsync(5_000);
            await SendAsync("small", 1);
            await _sim.DelayAsync(100);

            Assert.Equal((50, 1), (CountOf("failing"), CountOf("small")));
        });
    }

    [DeepRunTheory]
    [InlineData(1, 0)]
    [InlineData(300, 0)]
    [InlineData(1, 1)]
    [InlineData(1, 100)]
    [InlineData(3, 5_000)]
    public void A_backlog_is_read_only_a_few_times(int tenants, int orderingKeys)
    {
        const int Messages = 40_000;
        _sim.Settings = new();
        Run(
            async () =>
            {
                await _node.Node.Triggers.PauseAsync();
                await SendAsync("any", Messages, _ => OptionsOf($"t{_sim.Random.Next(tenants)}"));
                await _node.Node.Triggers.ResumeAsync();
                await _node.DrainedAsync("app");

                Assert.Equal(Messages, _started.Count);

                // With fewer ordering keys than slots, each key advances through the backlog at its own pace.
                Assert.InRange(
                    _node.Engine.EventsRead,
                    1,
                    (orderingKeys == 100 ? 25 : 8) * Messages
                );
            },
            concurrency: 256
        );

        MessageOptions OptionsOf(string tenant) =>
            new()
            {
                FairnessKey = tenant,
                OrderingKey =
                    orderingKeys == 0 ? null : $"{tenant}/{_sim.Random.Next(orderingKeys)}",
            };
    }

    [Fact]
    public void A_partition_finds_a_new_key_after_the_keys_of_another_partition_have_ended() =>
        Run(
            async () =>
            {
                await SetRuleAsync("paused", new Rule(true, null, null));
                await SendAsync("paused", 400, i => new() { PartitionKey = $"{i % 8}" });
                await SendAsync(
                    "slow",
                    100,
                    i => new() { FairnessKey = $"key{i}", PartitionKey = "0" }
                );
                await SendAsync("small", 8, i => new() { PartitionKey = $"{i}" });
                await _sim.DelayAsync(20_000);

                Assert.Equal((100, 8), (CountOf("slow"), CountOf("small")));
            },
            partitions: 4
        );

    private int CountOf(string tenant) => _started.Count(started => started == tenant);

    private Task<uint[]> SetRuleAsync(string key, Rule rule) =>
        _node.Node.RuleStore.ChangeAsync(new RuleScope(null, null, key), _ => rule, default);

    private async Task SendAsync(
        string tenant,
        int count,
        Func<int, MessageOptions>? optionsOf = null
    )
    {
        foreach (var chunk in Enumerable.Range(0, count).Chunk(500))
        {
            var batch = new KvBatch();
            foreach (var options in chunk.Select(optionsOf ?? (_ => MessageOptions.Default)))
            {
                batch.Enqueue(
                    "work",
                    Encoding.UTF8.GetBytes(tenant),
                    options with
                    {
                        FairnessKey = options.FairnessKey ?? tenant,
                    }
                );
            }

            Assert.True((await _node.Store("app").CommitAsync(batch)).IsCommitted);
        }
    }

    private void Run(Func<Task> story, int concurrency = 1, int partitions = 1)
    {
        var app = _sim.App("app");
        app.Partitions = partitions;
        app.Function(
            "work",
            f => f.OnMessage().Concurrency(concurrency),
            async call =>
            {
                _started.Add(call.Text);
                await _sim.DelayAsync(call.Text == "slow" ? 100 : 10);
                if (call.Text == "failing")
                {
                    throw new IOException("The receiver is down.");
                }
            }
        );
        _sim.Run(async () =>
        {
            _node = await _sim.BootAsync();
            await story();
        });
    }
}
