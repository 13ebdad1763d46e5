using Waverless.Invocations;
using Waverless.Simulation;

namespace Waverless.Scheduling.Warming;

public sealed class WarmKeeperTests
{
    private readonly Sim _sim = new();
    private readonly List<(string App, int Instances)> _warmed = [];

    [Fact]
    public void The_number_of_warm_instances_follows_the_concurrency()
    {
        App("busy");
        _sim.Run(async () =>
        {
            var node = await BootAsync();

            // 20 calls per second of 200 ms each, so four run at the same time.
            for (var i = 0; i < 600; i++)
            {
                _ = node.CallAsync("busy/run").AsTask();
                await _sim.DelayAsync(50);
            }

            var planned = node.Node.Warming.Keeper.Planned;
            Assert.Equal(1, planned.Apps);
            Assert.InRange(planned.Instances, 4, 8);
            Assert.InRange(node.Node.Warming.Keeper.Instances, planned.Instances, 8);
        });
    }

    [Fact]
    public void Warm_instances_shrink_to_the_steady_load_after_a_burst()
    {
        App("bursty");
        _sim.Run(async () =>
        {
            var node = await BootAsync();
            await Task.WhenAll(
                Enumerable.Range(0, 40).Select(_ => node.CallAsync("bursty/run").AsTask())
            );
            Assert.Equal(40, node.Node.Warming.Keeper.Instances);
            for (var i = 0; i < 60; i++)
            {
                await node.CallAsync("bursty/run");
                await _sim.DelayAsync(800);
            }

            Assert.InRange(node.Node.Warming.Keeper.Instances, 1, 2);
        });
    }

    [Fact]
    public void The_monitor_of_a_standalone_node_pauses_when_idle_and_resumes_on_the_next_call()
    {
        App("rare");
        _sim.Run(async () =>
        {
            var node = await BootAsync();
            var pulse = node.Node.Warming.Monitor;
            Assert.True(pulse.IsPaused);
            await node.CallAsync("rare/run");
            Assert.False(pulse.IsPaused);
            await _sim.DelayAsync((WarmLimits.IdleSeconds + 2) * 1000);
            Assert.True(pulse.IsPaused);
            Assert.Equal([("rare", 0)], _warmed);
            await node.CallAsync("rare/run");
            Assert.False(pulse.IsPaused);
        });
    }

    [Fact]
    public void An_app_never_has_more_than_AppInstancesMax_warm_instances()
    {
        App("huge");
        _sim.Run(async () =>
        {
            var node = await BootAsync();
            var calls = Enumerable.Range(0, 400).Select(_ => node.CallAsync("huge/run").AsTask());
            await Task.WhenAll(calls);

            Assert.Equal(WarmLimits.AppInstancesMax, node.Node.Warming.Keeper.Instances);
            Assert.All(_warmed, w => Assert.InRange(w.Instances, 0, WarmLimits.AppInstancesMax));
        });
    }

    [Fact]
    [ExpectsLog(LogId.WarmingFailed)]
    public void An_app_whose_warming_fails_still_runs()
    {
        App("broken");
        _sim.Runtime.Warmed = (_, _) => throw new InvalidOperationException("no room");
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            node.Node.Warming.Keeper.Prewarm(node.Node.Catalog.Current.Apps["broken"]);
            await _sim.DelayAsync(1_000);
            Assert.Equal(0, node.Node.Warming.Keeper.Instances);
            Assert.Equal(InvocationStatus.Completed, (await node.CallAsync("broken/run")).Status);
        });
    }

    [Fact]
    public void A_new_version_is_warmed_to_the_previous_instance_count_before_activation()
    {
        var app = _sim.App("shop").Function("run", null, _ => _sim.DelayAsync(200));
        _sim.Run(async () =>
        {
            var node = await BootAsync();
            await Task.WhenAll(
                node.CallAsync("shop/run").AsTask(),
                node.CallAsync("shop/run").AsTask()
            );
            _sim.Runtime.Warmed = (_, instances) =>
            {
                var current = node.Node.Catalog.Current.Apps["shop"];
                Assert.DoesNotContain("more", current.Functions.Keys);
                _warmed.Add(("next", instances));
            };
            app.Function("more", null, _ => Task.CompletedTask);
            await node.Node.Deployer.DeployAsync(_sim.Runtime.Version(app), default);

            Assert.Equal([("next", 2)], _warmed);
            Assert.Equal(2, node.Node.Catalog.Current.Apps["shop"].Warmth.Instances);
        });
    }

    [Fact]
    public void An_app_that_writes_its_own_http_responses_stays_warm_while_called()
    {
        App("web");
        _sim.Run(async () =>
        {
            var node = await BootAsync();
            for (var seconds = 0; seconds < 2 * WarmLimits.IdleSeconds; seconds++)
            {
                var request = new InvocationRequest("web/run") { Exchange = new NoExchange() };
                await node.Node.Invoker.InvokeAsync(request);
                await _sim.DelayAsync(800);
            }

            Assert.DoesNotContain(("web", 0), _warmed);
        });
    }

    [Fact]
    [ExpectsLog(LogId.NotWarm)]
    public void A_version_whose_warming_fails_is_still_activated()
    {
        var app = _sim.App("shop").Function("run", null, _ => _sim.DelayAsync(200));
        _sim.Run(async () =>
        {
            var node = await BootAsync();
            await node.CallAsync("shop/run");
            _sim.Runtime.Warmed = (_, _) => throw new InvalidOperationException("no room");
            app.Function("more", null, _ => Task.CompletedTask);
            await node.Node.Deployer.DeployAsync(_sim.Runtime.Version(app), default);

            Assert.True((await node.CallAsync("shop/more")).IsCompleted);
        });
    }

    [Fact]
    public void An_app_with_its_own_idle_timeout_stays_warm_for_that_duration()
    {
        App("slow");
        _sim.Runtime.Traits = _sim.Runtime.Traits with { IdleTimeout = TimeSpan.FromMinutes(5) };
        _sim.Run(async () =>
        {
            var node = await BootAsync();
            await node.CallAsync("slow/run");
            await _sim.DelayAsync(4 * 60_000);
            Assert.Empty(_warmed);
            await _sim.DelayAsync(2 * 60_000);
            Assert.Equal([("slow", 0)], _warmed);
        });
    }

    private void App(string name) =>
        _sim.App(name).Function("run", null, _ => _sim.DelayAsync(200));

    private Task<SimNode> BootAsync()
    {
        _sim.Runtime.Warmed = (app, instances) => _warmed.Add((app, instances));
        return _sim.BootAsync();
    }

    /// <summary>An HTTP request whose response is ignored.</summary>
    private sealed class NoExchange : IHttpExchange
    {
        public ValueTask<InvocationResult> ForwardAsync(
            AppServer server,
            ulong call,
            Action responding,
            CancellationToken ct
        ) => new(InvocationResult.Completed());
    }
}
