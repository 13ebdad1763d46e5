using System.Text;
using Waverless.Apps;
using Waverless.Cluster.Messages;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Permissions;
using Waverless.Runtime.Managed;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

/// <summary>An event that runs on another node contains the value of its key.</summary>
public sealed class EventValueTests
{
    private readonly ClusterSim _sim = new(nodes: 3);
    private readonly List<string?> _seen = [];
    private readonly List<(ushort Kind, int Bytes)> _sent = [];

    [Fact]
    public void A_function_on_another_node_reads_its_triggering_key_without_a_request() =>
        Run(
            async call => await call.SetAsync("sum", await SeeAsync(call)),
            async owner =>
            {
                await owner.SetAsync("shop", "order_1", "one");
                await DrainedAsync();
                Assert.Equal(["one"], _seen);
                Assert.Equal("one", await owner.GetAsync("shop", "sum"));
                Assert.Equal(0, Count(ClusterMessages.Get) + Count(ClusterMessages.Snapshot));
                Assert.Equal(1, Count(ClusterMessages.RunEvent));
                Assert.Equal(1, Count(ClusterMessages.Commit));
            }
        );

    [Fact]
    public void A_prefetched_value_that_changes_meanwhile_causes_a_rerun_with_the_new_value() =>
        Run(
            async call =>
            {
                var value = await SeeAsync(call);
                if (_seen.Count == 1)
                {
                    await _sim.Nodes[_sim.OwnerOf("shop")].SetAsync("shop", "order_1", "two");
                }

                await call.SetAsync("sum", await call.GetAsync("sum") + value);
            },
            async owner =>
            {
                await owner.SetAsync("shop", "order_1", "one");
                await DrainedAsync();

                // The first event ran twice because of a conflict, followed by the event of the
                // second value.
                Assert.Equal(["one", "two", "two"], _seen);
                Assert.Equal("twotwo", await owner.GetAsync("shop", "sum"));
            }
        );

    [FullRunTheory]
    [InlineData(IsolationMode.Serializable)]
    [InlineData(IsolationMode.Snapshot)]
    public void Other_reads_see_the_same_snapshot_as_the_prefetched_value(IsolationMode isolation)
    {
        var torn = new List<string>();
        Run(
            async call =>
            {
                var own = await SeeAsync(call);
                await _sim.Loop.DelayAsync(_sim.Loop.Random.NextDouble() * 0.002);
                var other = await call.GetAsync("sum");
                if (own != other)
                {
                    torn.Add($"{own} and {other}");
                }
            },
            async owner =>
            {
                for (var i = 0; i < 200; i++)
                {
                    var value = Encoding.UTF8.GetBytes($"{i}");
                    var batch = new KvBatch().Set("order_1", value).Set("sum", value);
                    await owner.On(async () => await owner.Store("shop").CommitAsync(batch));
                    await _sim.Loop.DelayAsync(_sim.Loop.Random.NextDouble() * 0.004);
                }

                await DrainedAsync();
                Assert.True(
                    _seen.Count > 200,
                    $"There were only {_seen.Count} runs, so no conflict occurred."
                );
                Assert.Empty(torn);
            },
            f => f.Isolation(isolation)
        );
    }

    [Fact]
    public void With_snapshot_isolation_no_update_of_the_key_is_lost() =>
        Run(
            async call =>
            {
                var value = await SeeAsync(call);
                if (_seen.Count == 1)
                {
                    await _sim.Nodes[_sim.OwnerOf("shop")].SetAsync("shop", "order_1", "5");
                }

                if (int.Parse(value) < 10)
                {
                    await call.SetAsync("order_1", $"{int.Parse(value) + 10}");
                }
            },
            async owner =>
            {
                await owner.SetAsync("shop", "order_1", "1");
                await DrainedAsync();
                Assert.Equal("15", await owner.GetAsync("shop", "order_1"));
            },
            f => f.Isolation(IsolationMode.Snapshot)
        );

