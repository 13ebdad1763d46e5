using System.Text;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Cluster.Moves;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Workflows.Clusters;

/// <summary>
/// Runs random workflows on a cluster while a plan of faults runs, clocks jump, and another node joins and
/// leaves, so that partitions move away and return to nodes that have run their workflows before.
/// </summary>
internal sealed class FlowClusterSimulation
{
    private const int Flows = 24;
    private const int Nodes = 3;
    private const int SkewSecondsMax = 12;
    private static readonly TimeSpan EndTimeout = TimeSpan.FromMinutes(5);

    private readonly ClusterSim _sim;
    private readonly Dictionary<uint, TimeSpan> _skews = [];
    private bool _isOver;

    /// <param name="seed">Determines the workflows, all faults and the order of all tasks.</param>
    /// <param name="hasFaults">False for a single node without faults.</param>
    /// <param name="createDatabase">
    /// Creates the database with the data of the cluster. Null if each node keeps its data on its
    /// own disk.
    /// </param>
    /// <param name="counters">Commit mode of the functions that count their calls.</param>
    public FlowClusterSimulation(
        int seed,
        bool hasFaults,
        Func<SimLoop, SimDatabase>? createDatabase = null,
        CommitMode counters = CommitMode.Atomic
    )
    {
        Plan = hasFaults ? new FaultPlan(seed, Nodes) : null;
        _sim = new ClusterSim(seed, hasFaults ? Nodes : 1, createDatabase)
        {
            Moves = createDatabase is null,
            SkewOf = _skews.GetValueOrDefault,
        };
        Outside = new FlowOutside(_sim);

        // Most histories are too short to stay in memory. With faults, most seeds therefore keep all.
        var cachedFrom = hasFaults && seed % 4 != 0 ? 1 : WorkflowCache.HistoryItemsMin;
        _sim.Functions = node =>
            new RandomFlows(seed, Outside, node, counters, cachedFrom).Functions;
    }

    /// <summary>The faults. Null if there are none.</summary>
    public FaultPlan? Plan { get; }

    public FlowOutside Outside { get; }

    /// <summary>Trace of all tasks in their order.</summary>
    public SimTrace Trace => _sim.Loop.Trace;

    /// <summary>
    /// Returns one line for the end of each workflow, and one for each key. Throws if an invariant is
    /// violated.
    /// </summary>
    public List<string> Run()
    {
        var lines = new List<string>();
        _sim.Run(async () =>
        {
            var starts = Enumerable.Range(0, Flows).Select(StartAsync).ToList();
            if (Plan is not null)
            {
                await DisturbAsync(Plan);
            }

            await WithinAsync(Task.WhenAll(starts), "the start of the workflows");
            await EndedAsync();
            if (_sim.Database is not null)
            {
                // Restart all nodes, so that the data of the database is checked, not the nodes' copies.
                _sim.Nodes.Keys.ToList().ForEach(_sim.Crash);
                await HealAsync();
                await EndedAsync();
            }

            Assert.True(_sim.Violations.Count == 0, string.Join('\n', _sim.Violations));
            await ReadAsync(lines);
        });
        return lines;
    }

    private async Task StartAsync(int number)
    {
        await _sim.Loop.DelayAsync(number * (Plan?.Lasts ?? 0) * 0.8 / Flows);
        await Outside.StartAsync($"w{number}");
        Outside.Workflows.TryAdd($"w{number}", RandomFlows.Root);
    }

    private async Task DisturbAsync(FaultPlan plan)
    {
        _sim.Database?.BeginFaults();
        var others = Task.WhenAll(JumpAsync(), CrashAsync(), JoinAndLeaveAsync());
        await Task.WhenAll(
            new FaultRunner(_sim, plan).RunAsync(),
            _sim.Loop.DelayAsync(plan.Lasts)
        );
        _isOver = true;
        await others;
        _sim.Database?.EndFaults();
        await HealAsync();
    }

    /// <summary>Sets the clocks of random nodes forward and back. They are never corrected.</summary>
    private async Task JumpAsync()
    {
        while (!_isOver)
        {
            var seconds = SkewSecondsMax * ((2 * _sim.Loop.Random.NextDouble()) - 1);
            _skews[(uint)_sim.Loop.Random.Next(1, Nodes + 2)] = TimeSpan.FromSeconds(seconds);
            await PauseAsync(2);
        }
    }

    /// <summary>Crashes random nodes for a short time, because a plan contains only few crashes.</summary>
    private async Task CrashAsync()
    {
        while (!_isOver)
        {
            await PauseAsync(2);
            var id = (uint)_sim.Loop.Random.Next(1, Nodes + 1);
            if (_sim.Nodes.GetValueOrDefault(id) is { IsHung: false })
            {
                _sim.Crash(id);
                await PauseAsync(0.2);
                await RestartAsync(id);
            }
        }
    }

    private Task RestartAsync(uint id) =>
        _sim.IsAlive(id) ? Task.CompletedTask : _sim.BeginAsync(id);

    private async Task JoinAndLeaveAsync()
    {
        for (var id = Nodes + 1u; !_isOver; id++)
        {
            await PauseAsync(1);
            await WithinAsync(_sim.JoinAsync(id, weight: Nodes), $"the start of node {id}");
            await PauseAsync(2);
            await WithinAsync(LeaveAsync(_sim.Nodes[id]), $"the departure of node {id}");
        }
    }

