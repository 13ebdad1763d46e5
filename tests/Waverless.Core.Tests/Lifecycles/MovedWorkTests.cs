using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Simulation.Clusters;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Lifecycles;

/// <summary>Starts and timer events that wait during a repartitioning.</summary>
public sealed class MovedWorkTests
{
    private readonly ClusterSim _sim = new(1, 1);
    private readonly string[] _ids = ["a", "b", "c", "d", "e", "f"];
    private int _partitions = 2;
    private int _ticks;

    public MovedWorkTests() =>
        _sim.Functions = _ =>
            new(
                [
                    WorkflowFunction.Create(
                        "app/flow",
                        (flow, _) => flow.WaitForEvent("go"),
                        WebJson.TypeOf<Bill>(),
                        f => f.PartitionBy("tenant")
                    ),
                    FunctionRegistration.ForDelegate(
                        "app/tick",
                        (Bill _) =>
                            _partitions > 2
                                ? ++_ticks
                                : throw new Flow.RetryLaterException(TimeSpan.FromSeconds(30)),
                        f => f.OnMessage().PartitionBy("tenant")
                    ),
                    FunctionRegistration.ForDelegate(
                        "other/start",
                        StartAllAsync,
                        f => f.Rpc().Sends("app/flow")
                    ),
                ],
                _ => 1
            )
            {
                Change = app => app.Name == "app" ? app with { Partitions = _partitions } : app,
            };

    private ClusterSimNode Host => _sim.Nodes[1];

    [Fact]
    [ExpectsLog(LogId.StartHidden)]
    public void A_start_that_was_delivered_in_the_pause_receives_events() =>
        _sim.Run(async () =>
        {
            await PauseAsync(true);
            Assert.Null((await Host.CallAsync("other/start")).Error);
            await RepartitionAsync();

            foreach (var id in _ids)
            {
                Assert.True(await Host.Node.Workflows.RaiseEventAsync("app/flow", id, "go"));
            }

            await PauseAsync(false);
            foreach (var id in _ids)
            {
                Assert.Equal(
                    WorkflowState.Succeeded,
                    (await Host.Node.Workflows.FindAsync("app/flow", id))!.State
                );
                var directory = Host.Node.Catalog.Current.Apps["app"].Partitions.IdOfValue(id);
                Assert.Null(
                    await new RecordReader(Host.Engine, directory).ReadEntryAsync(
                        StartMarkers.KeyOf("flow", id, false)
                    )
                );
            }
        });

    [Fact]
    public void A_timer_that_has_fired_for_another_key_can_be_deleted_in_its_new_partition() =>
        _sim.Run(async () =>
        {
            foreach (var id in _ids)
            {
                var timer = new NamedTimer(
                    "t",
                    "tick",
                    Apps.FunctionTimer.Once(_sim.Loop.Clock.GetUtcNow())
                );
                await Host
                    .Node.Timers("app")
                    .ForKey(id)
                    .SetAsync(timer.WithText("""{"tenant":"acme"}"""));
            }

            await RepartitionAsync();
            foreach (var id in _ids[1..])
            {
                await Host.Node.Timers("app").ForKey(id).DeleteAsync("t");
            }

            await _sim.Loop.DelayAsync(30);
            Assert.Equal(1, _ticks);
        });

    private async Task StartAllAsync(FunctionContext context)
    {
        foreach (var id in _ids)
        {
            await context.StartWorkflowAsync("app/flow", new Bill("acme"), new() { Id = id });
        }

        Host.Node.Catalog.Current.Apps["app"].LayoutGate.Close("paused");
    }

    private async Task RepartitionAsync()
    {
        await _sim.Loop.DelayAsync(1);
        _partitions = 8;
        _sim.Crash(1);
        await _sim.BootAsync(1);
        await _sim.Loop.DelayAsync(10);
    }

    private async Task PauseAsync(bool isPaused)
    {
        await Host.Node.RuleStore.ChangeAsync(
            new("app", "flow", null),
            rule => rule with { IsPaused = isPaused },
            default
        );
        await _sim.Loop.DelayAsync(2);
    }

    private sealed record Bill(string Tenant);
}
