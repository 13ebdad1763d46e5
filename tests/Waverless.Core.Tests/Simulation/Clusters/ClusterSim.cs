using Waverless.Cluster;
using Waverless.Cluster.Following;
using Waverless.Cluster.Moves;
using Waverless.Cluster.Placement;
using Waverless.Messaging;
using Waverless.Messaging.Memory;
using Waverless.Nodes;
using Waverless.Scheduling;
using Waverless.Simulation.Databases;
using Waverless.Storage;

namespace Waverless.Simulation.Clusters;

/// <summary>
/// Simulates a cluster of complete nodes with one thread, one clock, one random seed and a faulty
/// network.
/// </summary>
internal sealed class ClusterSim : IFaultTarget
{
    private readonly Dictionary<uint, MemoryDisk> _disks = [];
    private readonly List<ClusterNode> _file = [];

    public ClusterSim(
        int seed = 1,
        int nodes = 3,
        Func<SimLoop, SimDatabase>? createDatabase = null
    )
    {
        Loop = new SimLoop(seed);
        Database = createDatabase?.Invoke(Loop);
        Network = new MemoryNetwork(Loop.Clock, Loop.Story, new Random(seed))
        {
            SilenceTimeout = TimeSpan.FromSeconds(2),

            // The delays of a local network, so that messages can overtake each other.
            Faults = new LinkFaults
            {
                MinDelay = TimeSpan.FromMilliseconds(0.1),
                MaxDelay = TimeSpan.FromMilliseconds(1),
            },
        };
        for (var id = 1u; id <= nodes; id++)
        {
            _file.Add(new ClusterNode(Address(id), NodeRoles.All));
        }
    }

    public SimLoop Loop { get; }

    /// <summary>
    /// Database with the data of the cluster. Null if each node keeps its data on its own disk.
    /// </summary>
    public SimDatabase? Database { get; }

    public MemoryNetwork Network { get; }

    /// <summary>Whether a node without a database keeps large blobs in a folder of objects.</summary>
    public bool HasObjectFolders { get; init; }

    /// <summary>The bucket of all nodes. Null for none.</summary>
    public SimBucket? Bucket { get; set; }

    public NodeSettings Settings { get; set; } = new();

    public IScheduler Scheduler { get; set; } = new LocalityScheduler();

    /// <summary>Whether each node has one processor, for which computing functions wait.</summary>
    public bool HasProcessors { get; init; }

    /// <summary>Creates the history of a node. Null if the nodes have none.</summary>
    public Func<History.IHistoryStore>? CreateHistory { get; init; }

    /// <summary>Wraps the engine of each node in a cluster without a database.</summary>
    public Func<Kv.IStorageEngine, Kv.IStorageEngine> Decorate { get; init; } =
        static engine => engine;

    public List<TestApp> Apps { get; } = [];

    /// <summary>Null if the nodes have no tenants.</summary>
    public Invocations.ITenantSource? Tenants { get; set; }

    public Action<ScriptedRuntime, uint>? PrepareRuntime { get; set; }

    /// <summary>The apps of nodes that do not start with <see cref="Apps"/>, by node id.</summary>
    public Dictionary<uint, TestApp[]> OwnApps { get; } = [];

    /// <summary>The names of the nodes' applications, by node id.</summary>
    public Dictionary<uint, string> Programs { get; } = [];

    /// <summary>Returns the named buckets that all nodes have.</summary>
    public Func<string, Kv.IObjectStore?>? FindBucket { get; set; }

    /// <summary>
    /// Returns the .NET functions of a node, which run in the same runtime as in a host. Null if there
    /// are none.
    /// </summary>
    public Func<ClusterSimNode, ManagedFunctions>? Functions { get; set; }

    /// <summary>Whether apps can be deployed while the cluster is running.</summary>
    public bool Depots { get; set; }

    /// <summary>Size of a package. The default is larger than one chunk.</summary>
    public int PackedBytes { get; init; } = 600_000;

    /// <summary>Whether partitions are moved to the nodes in the placement map.</summary>
    public bool Moves { get; set; }

    /// <summary>Returns whether a node crashes at a step of a move. Null for no crashes.</summary>
    public Func<uint, MoveStep, bool>? DiesAt { get; set; }

    /// <summary>
    /// Returns whether a node cannot run a package. Null if all nodes can run all packages.
    /// </summary>
    public Func<uint, Waverless.Apps.AppPackage, bool>? Unfit { get; set; }

    /// <summary>Whether new versions fail to start.</summary>
    public bool StartFails { get; set; }

    /// <summary>Whether nodes check versions in the same way as real ones.</summary>
    public bool TriesVersions { get; set; }

