using System.Text;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;
using Waverless.Workflows;

namespace Waverless.Repartitioning;

/// <summary>
/// Updates the hosts of <see cref="TenantApp"/> to other layouts while tenants place orders, and crashes or
/// freezes a host at a random step of each change.
/// </summary>
internal sealed class RepartitionSimulation
{
    private const int Tenants = 6;

    private readonly ClusterSim _sim;
    private readonly List<(string Workflow, string Job)> _started = [];
    private int _partitions;
    private bool _isOver;

    public RepartitionSimulation(int seed, bool hasDatabase)
    {
        _sim = new ClusterSim(
            seed,
            hasDatabase ? 3 : 1,
            hasDatabase
                ? loop => new SimDatabase(loop) { LostResponses = 0.002, LateOperations = 0.002 }
                : null
        );
        _sim.Functions = _ => TenantApp.Create(_partitions, _sim.Loop.Clock, _sim.Violations);
    }

    private Random Random => _sim.Loop.Random;

    private IEnumerable<LayoutChange> Changes =>
        _sim.Nodes.Values.SelectMany(node => node.Node.Layouts.Changes);

    public void Run() =>
        _sim.Run(async () =>
        {
            var tenants = Enumerable
                .Range(0, Tenants)
                .Select(number => OrderAsync($"t{number}"))
                .ToList();
            foreach (
                var partitions in (int[])
                    [Random.Next(2, 9), Random.Next(9, 13), Random.Next(0, 3) * 2]
            )
            {
                _sim.Database?.BeginFaults();
                await _sim.Loop.DelayAsync(1);
                await ChangeAsync(partitions);
            }

            await _sim.Loop.DelayAsync(1);
            _isOver = true;
            _sim.Database?.EndFaults();
            var orders = await tenants.AllEndedAsync();
            await _sim.Loop.DelayAsync(45);
            await _sim.Nodes[1].Scheduler.Start(() => CheckAsync(_sim.Nodes[1].Node, orders));
        });

    private async Task ChangeAsync(int partitions)
    {
        _partitions = partitions;
        foreach (var id in _sim.Nodes.Keys.ToList())
        {
            await _sim.LeaveAsync(id);
            await _sim.BootAsync(id);
        }

        var step = (LayoutStep)Random.Next(1, (int)LayoutStep.Undo);
        while (!IsDone() && !Changes.Any(change => change.Step >= step))
        {
            await _sim.Loop.DelayAsync(0.002);
        }

        await _sim.Loop.DelayAsync(Random.NextDouble() / 100);
        var victim = (uint)Random.Next(1, _sim.Nodes.Count + 1);
        if (Random.Next(3) == 0)
        {
            _sim.SetHung(victim, true);
            await _sim.Loop.DelayAsync(9);
            _sim.SetHung(victim, false);
        }
        else
        {
            _sim.Crash(victim);
            await _sim.BootAsync(victim);
        }

        // Each late operation stalls a partition for seconds, and a step needs all partitions.
        if (!await _sim.Loop.UntilAsync(IsDone, TimeSpan.FromSeconds(30)))
        {
            _sim.Database?.EndFaults();
        }

        Assert.True(
            await _sim.Loop.UntilAsync(IsDone, TimeSpan.FromMinutes(3)),
            string.Join(
                ' ',
                [
                    $"{partitions}:",
                    .. Changes.Select(change => $"{change.Step}"),
                    .. _sim.Nodes.Values.SelectMany(
                        node => node.Node.Health.Failing,
                        (_, work) => work.Text
                    ),
                ]
            )
        );
    }

    private bool IsDone() =>
        _sim.Nodes.Values.All(node =>
            node.Node.Catalog.Current.Apps["shop"] is { LayoutGate.IsChanging: false } app
            && app.Partitions.Count == Math.Max(1, _partitions)
        );

    /// <summary>Places orders until the end, each until it succeeds. Returns their number.</summary>
    private async Task<int> OrderAsync(string tenant)
    {
        for (var number = 0; ; number++)
        {
            var (order, id) = (new TenantApp.Order(tenant, number, _isOver), $"{tenant}-{number}");
            var job = await PlaceAsync(order, id);
            _started.Add((id, job));
            await _sim.Loop.DelayAsync(
                Random.NextDouble()
                    * (Changes.Any(change => change.Step != LayoutStep.None) ? 0.2 : 1)
            );
            if (await PlaceAsync(order, id) != job)
            {
                _sim.Violations.Add($"{order} was not recognized as a repetition");
            }

            if (order.IsLast)
            {
                return number + 1;
            }
        }
    }

    private async Task<string> PlaceAsync(TenantApp.Order order, string id)
    {
        while (true)
        {
            if (
                _sim.Nodes.GetValueOrDefault((uint)Random.Next(1, 4)) is { Node.IsReady: true } node
            )
            {
                var call = node.CallAsync("shop/add", order.Json(), once: id);
                if (
                    await _sim.Loop.UntilAsync(() => call.IsCompleted, TimeSpan.FromSeconds(2))
                    && await call is var result
                )
                {
                    if (result.IsCompleted)
                    {
                        return result.Text;
                    }

                    Assert.False(
                        result.Status
                            is InvocationStatus.PermissionDenied
                                or InvocationStatus.Failed,
                        result.Error
                    );
                }
            }

            await _sim.Loop.DelayAsync(0.02);
        }
    }

    private async Task CheckAsync(Node node, int[] orders)
    {
        Assert.True(_sim.Violations.Count == 0, string.Join('\n', _sim.Violations));
        var expected = orders
            .SelectMany(
                (count, tenant) =>
                    TenantApp
                        .Kinds.Select(kind => $"count_t{tenant}_{kind}={count}")
                        .Append($"last_t{tenant}_{count}=")
            )
            .ToList();
        var (found, layout) = (new List<string>(), node.Catalog.Current.Apps["shop"].Partitions);
        for (var number = 0; number < 13; number++)
        {
            var partition = new PartitionId("shop", number);
            foreach (
                var entry in (
                    await node.Engine.ScanAsync(partition, KvRange.Prefix(""), default, default)
                ).Entries
            )
            {
                Assert.Equal(layout.PartitionOf(entry.Key.Span), number);
                found.Add($"{entry.Key}={Encoding.UTF8.GetString(entry.Value.Span)}");
            }

            foreach (
                var prefix in (string[])["move/", "timer/", "alarm/", "debounce/", "workflow-set/"]
            )
            {
                var left = await node.Engine.ScanAsync(
                    partition,
                    KvRange.Prefix(prefix),
                    ReadOptions.System,
                    default
                );
                found.AddRange(left.Entries.Select(entry => $"{partition} {entry.Key}"));
            }
        }

        Assert.True(
            expected.ToHashSet().SetEquals(found),
            $"expected {string.Join(' ', expected.Except(found))}\n"
                + $"found {string.Join(' ', found.Except(expected))}"
        );
        foreach (var (workflow, job) in _started)
        {
            Assert.Equal(
                (workflow, WorkflowState.Succeeded),
                (workflow, (await node.Workflows.FindAsync("shop/flow", workflow))?.State)
            );
            Assert.Equal(
                (workflow, JobState.Succeeded),
                (workflow, (await node.Jobs.FindAsync(job))?.State)
            );
        }
    }
}
