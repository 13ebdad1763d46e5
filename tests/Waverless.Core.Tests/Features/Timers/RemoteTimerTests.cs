using Waverless.Events;
using Waverless.Simulation.Clusters;

namespace Waverless.Timers;

/// <summary>Timers whose payloads have the partition key of another node.</summary>
public sealed class RemoteTimerTests
{
    private readonly ClusterSim _sim = new(nodes: 2);
    private readonly List<TimerFiring> _ran = [];
    private Func<Task> _work = () => Task.CompletedTask;

    public RemoteTimerTests()
    {
        var app = _sim.App("app");
        (app.Partitions, app.IsKeyed) = (16, true);
        app.Function(
            "tick",
            f => f.OnMessage().Concurrency(1),
            call =>
            {
                _ran.Add(TimerStory.FiringOf(call.Invocation));
                return _work();
            }
        );
        app.With("tick", f => f with { PartitionBy = new("shop") });
    }

    private ClusterSimNode Source => _sim.Nodes[_sim.OwnerOf("app")];

    private ClusterSimNode Target => _sim.Other(_sim.OwnerOf("app"));

    [Fact]
    public void A_timer_misses_occurrences_during_its_run_and_loses_its_event_at_its_deletion() =>
        _sim.Run(async () =>
        {
            var end = new TaskCompletionSource();
            _work = () => end.Task;
            await _sim.ConvergedAsync();
            var home = await SetAsync("slow", Target, 1_000);
            await SetAsync("deleted", Target, 1_200);
            await DelayAsync(4_500);
            Assert.Equal(2, await CountAsync(home));

            await Source.On(async () => await Source.Node.Timers("app").DeleteAsync("deleted"));
            await DelayAsync(200);
            Assert.Equal(1, await CountAsync(home));

            end.SetResult();
            await DelayAsync(1_200);
            Assert.Equal([("slow", 0), ("slow", 3)], _ran.Select(one => (one.Name, one.Missed)));
        });

    [Fact]
    [ExpectsLog(Faults.Peers)]
    public void A_node_that_is_down_does_not_delay_the_timers_of_other_keys() =>
        _sim.Run(async () =>
        {
            await _sim.ConvergedAsync();
            for (var i = 0; i < 10; i++)
            {
                await SetAsync($"remote{i}", Target, 1_000);
            }

            await SetAsync("local", Source, 2_000);
            _sim.Crash(Target.Id, silently: true);
            await DelayAsync(10_500);

            Assert.Equal(5, _ran.Count);
        });

    [Fact]
    public void A_postponed_timer_loses_the_event_that_it_has_sent_to_another_partition() =>
        _sim.Run(async () =>
        {
            var end = new TaskCompletionSource();
            _work = () => end.Task;
            await _sim.ConvergedAsync();
            var home = await SetAsync("slow", Target, 3_000);
            await DelayAsync(3_100);
            await SetOnceAsync(home, 100);
            await DelayAsync(300);
            Assert.Equal(2, await CountAsync(home));

            await SetOnceAsync(0, 1_000);
            end.SetResult();
            await DelayAsync(500);
            Assert.Single(_ran);
            await DelayAsync(1_000);
            Assert.Equal(["slow", "once"], _ran.Select(one => one.Name));
        });

    [Fact]
    public void Deleting_a_fired_timer_removes_its_event_from_another_node() =>
        _sim.Run(async () =>
        {
            _work = () => DelayAsync(5_000);
            await _sim.ConvergedAsync();
            var home = await SetAsync("slow", Target, 3_000);
            await SetOnceAsync(home, 3_200);
            await DelayAsync(3_500);
            Assert.Equal(2, await CountAsync(home));

            await Source.On(async () => await Source.Node.Timers("app").DeleteAsync("once"));
            await DelayAsync(500);

            Assert.Equal(1, await CountAsync(home));
        });

    private async Task SetOnceAsync(int home, int ms)
    {
        var layout = Source.Node.Catalog.Current.Apps["app"].Partitions;
        var key = Enumerable.Range(0, 999).First(i => layout.PartitionOfValue($"s{i}") == home);
        var when = Apps.FunctionTimer.Once(_sim.Loop.Clock.GetUtcNow().AddMilliseconds(ms));
        var timer = new NamedTimer("once", "tick", when).WithText($$"""{"shop":"s{{key}}"}""");
        await Source.On(async () => await Source.Node.Timers("app").SetAsync(timer));
    }

    private Task DelayAsync(int ms) => Task.Delay(TimeSpan.FromMilliseconds(ms), _sim.Loop.Clock);

    private Task<int> CountAsync(int home) =>
        Target.On(async () =>
            (
                await Target.Node.Engine.ReadEventsAsync(
                    new("app", home),
                    new("tick", EventState.Ready),
                    default,
                    100,
                    default
                )
            ).Count
        );

    private async Task<int> SetAsync(string name, ClusterSimNode owner, int ms)
    {
        await _sim.UntilAsync(() => Source.Node.Catalog.Current.Apps["app"].Partitions.Count == 16);
        var layout = Source.Node.Catalog.Current.Apps["app"].Partitions;
        var key = Enumerable
            .Range(0, 100)
            .Select(i => $"s{i}")
            .First(one => _sim.OwnerOf("app", layout.PartitionOfValue(one)) == owner.Id);
        var timer = TimerStory.Every(ms, name).WithText($$"""{"shop":"{{key}}"}""");
        Assert.True(
            (
                await Source.On(async () => await Source.Node.Timers("app").SetAsync(timer))
            ).IsCommitted
        );
        return layout.PartitionOfValue(key);
    }
}
