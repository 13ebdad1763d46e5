using System.Globalization;
using Waverless.Cluster;
using Waverless.Cluster.Deployment;
using Waverless.Cluster.Membership;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Scheduling;
using Waverless.Simulation.Databases;

namespace Waverless.Simulation.Clusters;

/// <summary>
/// Simulates a cluster of complete nodes with a random seed: clients add items through all nodes,
/// versions are deployed, and a plan of faults runs. After all faults have ended, the items must
/// match the results that the clients got.
/// </summary>
internal sealed class LedgerSimulation
{
    private const int Clients = 4;
    private const int LastVersion = 4;

    private readonly int _seed;
    private readonly FaultPlan _plan;
    private readonly ClusterSim _sim;
    private readonly LedgerProbe _probe;
    private readonly List<LedgerClient> _clients = [];
    private bool _isOver;

    /// <param name="seed">Determines all faults and the order of all steps.</param>
    /// <param name="createDatabase">
    /// Creates the database with the data of the cluster. Null if each node keeps its data on its
    /// own disk.
    /// </param>
    public LedgerSimulation(int seed, Func<SimLoop, SimDatabase>? createDatabase = null)
    {
        _seed = seed;
        _plan = new FaultPlan(seed);
        _sim = new ClusterSim(seed, _plan.Nodes, createDatabase)
        {
            Depots = true,
            Scheduler = new RandomScheduler(new SeededSequence((ulong)seed)),
            SkewOf = id => TimeSpan.FromSeconds(((seed * 7) + ((int)id * 13)) % 9 - 4),
        };
        _probe = new LedgerProbe(_sim);
    }

    public ClusterSim Cluster => _sim;

    public FaultPlan Plan => _plan;

    public int Items => _clients.Sum(client => client.Items.Count);

    public int Added => Of(LedgerOutcome.Added).Count();

    /// <summary>Trace of all steps in their order.</summary>
    public SimTrace Trace => _sim.Loop.Trace;

    /// <summary>Runs the simulation. Throws if an invariant is violated.</summary>
    public void Run() => _sim.Run(TellAsync);

    private IEnumerable<LedgerItem> Of(LedgerOutcome outcome) =>
        _clients.SelectMany(client => client.Items).Where(item => item.Outcome == outcome);

    private async Task TellAsync()
    {
        await _sim.DeployAsync(_sim.Nodes[1], Version(1));
        _sim.Database?.BeginFaults();
        for (var i = 0; i < Clients; i++)
        {
            _clients.Add(new LedgerClient(_sim, i, () => !_isOver));
        }

        var work = _clients.Select(client => client.RunAsync()).ToList();
        var deploying = DeployAsync();
        await new FaultRunner(_sim, _plan).RunAsync();
        await _sim.Loop.DelayAsync(3);
        _isOver = true;
        await Task.WhenAll(work);
        await deploying;
        await HealAsync();
        await DrainAsync();
        if (_sim.Database is { } database)
        {
            await ReloadAsync(database);
        }

        await CheckAsync();
    }

    /// <summary>Deploys versions during the faults, and records the results.</summary>
    private async Task DeployAsync()
    {
        for (var version = 2; version <= LastVersion; version++)
        {
            await _sim.Loop.DelayAsync(_plan.Lasts / LastVersion);
            var nodes = _sim
                .Nodes.Values.Where(node => !node.IsHung && node.Node.IsReady)
                .ToArray();
            if (nodes.Length == 0)
            {
                continue;
            }

            var node = nodes[_sim.Loop.Random.Next(nodes.Length)];
            var deployed = _sim.DeployAsync(node, Version(version));
            await _sim.Loop.UntilAsync(
                () => deployed.IsCompleted || _sim.Nodes.GetValueOrDefault(node.Id) != node,
                DeployLimits.PhaseTimeout * 3
            );
            if (deployed.IsFaulted)
            {
                Assert.True(
                    deployed.Exception.InnerException is DeployException or StorageException,
                    deployed.Exception.ToString()
                );
            }
        }
    }

    /// <summary>
    /// Creates a version. With a third of the seeds, triggered functions run on other nodes.
    /// </summary>
    private TestApp Version(int version) =>
        LedgerApp.Version(version, _probe, _seed % 3 == 0 ? [2, 3] : []);

    private async Task HealAsync()
    {
        foreach (var id in _sim.All.Where(id => !_sim.IsAlive(id.Value)))
        {
            await _sim.BeginAsync(id.Value);
        }

        Assert.True(
            await _sim.Loop.UntilAsync(HasConverged, TimeSpan.FromSeconds(60)),
            "a minute after the last fault, the nodes do not see each other or run different versions:\n"
                + string.Join("\n", _sim.Nodes.Values.Select(Describe))
        );
    }

