using System.Diagnostics.Metrics;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Diagnostics;

/// <summary>Metrics about functions, events and keys.</summary>
public sealed class InvocationMetricsTests
{
    [Fact]
    public void Invocations_cold_starts_event_lag_and_key_operations_are_measured()
    {
        var sim = new Sim();
        sim.App("shop")
            .Function(
                "order",
                f => f.Post().Writes("order_{}"),
                call => call.SetAsync("order_1", "tea")
            )
            .Function(
                "confirm",
                f => f.OnSet("order_{}").Reads("order_{}").Writes("done_{}"),
                async call =>
                {
                    await call.GetAsync("order_1");
                    await sim.DelayAsync(200);
                    await call.SetAsync("done_1", "yes");
                }
            );
        using var measured = new MetricSums(sim.Meters);

        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            await node.CallAsync("shop/order", cascade: true);
            await node.CallAsync("shop/order", cascade: true);
        });

        Assert.Equal(2, measured["waverless.invocation.count shop order Host Completed"]);
        Assert.Equal(2, measured["waverless.invocation.duration shop order Host Completed"]);
        Assert.Equal(2, measured["waverless.invocation.count shop confirm KeySet Completed"]);
        var confirmed = measured.Seconds[
            "waverless.invocation.duration shop confirm KeySet Completed"
        ];
        Assert.InRange(confirmed, 0.399, 0.5);
        Assert.Equal(1, measured["waverless.instance.cold_start.duration shop order"]);
        Assert.Equal(2, measured["waverless.event.lag shop confirm"]);
        Assert.Equal(2, measured["waverless.kv.operation.duration shop get"]);
        Assert.Equal(6, measured["waverless.kv.bytes shop read"]);
        Assert.True(measured["waverless.kv.bytes shop written"] > 0);
        Assert.Equal(1, measured["waverless.app.deployments deployed"]);
    }

    [Fact]
    public void Active_queued_and_rejected_invocations_are_counted()
    {
        var sim = new Sim();
        var gate = new TaskCompletionSource();
        var busy = sim.App("busy").Function("hold", f => f.Post(), async _ => await gate.Task);
        busy.Limits = FunctionLimits.Default with { Concurrency = 1, Queue = 1 };
        busy.With("hold", function => function with { Limits = busy.Limits });
        using var measured = new MetricSums(sim.Meters);

        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            var running = node.CallAsync("busy/hold").AsTask();
            var waiting = node.CallAsync("busy/hold").AsTask();
            var refused = await node.CallAsync("busy/hold");
            Assert.Equal(InvocationStatus.QueueFull, refused.Status);
            measured.ReadGauges();
            Assert.Equal(1, measured["waverless.invocation.active busy"]);
            Assert.Equal(1, measured["waverless.instance.active busy"]);
            Assert.Equal(1, measured["waverless.invocation.queued busy"]);
            Assert.Equal(1, measured["waverless.app.count"]);
            gate.SetResult();
            await Task.WhenAll(running, waiting);
            measured.ReadGauges();
        });

        Assert.Equal(1, measured["waverless.invocation.refused busy hold QueueFull"]);
        Assert.Equal(0, measured["waverless.invocation.active busy"]);
    }

    [Fact]
    public void The_event_age_gauge_grows_while_an_event_waits_in_memory()
    {
        var sim = new Sim();
        var gate = new TaskCompletionSource();
        sim.App("slow").Function("one", f => f.OnSet("{}").Reads("{}"), async _ => await gate.Task);
        using var measured = new MetricSums(sim.Meters);

        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            await node.Store("slow").SetTextAsync("key", "1");
            await node.Store("slow").SetTextAsync("key", "2");
            await sim.DelayAsync(3_000);
            measured.ReadGauges();
            Assert.InRange(measured["waverless.event.age slow"], 3, 4);
            gate.SetResult();
            await node.DrainedAsync("slow");
            measured.ReadGauges();
        });

        Assert.Equal(0, measured["waverless.event.age slow"]);
    }

    [Fact]
    public void Measuring_allocates_nothing()
    {
        using var meters = new TestMeters();
        var labels = new MetricLabels();
        var metrics = new KvMetrics(meters, TimeProvider.System, labels);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, listening) =>
        {
            if (instrument.Meter.Scope == meters)
            {
                listening.EnableMeasurementEvents(instrument);
            }
        };
        var count = 0;
        listener.SetMeasurementEventCallback<long>((_, _, _, _) => count++);
        listener.SetMeasurementEventCallback<double>((_, _, _, _) => count++);
        listener.Start();
        Measure(metrics, 100);

        var before = GC.GetAllocatedBytesForCurrentThread();
        Measure(metrics, 1_000);

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
        Assert.Equal(1_100 * 4, count);
    }

    private static void Measure(KvMetrics metrics, int times)
    {
        for (var i = 0; i < times; i++)
        {
            metrics.RecordGet("app", metrics.Begin(), 10);
            var watched = metrics.Watch(
                "app",
                new ValueTask<CommitResult>(CommitResult.Committed(default)),
                metrics.Begin(),
                10
            );
            Assert.True(watched.IsCompleted);
        }
    }
}
