using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;
using Waverless.Timers;

namespace Waverless.Tenancy;

public sealed class TenantTimerTests
{
    private readonly Sim _sim = new();
    private readonly List<(string Tenant, int Minute, int Missed)> _ran = [];
    private readonly HashSet<Events.EventId> _events = [];
    private Func<IEnumerable<string>> _list = () => ["a", "b", "c"];
    private Func<string, Task> _work = _ => Task.CompletedTask;

    public TenantTimerTests() =>
        _sim.Tenants = new TenantContexts(new() { List = (_, _) => Task.FromResult(_list()) });

    public static MatrixTheoryData<int, bool> Crashes =>
        new(Enumerable.Range(1, 14), [false, true]);

    [Theory]
    [MemberData(nameof(Crashes))]
    public void A_crash_at_any_commit_leaves_one_event_for_each_tenant(int at, bool after) =>
        _sim.Run(async () =>
        {
            Declare(_sim.App("app"));
            var node = await _sim.BootAsync();
            bool Dies(PartitionId p, Commit c) => --at == 0;
            node.Engine.CrashAfter = after ? Dies : null;
            node.Engine.CrashBefore = after ? null : Dies;
            await _sim.DelayAsync(70_000);
            node.Crash();
            await _sim.BootAsync();
            await _sim.DelayAsync(20_000);

            Assert.Equal([("a", 1, 0), ("b", 1, 0), ("c", 1, 0)], _ran.Distinct().Order());
            Assert.Equal(3, _events.Count);
        });

    [Theory]
    [InlineData(MisfirePolicy.Last, "1/0 4/2")]
    [InlineData(MisfirePolicy.Skip, "1/0 4/2")]
    [InlineData(MisfirePolicy.All, "1/0 2/0 3/0 4/0")]
    public void Only_a_slow_tenant_misses_occurrences(MisfirePolicy policy, string expected) =>
        _sim.Run(async () =>
        {
            var end = new TaskCompletionSource();
            _work = tenant => tenant == "a" ? end.Task : Task.CompletedTask;
            Declare(_sim.App("app"), policy).Partitions = 1;
            var node = await _sim.BootAsync();
            await _sim.DelayAsync(250_000);
            Assert.Equal("1/0 2/0 3/0 4/0", RunsOf("b"));
            Assert.Equal(1, await node.StoredEventsAsync("app"));

            end.SetResult();
            await _sim.DelayAsync(1_000);

            Assert.Equal(expected, RunsOf("a"));
            Assert.Equal(1, node.Engine.DeferredIn(new("app", 0)).Timers);
        });

    [Fact]
    public void A_tenant_whose_overlapping_run_cannot_start_gets_no_further_events() =>
        _sim.Run(async () =>
        {
            var end = new TaskCompletionSource();
            _list = () => ["a"];
            _work = _ => end.Task;
            Declare(_sim.App("app"))
                .With(
                    "tick",
                    f =>
                        f with
                        {
                            Timer = f.Timer! with { MayOverlap = true },
                            Limits = f.Limits with { Concurrency = 1 },
                        }
                );
            await _sim.BootAsync();
            await _sim.DelayAsync(370_000);

            end.SetResult();
            await _sim.DelayAsync(2_000);

            Assert.Equal("1/0 2/0 6/3", RunsOf("a"));
        });

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public void The_list_and_each_tenant_are_retried_separately() =>
        _sim.Run(async () =>
        {
            var (lists, attempts) = (0, 0);
            _list = () => ++lists == 1 ? throw new IOException() : ["a", "b", "a"];
            _work = tenant =>
                tenant == "a" && ++attempts == 1 ? throw new IOException() : Task.CompletedTask;
            Declare(_sim.App("app"));
            await _sim.BootAsync();
            await _sim.DelayAsync(110_000);

            Assert.Equal((2, "1/0 1/0", "1/0"), (lists, RunsOf("a"), RunsOf("b")));
        });

    [Fact]
    public void A_removed_timer_loses_the_events_and_occurrences_of_its_tenants() =>
        _sim.Run(async () =>
        {
            _work = _ => new TaskCompletionSource().Task;
            var app = Declare(_sim.App("app"));
            app.Partitions = 1;
            var node = await _sim.BootAsync();
            await _sim.DelayAsync(130_000);
            node.Crash();
            app.With("tick", f => f with { Timer = null, Tenants = TenantMode.Own, Rpc = true });
            node = await _sim.BootAsync();
            await _sim.DelayAsync(70_000);

            Assert.Equal((3, 0), (_ran.Count, node.Engine.DeferredIn(new("app", 0)).Timers));
        });

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public void Occurrences_become_dead_letters_when_the_timer_is_no_longer_for_each_tenant() =>
        _sim.Run(async () =>
        {
            _work = _ => new TaskCompletionSource().Task;
            var app = Declare(_sim.App("app"));
            app.Partitions = 1;
            var node = await _sim.BootAsync();
            await _sim.DelayAsync(130_000);
            node.Crash();

            _work = _ => Task.CompletedTask;
            app.With("tick", f => f with { Tenants = TenantMode.Across });
            node = await _sim.BootAsync();
            await _sim.DelayAsync(1_200_000);

            var page = await node.Node.DeadLetters.ListAsync(new());
            Assert.Equal(
                "aabbcc",
                string.Concat(page.Letters.Select(one => one.Record.PartitionKey).Order())
            );
            Assert.All(
                page.Letters,
                one => Assert.Contains("lacks [EachTenant]", one.Record.LastError)
            );
        });