    /// <summary>
    /// Restarts all nodes, so that the results are compared with the data in the database and not
    /// with the copies of the nodes.
    /// </summary>
    private async Task ReloadAsync(SimDatabase database)
    {
        database.EndFaults();
        foreach (var id in _sim.All)
        {
            _sim.Crash(id.Value);
        }

        await HealAsync();
        await DrainAsync();
    }

    private bool HasConverged() =>
        _sim.Nodes.Values.All(node =>
            node.Node.IsReady
            && node.Node.Cluster!.Members.Current.Members.Count(member =>
                member.State == MemberState.Alive
            ) == _sim.Nodes.Count
        )
        && _sim.Nodes.Values.Select(VersionOf).Distinct().Count() == 1;

    private string Describe(ClusterSimNode node) =>
        $"node {node.Id}: ready {node.Node.IsReady}, version {VersionOf(node)}, finds the metadata on "
        + $"{node.Node.Cluster!.Owners.Coordinator}, sees "
        + string.Join(
            ", ",
            node.Node.Cluster!.Members.Current.Members.Select(member =>
                $"{member.Id} {member.State}"
            )
        );

    private static string VersionOf(ClusterSimNode node) =>
        new SimDepot(null!, node).ActiveHash(LedgerApp.Name);

    /// <summary>Waits until no inbox or outbox on any node contains events.</summary>
    private async Task DrainAsync()
    {
        // The backlog does not count outboxes, whose deliveries can wait for a scaled timeout.
        for (var seconds = 0; await HasOutgoingAsync(); seconds++)
        {
            Assert.True(seconds < 600, "an outbox has events 10 minutes after the last fault");
            await _sim.Loop.DelayAsync(1);
        }

        var quiet = 0;
        Assert.True(
            await _sim.Loop.UntilAsync(
                () =>
                {
                    var isEmpty = _sim.Nodes.Values.All(node =>
                        node.Node.Backlog.Of(LedgerApp.Name) == 0
                    );
                    quiet = isEmpty ? quiet + 1 : 0;
                    return quiet > 300;
                },
                TimeSpan.FromMinutes(10)
            ),
            "events wait 10 minutes after the last fault"
        );
    }

    private async Task<bool> HasOutgoingAsync()
    {
        foreach (var node in _sim.Nodes.Values)
        {
            foreach (
                var partition in node
                    .Engine.Partitions.Where(node.Node.Cluster!.Owners.IsServed)
                    .ToList()
            )
            {
                try
                {
                    if (
                        await node.Engine.ReadEventsAsync(
                            partition,
                            new("", EventState.Outbox),
                            default,
                            1,
                            default
                        )
                        is [_]
                    )
                    {
                        return true;
                    }
                }
                catch (StorageException)
                {
                    // The partition is changing its owner.
                    return true;
                }
            }
        }

        return false;
    }

    private async Task CheckAsync()
    {
        Assert.Empty(_sim.Violations);
        var there = new Dictionary<int, int>();
        var hasLost = _sim.Database is { HasLostCommits: true };
        foreach (var item in _clients.SelectMany(client => client.Items))
        {
            var count = await CountAsync($"item_{item.Account}_{item.Number}");
            var (least, most) = item.Outcome switch
            {
                LedgerOutcome.Added => (hasLost ? 0 : 1, 1),
                LedgerOutcome.Refused => (0, 0),
                _ => (0, 1),
            };
            Assert.True(
                count >= least && count <= most,
                $"{item} is there {count} times; expected {least} to {most}"
            );
            there[item.Account] = there.GetValueOrDefault(item.Account) + count;

            var other = LedgerApp.OtherOf(item.Account, item.Number);
            var seen = await CountAsync($"seen_{item.Account}_{item.Number}");
            var mailed = await CountAsync($"mail_{other}_{item.Number}");
            Assert.True(
                seen == count,
                $"{item} exists {count} times and was processed {seen} times"
            );

            // If commits were lost, messages between partitions can be lost too, or arrive without
            // the commit that sent them. That commit had the idempotency key, so a retry sends once more.
            Assert.True(
                mailed == count
                    || (hasLost && mailed <= Math.Min(2, _probe.Added.Count(item.Number.Equals))),
                $"{item} exists {count} times and was mailed {mailed} times"
            );
        }

        foreach (var (account, count) in there)
        {
            Assert.Equal(count, await CountAsync($"sum_{account}"));
        }
    }

    private async Task<int> CountAsync(string key)
    {
        var nodes = _sim.Nodes.Values.ToArray();
        var node = nodes[_sim.Loop.Random.Next(nodes.Length)];
        var value = await node.GetAsync(LedgerApp.Name, key);
        return int.Parse(value ?? "0", CultureInfo.InvariantCulture);
    }
}
