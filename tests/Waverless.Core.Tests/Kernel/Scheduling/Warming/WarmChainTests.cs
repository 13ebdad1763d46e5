using System.Diagnostics.Metrics;
using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Scheduling.Warming;

public sealed class WarmChainTests
{
    private readonly ClusterSim _sim = new();
    private readonly List<(uint Node, string App, int Instances, TimeSpan At)> _warmed = [];
    private readonly List<TimeSpan> _reached = [];
    private readonly List<string> _counted = [];
    private string _next = "";

    [Fact]
    public void The_next_app_of_a_chain_is_warm_when_its_first_event_arrives() =>
        Run(async () =>
        {
            var home = _sim.OwnerOf(_next);
            using var listener = Listen(_sim.Nodes[home].Meters);
            await LearnAndForgetAsync();
            _counted.Clear();
            _warmed.Clear();
            _reached.Clear();
            await ChainAsync();

            var (node, app, instances, at) = Assert.Single(_warmed, w => w.App == _next);
            Assert.Equal((home, _next, 1), (node, app, instances));
            Assert.True(at < Assert.Single(_reached), "the app was loaded only after the call");
            Assert.Equal([WaverlessTelemetry.ColdStartsAvoided], _counted);
        });

    [Fact]
    public void No_app_is_prewarmed_for_a_function_without_a_likely_successor() =>
        Run(async () =>
        {
            await LearnAndForgetAsync();
            _warmed.Clear();
            await Home("first").CallAsync("first/alone");
            await _sim.Loop.DelayAsync(1);

            Assert.Empty(_warmed);
        });

    [Fact]
    public void An_instance_is_kept_until_the_idle_timeout_and_then_dropped() =>
        Run(async () =>
        {
            await ChainAsync();
            var app = Home("first").Node.Catalog.Current.Apps["first"];
            Assert.Equal(1, app.Warmth.Instances);
            await _sim.Loop.DelayAsync(WarmLimits.IdleSeconds - 5);
            Assert.Equal(1, app.Warmth.Instances);
            await _sim.Loop.DelayAsync(10);
            Assert.Equal(0, app.Warmth.Instances);
            Assert.Contains(_warmed, w => w is { App: "first", Instances: 0 });
        });

    [Fact]
    public void An_invalid_prewarm_message_is_ignored() =>
        Run(async () =>
        {
            await _sim.ConvergedAsync();
            var (one, two) = (_sim.Nodes[1], _sim.Nodes[2]);
            var to = _sim.File.Single(node => node.Id.Value == 2).Address;
            foreach (byte[] body in new byte[][] { [], [255], [10, 200, 1], [10, 2, 120, 120] })
            {
                await one.On(async () =>
                {
                    await one.Transport.PostAsync(
                        to,
                        new Messaging.TransportMessage(
                            Waverless.Cluster.Messages.ClusterMessages.Warm,
                            new(body)
                        ),
                        default
                    );
                    return true;
                });
            }

            await _sim.Loop.DelayAsync(1);
            Assert.Empty(_warmed);
            Assert.True((await two.SetAsync("first", "k", "v")).IsCommitted);
        });

    /// <summary>
    /// Runs a cluster with two apps on different nodes, one of which triggers the other.
    /// </summary>
    private void Run(Func<Task> story)
    {
        _sim.PrepareRuntime = (runtime, _) =>
            runtime.Traits = runtime.Traits with { Kind = InstanceKind.Shared };
        var first = _sim.App("first");
        _next = Enumerable
            .Range(0, 100)
            .Select(i => "next-" + i)
            .First(app => _sim.OwnerOf(app) != _sim.OwnerOf("first"));
        first.Function("alone", f => f.Reads("k"), _ => Task.CompletedTask);
        first.Function(
            "begin",
            f => f.Sends($"{_next}/end"),
            async call =>
            {
                await Task.Delay(TimeSpan.FromMilliseconds(50), _sim.Loop.Clock);
                await call.CommitAsync(new KvBatch().Enqueue($"{_next}/end", "x"u8));
            }
        );
        _sim.App(_next)
            .Function(
                "end",
                f => f.OnMessage(),
                _ =>
                {
                    _reached.Add(_sim.Loop.Clock.Elapsed);
                    return Task.CompletedTask;
                }
            );
        _sim.Run(async () =>
        {
            foreach (var node in _sim.Nodes.Values)
            {
                node.Runtime.Warmed = (app, instances) =>
                    _warmed.Add((node.Id, app, instances, _sim.Loop.Clock.Elapsed));
            }

            await story();
        });
    }

    /// <summary>
    /// Runs the chain a few times, and then waits until its apps are no longer kept warm.
    /// </summary>
    private async Task LearnAndForgetAsync()
    {
        for (var i = 0; i < 5; i++)
        {
            await ChainAsync();
        }

        await _sim.Loop.DelayAsync(WarmLimits.IdleSeconds + 5);
    }

    private async Task ChainAsync()
    {
        var reached = _reached.Count;
        await Home("first").CallAsync("first/begin");
        await _sim.UntilAsync(() => _reached.Count > reached);
        await _sim.DrainedAsync();
    }

    private ClusterSimNode Home(string app) => _sim.Nodes[_sim.OwnerOf(app)];

    /// <summary>Records the starts that a node reports.</summary>
    private MeterListener Listen(TestMeters meters)
    {
        var listener = new MeterListener
        {
            InstrumentPublished = (instrument, listening) =>
            {
                var isStart =
                    instrument.Name
                    is WaverlessTelemetry.ColdStarts
                        or WaverlessTelemetry.ColdStartsAvoided;
                if (instrument.Meter.Scope == meters && isStart)
                {
                    listening.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<long>((one, _, _, _) => _counted.Add(one.Name));
        listener.Start();
        return listener;
    }
}