    /// <summary>Time in seconds until a failed start is reported.</summary>
    public double StartSeconds { get; set; }

    /// <summary>Time in seconds that each node needs to prepare a version, by its hash.</summary>
    public Dictionary<string, double> CompileSeconds { get; } = [];

    /// <summary>Returns whether a node's disk is full. Null if no disk is.</summary>
    public Func<uint, bool>? Full { get; set; }

    /// <summary>Apps that can be deployed, by hash. The packages contain no code.</summary>
    public Dictionary<string, TestApp> Deployable { get; } = new(StringComparer.Ordinal);

    /// <summary>The partition settings on the disk of each node.</summary>
    public Dictionary<uint, Waverless.Apps.MemoryPartitionLayouts> Layouts { get; } = [];

    /// <summary>The scratch files of each node, which also outlive a restart with a database.</summary>
    public SortedDictionary<uint, Kv.IScratchFiles> Scratch { get; } = [];

    /// <summary>Running nodes by id.</summary>
    public SortedDictionary<uint, ClusterSimNode> Nodes { get; } = [];

    /// <summary>All invocations with their nodes.</summary>
    public List<(uint Node, string Function, string Payload)> Attempts { get; } = [];

    public IReadOnlyList<ClusterNode> File => _file;

    /// <summary>Configured nodes that store partitions.</summary>
    public IEnumerable<ClusterNode> Workers =>
        _file.Where(node => node.Roles.HasFlag(NodeRoles.Worker));

    /// <summary>Returns the current clock skew of a node.</summary>
    public Func<uint, TimeSpan> SkewOf { get; set; } = static _ => TimeSpan.Zero;

    /// <summary>Returns the scale of the deadlines of a node.</summary>
    public Func<uint, int> ScaleOf { get; set; } = static _ => 1;

    /// <summary>Violated invariants that functions have detected.</summary>
    public List<string> Violations { get; } = [];

    public IReadOnlyCollection<NodeId> All => [.. _file.Select(node => node.Id)];

    public TestApp App(string name)
    {
        var app = new TestApp(name);
        Apps.Add(app);
        return app;
    }

    /// <summary>Sets the tags of a configured node before it starts.</summary>
    public void Tag(uint id, params string[] tags)
    {
        var index = _file.FindIndex(node => node.Id.Value == id);
        _file[index] = _file[index] with { Tags = [.. tags] };
    }

    /// <summary>Sets the roles of a configured node before it starts.</summary>
    public void SetRoles(uint id, NodeRoles roles)
    {
        var index = _file.FindIndex(node => node.Id.Value == id);
        _file[index] = new ClusterNode(_file[index].Address, roles);
    }

    /// <summary>Nodes whose configuration accepts lost data.</summary>
    public HashSet<uint> AcceptsLoss { get; } = [];

    /// <summary>Replaces the disk of a stopped node by an empty one.</summary>
    public void LoseDisk(uint id) => _disks.Remove(id);

    /// <summary>Copies the current disk of a node.</summary>
    public MemoryDisk CopyDisk(uint id) => _disks[id].Copy();

    public MemoryDisk DiskOf(uint id) => _disks[id];

    /// <summary>Replaces the disk of a stopped node.</summary>
    public void SetDisk(uint id, MemoryDisk disk) => _disks[id] = disk;

    /// <summary>
    /// Waits until all running nodes see each other as alive, and the lost ones as out.
    /// </summary>
    public Task ConvergedAsync() =>
        UntilAsync(() =>
            Nodes.Values.All(node => node.Node.Cluster!.View.Nodes.Length == Nodes.Count)
        );

    /// <summary>Starts all configured nodes and runs a test.</summary>
    public void Run(Func<Task> story) =>
        Loop.Run(
            async () =>
            {
                await Task.WhenAll(_file.Select(node => BootAsync(node.Id.Value)));
                await story();
            },
            TimeSpan.FromHours(1)
        );

    /// <summary>Starts a node on its existing disk.</summary>
    public async Task<ClusterSimNode> BootAsync(uint id)
    {
        if (Database is not null)
        {
            LoseDisk(id);
        }

        if (!_disks.TryGetValue(id, out var disk))
        {
            _disks.Add(id, disk = new MemoryDisk { Objects = HasObjectFolders ? new() : null });
            Layouts[id] = new();
        }

        Scratch.TryAdd(id, new Kv.MemoryScratchFiles());
        var node = new ClusterSimNode(this, id, disk);
        Nodes[id] = node;
        await node.StartAsync();
        return node;
    }

