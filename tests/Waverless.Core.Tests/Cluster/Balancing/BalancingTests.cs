using Waverless.Cluster.Updates;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster.Balancing;

/// <summary>Simulated hosts measure their functions and move partitions.</summary>
public sealed class BalancingTests
{
    private readonly HostsSim _hosts = new();
    private readonly List<Task> _callers = [];
    private ClusterSimNode _entry = null!;
    private double _seconds = 1;
    private int _completed;
    private bool _isStopped;

    [DeepRunFact]
    [ExpectsLog(LogId.RemovingNode)]
    public void Busy_partitions_spread_and_stay_when_the_deciding_host_crashes() =>
        _hosts.Run(async () =>
        {
            await StartAsync(3);
            var keys = KeysOn(2, 6);
            keys.ForEach(key => Call(key));
            await _hosts.DelayAsync(60);
            Assert.Equal<uint>([1u, 1, 2, 2, 3, 3], keys.Select(OwnerOf).Order().ToArray());
            var moves = _hosts.Moves;
            await _hosts.DelayAsync(45);
            await StopCallsAsync();
            Assert.Equal(moves, _hosts.Moves);

            var pinned = keys.FindAll(key => OwnerOf(key) == 3);
            _hosts.Sim.Crash(1);
            await _hosts.SettleAsync();
            Assert.All(pinned, key => Assert.Equal(3u, OwnerOf(key)));

            keys.ForEach(key => Call(key));
            await _hosts.StartAsync(App());
            await _hosts.DelayAsync(90);
            await StopCallsAsync();
            Assert.Equal<uint>([2u, 2, 3, 3, 4, 4], keys.Select(OwnerOf).Order().ToArray());
            Assert.Equal(_completed, await SumAsync(keys));
        });

    [DeepRunFact]
    public void Partitions_that_exchange_messages_move_to_one_host() =>
        _hosts.Run(async () =>
        {
            await StartAsync(2);
            var (sender, receiver) = (KeysOn(1, 1)[0], KeysOn(2, 1)[0]);
            Call(sender, "send", receiver, pause: 0.05);
            await _hosts.DelayAsync(50);
            await StopCallsAsync();
            await _hosts.DelayAsync(5);

            Assert.Equal(OwnerOf(sender), OwnerOf(receiver));
            Assert.Equal(_completed, await SumAsync([receiver]));
        });

    [FullRunTheory]
    [InlineData(false, 1)]
    [InlineData(true, 20)]
    public void Nothing_moves_if_balancing_is_off_or_would_interrupt_long_functions(
        bool isOn,
        int seconds
    ) =>
        _hosts.Run(async () =>
        {
            await StartAsync(1);
            (_hosts.Sim.Database!.BalancesLoad, _seconds) = (isOn, seconds);
            await StartAsync(1);
            var moves = _hosts.Moves;
            KeysOn(1, 6).ForEach(key => Call(key));
            await _hosts.DelayAsync(90);
            await StopCallsAsync();

            Assert.Equal(moves, _hosts.Moves);
        });

    [FullRunFact]
    public void Three_hosts_at_their_concurrency_limit_complete_almost_three_times_the_calls() =>
        _hosts.Run(async () =>
        {
            async Task<double> MeasureAsync(int added)
            {
                await StartAsync(added);
                Keys().ToList().ForEach(key => Call(key));
                var before = _completed;
                await _hosts.DelayAsync(20);
                var calls = _completed - before;
                await StopCallsAsync();
                return calls;
            }

            var one = await MeasureAsync(1);
            Assert.InRange(await MeasureAsync(2) / one, 2.8, 3.2);
        });

    [Fact]
    public void Partitions_avoid_hosts_on_which_none_of_their_functions_may_run() =>
        _hosts.Run(async () =>
        {
            var app = App();
            app.Scripts.Keys.ToList().ForEach(name => app.On(name, new() { NodeIds = [2, 3] }));
            for (var i = 0; i < 3; i++)
            {
                await _hosts.StartAsync(app);
            }

            await _hosts.SettleAsync();
            Assert.Equal<uint>([2u, 3], _hosts.OwnersOf("shop", 64));
        });

    private TestApp App() =>
        new TestApp("shop") { Partitions = 64 }
            .Function(
                "wait",
                f =>
                    f.Post()
                        .Reads("n_{}")
                        .Writes("n_{}")
                        .Concurrency(8)
                        .Timeout(TimeSpan.FromMinutes(1)),
                async call =>
                {
                    await _hosts.DelayAsync(_seconds);
                    await HostsSim.AddAsync(call, $"n_{call.Text}");
                }
            )
            .Function(
                "send",
                f => f.Post().Sends("shop/count"),
                call =>
                    call.CommitAsync(
                        new KvBatch().Enqueue(
                            "shop/count",
                            call.Invocation.Payload.Bytes.FirstSpan,
                            new MessageOptions { PartitionKey = call.Text }
                        )
                    )
            )
            .Function(
                "count",
                f => f.OnMessage().Reads("n_{}").Writes("n_{}"),
                call => HostsSim.AddAsync(call, $"n_{call.Text}")
            );

    private async Task StartAsync(int hosts)
    {
        for (var i = 0; i < hosts; i++)
        {
            _entry = await _hosts.StartAsync(App());
        }

        await _hosts.SettleAsync();
    }

    private int ShardOf(string key) =>
        Shards.Of(
            new("shop", _entry.Node.Catalog.Current.Apps["shop"].Partitions.PartitionOfValue(key))
        );

    private uint OwnerOf(string key) => _hosts.Tables.Shards[ShardOf(key)].Node.Value;

    /// <summary>Returns one partition key for each shard of the app.</summary>
    private IEnumerable<string> Keys() =>
        Enumerable.Range(0, 1000).Select(i => $"{i}").DistinctBy(ShardOf);

    private List<string> KeysOn(uint host, int count) =>
        [.. Keys().Where(key => OwnerOf(key) == host).Take(count)];

    private void Call(
        string key,
        string function = "wait",
        string? payload = null,
        double pause = 0
    )
    {
        _callers.Add(RepeatAsync());

        async Task RepeatAsync()
        {
            while (!_isStopped)
            {
                var result = await _entry.CallAsync(
                    $"shop/{function}",
                    payload ?? key,
                    partition: key
                );
                Assert.True(result.IsCompleted, result.Error);
                _completed++;
                await _hosts.DelayAsync(pause);
            }
        }
    }

    private async Task StopCallsAsync()
    {
        _isStopped = true;
        foreach (var caller in _callers)
        {
            await caller;
        }

        _isStopped = false;
    }

    private async Task<long> SumAsync(List<string> keys)
    {
        var sum = 0L;
        foreach (var key in keys)
        {
            sum += await HostsSim.CountAsync(_entry, "shop", $"n_{key}");
        }

        return sum;
    }
}