    /// <summary>Lets a node give its partitions away and stop. If a fault prevents this, it stays.</summary>
    private async Task LeaveAsync(ClusterSimNode node)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(20), _sim.Loop.Clock);
        try
        {
            if (node.Node.Cluster!.Moves is { } moves)
            {
                await node.Scheduler.Start(() =>
                    moves.Departure.LeaveAsync(new NodeId(node.Id), patience.Token)
                );
            }
        }
        catch (Exception failure)
            when (failure is LeaveException or OperationCanceledException or StorageException)
        {
            return;
        }

        await _sim.StopAsync(node.Id);
    }

    private async Task HealAsync()
    {
        for (var id = 1u; id <= Nodes; id++)
        {
            await RestartAsync(id);
        }

        await _sim.UntilAsync(() => _sim.Nodes.Values.All(node => node.Node.IsReady));
    }

    /// <summary>Waits until all workflows have ended, and all messages have been processed.</summary>
    private async Task EndedAsync()
    {
        var ended = new HashSet<string>(StringComparer.Ordinal);
        var end = _sim.Loop.Clock.Elapsed + EndTimeout;
        while (Outside.Workflows.Keys.FirstOrDefault(id => !ended.Contains(id)) is { } id)
        {
            var workflow = await FindAsync(id);
            if (workflow is { HasEnded: true })
            {
                ended.Add(id);
                continue;
            }

            if (_sim.Loop.Clock.Elapsed >= end)
            {
                var steps = await Outside.TryAsync(async workflows =>
                    await workflows.ReadHistoryAsync(Outside.Workflows[id], id)
                );
                Assert.Fail(
                    $"'{id}' has not ended {EndTimeout} after the last fault: {workflow?.State} "
                        + $"[{string.Join(", ", workflow?.WaitsFor ?? [])}] {workflow?.Error}\n"
                        + string.Join(
                            '\n',
                            steps?.Select(step =>
                                $"{step.Number} {step.Kind} {step.Name} ended {step.EndedAt:O}"
                            ) ?? []
                        )
                        + "\n"
                        + string.Join('\n', _sim.Nodes.Values.Select(Describe))
                );
            }

            await _sim.Loop.DelayAsync(0.5);
        }

        var quiet = 0;
        await _sim.UntilAsync(() =>
        {
            var isEmpty = _sim.Nodes.Values.All(node =>
                RandomFlows.Apps.Keys.All(app => node.Node.Backlog.Of(app) == 0)
                && node.Node.Events.Inboxes.SelectMany(inbox => inbox.Lanes)
                    .All(lane =>
                        lane.IsIdle && lane.Counts() is { Ready: 0, Postponed: 0, Delayed: 0 }
                    )
            );
            quiet = isEmpty ? quiet + 1 : 0;
            return quiet > 100;
        });
    }

    private async Task ReadAsync(List<string> lines)
    {
        foreach (var id in Outside.Workflows.Keys)
        {
            var workflow = await FindAsync(id);
            lines.Add($"{id} {workflow?.State} {workflow?.Result?.Text} {workflow?.Error}");
        }

        var node = _sim.Nodes[1];
        foreach (var (app, partitions) in RandomFlows.Apps)
        {
            for (var partition = 0; partition < partitions; partition++)
            {
                var scan = new KvScan { Range = KvRange.Prefix("", 1_000), Partition = partition };
                var page = await node.On(async () => await node.Store(app).ScanAsync(scan));
                Assert.Null(page.Continuation);
                lines.AddRange(
                    page.Entries.Select(entry =>
                        $"{app}/{entry.Key}={Encoding.UTF8.GetString(entry.Value.Span)}"
                    )
                );
            }
        }
    }

    private Task<Workflow?> FindAsync(string id) =>
        Outside.TryAsync(async workflows => await workflows.FindAsync(Outside.Workflows[id], id));

    private async Task WithinAsync(Task work, string what)
    {
        var first = await Task.WhenAny(work, _sim.Loop.DelayAsync(EndTimeout));
        if (first != work)
        {
            Assert.Fail(
                $"{what} has not ended within {EndTimeout}. Last error: {Outside.LastError}\n"
                    + string.Join('\n', _sim.Nodes.Values.Select(Describe))
            );
        }

        await work;
    }

    private static string Describe(ClusterSimNode node)
    {
        var cluster = node.Node.Cluster!;
        var members = cluster.Members.Current.Members.Select(member =>
            $"{member.Id} {member.State}"
        );
        var shares = cluster.Owners.Map.Owners.CountBy(home => home);
        var closed = Enumerable.Range(0, Shards.Count).Count(cluster.Owners.IsClosed);
        return $"node {node.Id}: ready {node.Node.IsReady}, epoch {cluster.Owners.Map.Epoch}, shards "
            + $"{string.Join(' ', shares)}, {closed} closed, sees {string.Join(", ", members)}";
    }

    private Task PauseAsync(double mean) =>
        _sim.Loop.DelayAsync(mean * 2 * _sim.Loop.Random.NextDouble());
}