    /// <summary>Boots a second process with the id of a node that still runs.</summary>
    public async Task<ClusterSimNode> BootAgainAsync(uint id)
    {
        // A process that has not met the other nodes is never told that it was replaced.
        await ConvergedAsync();
        var index = _file.FindIndex(node => node.Id.Value == id);
        var address = _file[index].Address with { Host = "elsewhere" };
        _file[index] = new ClusterNode(address, _file[index].Roles);
        LoseDisk(id);
        return await BootAsync(id);
    }

    /// <summary>
    /// Stops a node gracefully. When the token is cancelled, its running functions are cancelled.
    /// </summary>
    public async Task StopAsync(uint id, CancellationToken ct = default)
    {
        var node = Nodes[id];
        if (node.Node.Cluster?.Leases?.Preloading is { } preloading)
        {
            await node.Scheduler.Start(() =>
                preloading.PrepareStopAsync(ShardPreloading.StopTimeout, ct)
            );
        }

        await node.Scheduler.Start(() => node.Node.StopAsync(ct));
        await node.Scheduler.Start(async () => await node.Node.DisposeAsync());
        Nodes.Remove(id);
    }

    /// <summary>Starts a new node that is not configured.</summary>
    public Task<ClusterSimNode> JoinAsync(uint id, double weight = 1)
    {
        _file.Add(new ClusterNode(Address(id), NodeRoles.All) { Weight = weight });
        return BootAsync(id);
    }

    /// <summary>Crashes a node. Committed data stays on its disk.</summary>
    public void Crash(uint id) => Crash(id, silently: false);

    public void Crash(uint id, bool silently)
    {
        Nodes[id].Die();
        Network.Crash(new NodeId(id), silently);
        Nodes.Remove(id);
    }

    /// <summary>
    /// Called when a node has done a step of a move. Crashes the node if <see cref="DiesAt"/> says
    /// so.
    /// </summary>
    public void Passed(ClusterSimNode node, MoveStep step)
    {
        if (node.IsAlive && DiesAt?.Invoke(node.Id, step) == true)
        {
            Crash(node.Id);

            // Prevents that the node runs any further code.
            throw new NodeDiedException(node.Id, step);
        }
    }

    public bool IsAlive(uint id) => Nodes.ContainsKey(id);

    /// <summary>
    /// Starts a node without waiting, because it may need other nodes that are down.
    /// </summary>
    public Task BeginAsync(uint id)
    {
        _ = BootAsync(id);
        return Task.CompletedTask;
    }

    public void SetHung(uint id, bool isHung)
    {
        if (!Nodes.TryGetValue(id, out var node) || node.IsHung == isHung)
        {
            return;
        }

        node.IsHung = isHung;
        node.HasHung = true;
        if (isHung)
        {
            node.Scheduler.Pause();
            Network.Hang(new NodeId(id));
        }
        else
        {
            node.Scheduler.Resume();
            Network.Resume(new NodeId(id));
        }
    }

    public async Task LeaveAsync(uint id)
    {
        var node = Nodes[id];
        await node.Scheduler.Start(() => node.Node.StopAsync(CancellationToken.None));
        if (Nodes.TryGetValue(id, out var now) && now == node)
        {
            Crash(id);
        }
    }

    /// <summary>Deploys a version to the cluster through one of its nodes.</summary>
    public Task DeployAsync(ClusterSimNode from, TestApp app)
    {
        var package = Waverless.Apps.AppPackage.Create(app.Manifest);
        Deployable[package.ContentHash] = app;
        return from.Scheduler.Start(() =>
            from.Node.Cluster!.Deployer!.DeployAsync(package, CancellationToken.None)
        );
    }

    /// <summary>Returns the id of the node that owns a partition.</summary>
    public uint OwnerOf(string app, int partition = 0) =>
        (
            Nodes.Count > 0
                ? Nodes.Values.First().Node.Cluster!.Owners.Map
                : InitialMap.Of([.. _file])
        )
            .OwnerOf(new Kv.PartitionId(app, partition))
            .Value;

    /// <summary>Returns any other node.</summary>
    public ClusterSimNode Other(uint id) => Nodes.Values.First(node => node.Id != id);

    public async Task UntilAsync(Func<bool> condition) =>
        Assert.True(
            await Loop.UntilAsync(condition, TimeSpan.FromMinutes(10)),
            "the condition was not met within 10 simulated minutes"
        );

    /// <summary>Waits until there are no waiting or running events on any node.</summary>
    public Task DrainedAsync() =>
        UntilAsync(() =>
            Nodes.Values.All(node => Apps.All(app => node.Node.Backlog.Of(app.Name) == 0))
        );

    private static NodeAddress Address(uint id) => new(new NodeId(id), "node-" + id, 2500);
}
