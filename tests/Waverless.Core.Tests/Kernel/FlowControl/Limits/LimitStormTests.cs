using System.Globalization;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Flow.Limits;

[ExpectsLog(Faults.Database | Faults.Peers | Faults.Store, LogId.NotAdmitted, LogId.CreditFailed)]
[ExpectsLog(LogId.DrainTimedOut, LogId.EventFailed)]
public sealed class LimitStormTests
{
    [DeepRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void Limits_fairness_and_order_hold_under_random_faults(bool hasDatabase) =>
        SimSeeds.Run(quick: 1, full: 6, seed => new LimitStorm(seed, hasDatabase).Run());
}

/// <summary>
/// Two functions share a limit while nodes crash, hang, lose messages and join. Each tenant has ordered
/// streams of messages in several partitions, and tenant 0 has most of them.
/// </summary>
internal sealed class LimitStorm
{
    private const int Tenants = 4;
    private const int Streams = 16;
    private const int Messages = 20;

    /// <summary>Longest time without a run for a tenant with messages in a healthy cluster.</summary>
    private static readonly TimeSpan StarvationTimeout = TimeSpan.FromSeconds(30);

    private readonly ClusterSim _sim;
    private readonly FaultPlan _plan;
    private readonly LimitSettings _limit;
    private readonly Receiver _receiver;
    private readonly int[] _reached = new int[Streams];
    private readonly TimeSpan[] _servedAt = new TimeSpan[Tenants];
    private bool _isHealthy;

    public LimitStorm(int seed, bool hasDatabase)
    {
        _plan = new FaultPlan(seed, nodes: 3);
        _sim = new ClusterSim(
            seed,
            3,
            hasDatabase ? loop => new SimDatabase(loop) { LostResponses = 0.01 } : null
        )
        {
            Moves = !hasDatabase,
            SkewOf = id => TimeSpan.FromSeconds(id % 3),
        };
        var random = _sim.Loop.Random;
        var (period, keyPeriod) = (random.Next(2) == 0 ? 1 : 3, random.Next(2) == 0 ? 1 : 2);
        _limit = new LimitSettings
        {
            Concurrency = random.Next(2, 8),
            Rate = new(random.Next(6, 14) * period, TimeSpan.FromSeconds(period)),
            ConcurrencyPerKey = random.Next(3) == 0 ? null : random.Next(2, 4),
            RatePerKey =
                random.Next(3) == 0 ? null : new(5 * keyPeriod, TimeSpan.FromSeconds(keyPeriod)),
        };
        _receiver = new Receiver(_sim.Loop, _limit);
        _sim.Settings = new() { Limits = _sim.Settings.Limits.Add("api", _limit) };
        var app = _sim.App("mail");
        app.Partitions = 16;
        foreach (var cost in (int[])[1, 2])
        {
            app.Function(
                $"send{cost}",
                f => f.OnMessage().Limit("api", cost).Reads("sent_{}").Writes("sent_{}"),
                call => SendAsync(call, cost)
            );
        }
    }

    public void Run()
    {
        _sim.Loop.Quiet = Check;
        _sim.Run(async () =>
        {
            await _sim.ConvergedAsync();
            for (var stream = 0; stream < Streams; stream++)
            {
                await EnqueueAsync(stream);
            }

            _sim.Database?.BeginFaults();
            await new FaultRunner(_sim, _plan).RunAsync();
            _sim.Database?.EndFaults();
            await _sim.UntilAsync(() => _sim.Nodes.Values.All(node => node.Node.IsReady));
            await _sim.JoinAsync(4);
            Array.Fill(_servedAt, _sim.Loop.Clock.Elapsed);
            _isHealthy = true;
            await _sim.UntilAsync(() => _reached.All(count => count == Messages));
            await _sim.DrainedAsync();
            for (var stream = 0; stream < Streams; stream++)
            {
                var expected = string.Concat(
                    Enumerable.Range(0, Messages).Select(number => $"{number},")
                );
                Assert.Equal(expected, await _sim.Nodes[4].GetAsync("mail", $"sent_{stream}"));
            }
        });
    }

    private static int TenantOf(int stream) => stream < 2 * Tenants ? stream / 2 : 0;

    private async Task EnqueueAsync(int stream)
    {
        var (batch, node) = (new KvBatch(), _sim.Nodes[1]);
        var options = new MessageOptions
        {
            PartitionKey = $"{stream}",
            OrderingKey = $"{stream}",
            FairnessKey = $"tenant{TenantOf(stream)}",
        };
        for (var number = 0; number < Messages; number++)
        {
            batch.Enqueue(
                stream % 3 == 0 ? "send2" : "send1",
                System.Text.Encoding.UTF8.GetBytes($"{stream} {number}"),
                options
            );
        }

        var result = await node.On(async () => await node.Store("mail").CommitAsync(batch));
        Assert.True(result.IsCommitted, result.Reason);
    }

    private async Task SendAsync(ScriptCall call, int cost)
    {
        var parts = Array.ConvertAll(
            call.Text.Split(' '),
            part => int.Parse(part, CultureInfo.InvariantCulture)
        );
        var (stream, number) = (parts[0], parts[1]);
        var lasts = TimeSpan.FromMilliseconds(_sim.Loop.Random.Next(1, 200));
        _receiver.Arrive($"tenant{TenantOf(stream)}", cost, lasts);
        _servedAt[TenantOf(stream)] = _sim.Loop.Clock.Elapsed;
        if (number > _reached[stream])
        {
            _receiver.Violations.Add(
                $"message {call.Text} has overtaken message {_reached[stream]}"
            );
        }

        _reached[stream] = Math.Max(_reached[stream], number + 1);
        await _sim.Loop.DelayAsync(lasts);
        await call.SetAsync($"sent_{stream}", $"{await call.GetAsync($"sent_{stream}")}{number},");
    }

    private void Check()
    {
        for (var stream = 0; _isHealthy && stream < Streams; stream++)
        {
            var waited = _sim.Loop.Clock.Elapsed - _servedAt[TenantOf(stream)];
            if (_reached[stream] < Messages && waited > StarvationTimeout)
            {
                _receiver.Violations.Add(
                    $"tenant {TenantOf(stream)} starves: {string.Join(' ', _reached)}"
                );
            }
        }

        if (_receiver.Violations is [var first, ..])
        {
            Assert.Fail($"{first}\n{_limit}\n{_plan}");
        }
    }
}