    [Theory]
    [InlineData("lock", CommitMode.Atomic)]
    [InlineData("call", CommitMode.Atomic)]
    [InlineData("lock", CommitMode.Immediate)]
    [InlineData("call", CommitMode.Immediate)]
    [InlineData("scan", CommitMode.Immediate)]
    [InlineData("read", CommitMode.Immediate)]
    [InlineData("write", CommitMode.Immediate)]
    public void A_function_that_performs_another_operation_first_reads_the_latest_value(
        string what,
        CommitMode mode
    )
    {
        _sim.App("other").Function("idle", f => f.Rpc(), _ => Task.CompletedTask);
        Run(
            async call =>
            {
                if (call.Text == "order_1" && _seen.Count == 0)
                {
                    await _sim.Nodes[_sim.OwnerOf("shop")].SetAsync("shop", "order_1", "two");
                    await (
                        what switch
                        {
                            "lock" => call.LockAsync("order_1", LockMode.Read),
                            "call" => call.CallAsync("other/idle"),
                            "scan" => call.ScanAsync("order_"),
                            "read" => call.GetAsync("sum"),
                            _ => (Task)call.SetAsync("sum", "0"),
                        }
                    );
                }

                await SeeAsync(call);
            },
            async owner =>
            {
                await owner.SetAsync("shop", "order_1", "one");
                await DrainedAsync();
                Assert.Equal("two", _seen[0]);
            },
            f => f.Commit(mode).Calls("other/idle")
        );
    }

    [Fact]
    public void The_absence_of_a_deleted_key_is_also_prefetched() =>
        Run(
            async call =>
            {
                await SeeAsync(call);
                await _sim.Loop.DelayAsync(0.1);
            },
            async owner =>
            {
                await owner.SetAsync("shop", "order_1", "one");
                await _sim.UntilAsync(() => _seen.Count == 1);
                await owner.SetAsync("shop", "order_1", "two");
                var delete = new KvBatch().Delete("order_1");
                await owner.On(async () => await owner.Store("shop").CommitAsync(delete));
                await DrainedAsync();
                Assert.Equal(["one", null], _seen);
                Assert.Equal(0, Count(ClusterMessages.Get));
            }
        );

    [Theory]
    [InlineData(CarriedValue.BytesMax, 0)]
    [InlineData(CarriedValue.BytesMax + 1, 1)]
    public void A_value_over_the_prefetch_limit_is_requested_from_the_owner(
        int bytes,
        int questions
    ) =>
        Run(
            SeeAsync,
            async owner =>
            {
                await owner.SetAsync("shop", "order_1", new string('x', bytes));
                await DrainedAsync();
                Assert.Equal(bytes, Assert.Single(_seen)!.Length);
                Assert.Equal(questions, Count(ClusterMessages.Get));
            }
        );

    [Fact]
    public void A_value_with_an_expiry_is_requested_from_the_owner() =>
        Run(
            SeeAsync,
            async owner =>
            {
                var batch = new KvBatch().Set("order_1", "one"u8.ToArray(), TimeSpan.FromHours(1));
                await owner.On(async () => await owner.Store("shop").CommitAsync(batch));
                await DrainedAsync();
                Assert.Equal(["one"], _seen);
                Assert.Equal(1, Count(ClusterMessages.Get));
            }
        );

    [Fact]
    public void A_value_that_the_event_has_already_is_not_sent_twice() =>
        Run(
            _ => Task.CompletedTask,
            async owner =>
            {
                await owner.SetAsync("shop", "order_1", new string('x', 10_000));
                await DrainedAsync();
                var bytes = _sent.Single(sent => sent.Kind == ClusterMessages.RunEvent).Bytes;
                Assert.InRange(bytes, 10_000, 11_000);
            },
            f => f.ValueAtEvent()
        );