    [Fact]
    public void Due_occurrences_move_with_their_tenants() =>
        _sim.Run(async () =>
        {
            _work = _ => new TaskCompletionSource().Task;
            var app = Declare(_sim.App("app"), MisfirePolicy.All);
            var node = await _sim.BootAsync();
            await node.Node.RuleStore.ChangeAsync(
                new("app", null, "b"),
                _ => new(true, null, null),
                default
            );
            await _sim.DelayAsync(130_000);
            node.Crash();
            (app.Partitions, _work) = (7, _ => Task.CompletedTask);
            node = await _sim.BootAsync();
            await _sim.DelayAsync(60_000);
            Assert.Equal(
                (7, ""),
                (node.Node.Catalog.Current.Apps["app"].Partitions.Count, RunsOf("b"))
            );

            await node.Node.RuleStore.ChangeAsync(
                new("app", null, "b"),
                _ => new(false, null, null),
                default
            );
            await _sim.DelayAsync(5_000);

            Assert.Equal(("1/0 2/0 3/0", 9), (RunsOf("b"), _events.Count));
        });

    [FullRunFact]
    public void A_list_that_exceeds_one_commit_reaches_each_tenant_once() =>
        _sim.Run(async () =>
        {
            _sim.Settings = _sim.Settings with { Kv = new() { BatchBytesMax = 512 * 1024 } };
            _list = () => Enumerable.Range(0, 2_500).Select(i => $"t{i}");
            Declare(_sim.App("app"));
            await _sim.BootAsync();
            await _sim.DelayAsync(110_000);

            Assert.Equal(_list().Order(), _ran.Select(run => run.Tenant).Order());
        });

    [FullRunFact]
    public void Tenants_on_all_nodes_get_each_occurrence()
    {
        var cluster = new ClusterSim(1, 3, loop => new SimDatabase(loop))
        {
            Settings = _sim.Settings,
            Tenants = _sim.Tenants,
        };
        _list = () => Enumerable.Range(0, 40).Select(i => $"t{i}");
        Declare(cluster.App("app")).Partitions = 16;

        cluster.Run(() => cluster.Loop.DelayAsync(150));

        Assert.All(_list(), tenant => Assert.Equal("1/0 2/0", RunsOf(tenant)));
    }

    [FullRunFact]
    public void Occurrences_outlast_an_abandoned_update_that_has_no_timer_for_each_tenant()
    {
        var cluster = new ClusterSim(1, 2, loop => new SimDatabase(loop))
        {
            Settings = _sim.Settings,
            Tenants = _sim.Tenants,
        };
        Declare(cluster.App("app"));
        Task PauseAsync(bool isPaused) =>
            cluster
                .Nodes[1]
                .On(async () =>
                {
                    await cluster
                        .Nodes[1]
                        .Node.RuleStore.ChangeAsync(
                            new("app", null, "b"),
                            _ => new(isPaused, null, null),
                            default
                        );
                    return true;
                });

        cluster.Run(async () =>
        {
            await PauseAsync(true);
            await cluster.UntilAsync(() => _ran.Count == 2);
            await cluster.StopAsync(2);
            cluster.OwnApps[2] = [WithoutEachTenant()];
            await cluster.BootAsync(2);
            await cluster.Loop.DelayAsync(15);
            await PauseAsync(false);
            await cluster.Loop.DelayAsync(10);
            Assert.Empty(RunsOf("b"));
            await cluster.StopAsync(2);
            await cluster.Loop.DelayAsync(20);
        });

        Assert.Equal("1/0", RunsOf("b"));
    }

    [FullRunFact]
    [ExpectsLog(Faults.Functions)]
    public void A_node_without_a_database_retries_occurrences_until_its_update()
    {
        var cluster = new ClusterSim(1, 2) { Settings = _sim.Settings, Tenants = _sim.Tenants };
        _list = () => Enumerable.Range(0, 20).Select(i => $"t{i}");
        Declare(cluster.App("app"));

        cluster.Run(async () =>
        {
            var id = cluster.Other(cluster.OwnerOf("app")).Id;
            await cluster.StopAsync(id);
            cluster.OwnApps[id] = [WithoutEachTenant()];
            await cluster.BootAsync(id);
            await cluster.UntilAsync(() => _ran.Count > 0);
            await cluster.Loop.DelayAsync(1);
            Assert.InRange(_ran.Count, 1, 19);
            await cluster.StopAsync(id);
            cluster.OwnApps.Clear();
            await cluster.BootAsync(id);
            await cluster.Loop.DelayAsync(30);
        });

        Assert.All(_list(), tenant => Assert.Equal("1/0", RunsOf(tenant)));
    }

    private TestApp WithoutEachTenant() =>
        Declare(new("app") { Code = "other" })
            .With("tick", f => f with { Tenants = TenantMode.Across });

    private string RunsOf(string tenant) =>
        string.Join(
            ' ',
            _ran.Where(run => run.Tenant == tenant).Select(run => $"{run.Minute}/{run.Missed}")
        );

    private TestApp Declare(TestApp app, MisfirePolicy policy = MisfirePolicy.Last)
    {
        var began = _sim.Time.GetUtcNow();
        app.Partitions = 4;
        return app.Function(
                "tick",
                f => f.Timer("1m", misfire: policy).Timeout(TimeSpan.FromMinutes(10)),
                call =>
                {
                    var (firing, tenant) = (
                        TimerStory.FiringOf(call.Invocation),
                        call.Invocation.PartitionKey!
                    );
                    Assert.Equal(("tick", 0), (firing.Name, call.Text.Length));
                    _events.Add(call.Invocation.EventId);
                    _ran.Add((tenant, (int)(firing.Scheduled - began).TotalMinutes, firing.Missed));
                    return _work(tenant);
                }
            )
            .With("tick", f => f with { Tenants = TenantMode.Each });
    }
}