    [Fact]
    public void Values_that_the_function_never_reads_are_prefetched_only_occasionally() =>
        Run(
            call => call.SetAsync("sum", "1"),
            async owner =>
            {
                const int Events =
                    ValuePrefetchPolicy.UnreadMax + ValuePrefetchPolicy.ProbeEvery + 10;
                for (var i = 0; i < Events; i++)
                {
                    await owner.SetAsync("shop", "order_1", new string('x', 10_000));
                }

                await DrainedAsync();
                var sent = _sent.Where(sent => sent.Kind == ClusterMessages.RunEvent).ToList();
                Assert.Equal(Events, sent.Count);
                Assert.Equal(
                    ValuePrefetchPolicy.UnreadMax + 1,
                    sent.Count(one => one.Bytes > 10_000)
                );
            }
        );

    [Fact]
    public void An_event_queued_for_a_concurrency_slot_requests_its_value_from_the_owner()
    {
        Run(
            async call =>
            {
                await SeeAsync(call);
                await _sim.Loop.DelayAsync(0.1);
            },
            async owner =>
            {
                await owner.SetAsync("shop", "order_1", "one");
                await DrainedAsync();

                // A call takes the slot, because the owner holds back events behind its own events.
                var call = owner.CallAsync("shop/count", "order_1");
                await _sim.UntilAsync(() => _seen.Count == 2);
                _sent.Clear();
                await owner.SetAsync("shop", "order_2", "two");
                await call;
                await DrainedAsync();
                Assert.Equal(["one", "one", "two"], _seen);
                Assert.Equal(1, Count(ClusterMessages.Get));
            },
            f => f.Concurrency(1),
            nodes: 1
        );
    }

    [Fact]
    public void An_event_resent_after_a_node_crash_carries_the_latest_value() =>
        Run(
            async call =>
            {
                await SeeAsync(call);
                if (_seen.Count == 1)
                {
                    await _sim.Nodes[_sim.OwnerOf("shop")].SetAsync("shop", "order_1", "two");
                    _sim.Crash(_sim.Attempts[0].Node);
                    await new TaskCompletionSource().Task;
                }
            },
            async owner =>
            {
                await owner.SetAsync("shop", "order_1", "one");
                await _sim.UntilAsync(() => _seen.Count == 3);
                await DrainedAsync();
                Assert.Equal(["one", "two", "two"], _seen);
                Assert.Equal(0, Count(ClusterMessages.Get));
            }
        );

    /// <summary>
    /// Starts a cluster in which the owner of the orders may not run the functions that they
    /// trigger. Records the requests between the nodes.
    /// </summary>
    private void Run(
        Func<ScriptCall, Task> script,
        Func<ClusterSimNode, Task> story,
        Action<FunctionBuilder>? declare = null,
        int nodes = 2
    )
    {
        var app = _sim.App("shop")
            .Function(
                "count",
                f =>
                {
                    f.OnSet("order_{}").Reads("order_{}").Writes("order_{}");
                    f.Reads("sum").Writes("sum");
                    declare?.Invoke(f);
                },
                script
            );
        var owner = _sim.OwnerOf("shop");
        var away = _sim.File.Select(node => (int)node.Id.Value).Where(id => id != owner);
        app.On("count", new FunctionAffinity { NodeIds = [.. away.Take(nodes)] });
        _sim.Run(async () =>
        {
            await _sim.ConvergedAsync();
            _sim.Network.Sent = packet =>
            {
                if (packet.Bytes > 0 && (packet.To.Local.Id.Value == owner) != IsRun(packet.Kind))
                {
                    _sent.Add((packet.Kind, packet.Bytes));
                }
            };
            await story(_sim.Nodes[owner]);
        });
        Assert.All(_sim.Attempts, attempt => Assert.NotEqual(owner, attempt.Node));
    }

    private static bool IsRun(ushort kind) => kind == ClusterMessages.RunEvent;

    private int Count(ushort kind) => _sent.Count(sent => sent.Kind == kind);

    private Task DrainedAsync() => _sim.DrainedAsync();

    private async Task<string> SeeAsync(ScriptCall call)
    {
        var value = await call.GetAsync(call.Text);
        _seen.Add(value);
        return value ?? "";
    }
}
