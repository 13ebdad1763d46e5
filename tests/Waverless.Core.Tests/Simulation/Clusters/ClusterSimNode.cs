using System.Text;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Messaging.Memory;
using Waverless.Nodes;
using Waverless.Scheduling;
using Waverless.Storage;

namespace Waverless.Simulation.Clusters;

/// <summary>A node of a simulated cluster, from its start to its stop or crash.</summary>
internal sealed class ClusterSimNode
{
    private readonly ClusterSim _sim;
    private readonly ScriptedRuntime _runtime = new();
    private readonly ManagedFunctions? _functions;

    public ClusterSimNode(ClusterSim sim, uint id, MemoryDisk disk)
    {
        _sim = sim;
        Id = id;
        sim.Loop.Meters.Add(Meters);
        Scheduler = new LoopScheduler(sim.Loop);
        sim.PrepareRuntime?.Invoke(_runtime, id);
        _runtime.Began = call =>
            sim.Attempts.Add((id, call.Address.ToString(), Text(call.Payload.Bytes)));
        _runtime.BeganTooLate = call =>
            sim.Violations.Add($"{call.Address} ran on node {id} in a version that was gone");
        var self = sim.File.Single(node => node.Id.Value == id);
        Transport = sim.Network.Join(self.Address, Scheduler);
        Engine = new MemoryStorageEngine(SimHost.StorageLimits, disk);
        var deadlines = new ClusterDeadlines(sim.ScaleOf(id));
        var database = sim.Database?.For(self, deadlines);
        var loggers = new CheckedLoggers();
        var health = new BackgroundHealth(sim.Loop.Clock, loggers.CreateLogger("Waverless.Events"));
        if (database is not null)
        {
            ((ILoggedEngine)Engine).UseLog(
                sim.Database!.SourceOf(database) with
                {
                    Health = health,
                }
            );
            _runtime.Traits = _runtime.Traits with { IsContained = sim.Database.StartsEarly };
        }

        _functions = sim.Functions?.Invoke(this);
        var time = new SkewedClock(sim.Loop.Clock, () => sim.SkewOf(id));
        var contexts = SimHost.CreateContexts(sim.Tenants);
        Node = new Node(
            new NodeParts
            {
                // A node with a database needs the engine itself.
                Engine = database is null ? new DeclaredRecords(sim.Decorate(Engine)) : Engine,
                Runtimes = _functions is null
                    ? [_runtime]
                    : [_runtime, _functions.Runtime(time, contexts)],
                Bucket = sim.Bucket,
                Scratch = sim.Scratch[id],
                Contexts = contexts,
                FindBucket = name => sim.FindBucket?.Invoke(name),
                Threads = new SimThreads(Scheduler),
                History = sim.CreateHistory?.Invoke(),
                WatchThreads = sim.HasProcessors ? _ => Processor : null,
                Time = time,
                Scheduler = Scheduler,
                Random = new Random(sim.Loop.Random.Next()),
                Meters = Meters,
                Loggers = loggers,
                Health = health,
                Settings = SimHost.Complete(sim.Settings) with { NodeId = id },
                Layouts = sim.Layouts[id],
                Schedulers = new SchedulerCatalog([], new Random((int)id), sim.Loop.Clock),
                Cluster = new ClusterParts
                {
                    Self = new NodeId(id),
                    Transport = Transport,
                    Nodes = [.. sim.File],
                    Scheduler = sim.Scheduler,
                    MovesPartitions = sim.Moves,
                    Database = database,
                    Program = sim.Programs.GetValueOrDefault(id, ""),
                    Deadlines = deadlines,
                    Data = new(KeepsData: true, AcceptsLoss: sim.AcceptsLoss.Contains(id)),
                    OnMoveStep = step => sim.Passed(this, step),
                    CreateDepot = sim.Depots ? _ => new SimDepot(sim, this) : null,
                    ViewHandler = (request, ct) => Views!.HandleAsync(request, ct),
                },
            }
        );
    }

    /// <summary>Metrics of this node.</summary>
    public TestMeters Meters { get; } = new();

    /// <summary>Views that other nodes can read. Only tests of views set them.</summary>
    public NodeViews? Views { get; set; }

    public ScriptedRuntime Runtime => _runtime;

    /// <inheritdoc cref="ClusterSim.HasProcessors"/>
    public SimProcessor Processor => field ??= new(_sim.Loop);

    public uint Id { get; }

    public Node Node { get; }

    public LoopScheduler Scheduler { get; }

    public MemoryTransport Transport { get; }

    public MemoryStorageEngine Engine { get; }

    /// <summary>Starts the node on its own task scheduler.</summary>
    public Task StartAsync() =>
        Scheduler.Start(() =>
            Node.StartAsync(
                (_sim.OwnApps.GetValueOrDefault(Id) ?? [.. _sim.Apps])
                    .Select(_runtime.Version)
                    .Concat(_functions?.Versions ?? []),
                CancellationToken.None
            )
        );

    public IKvStore Store(string app) => Node.Store(app);

    public Task<InvocationResult> CallAsync(
        string function,
        string payload = "",
        bool cascade = false,
        TimeSpan? timeout = null,
        string? partition = null,
        string? once = null
    ) =>
        On(async () =>
            await Node.Invoker.InvokeAsync(
                new InvocationRequest(FunctionAddress.Parse(function), Payload.FromText(payload))
                {
                    WaitForCascade = cascade,
                    Timeout = timeout,
                    PartitionKey = partition,
                    IdempotencyKey = once,
                }
            )
        );

    public Task<CommitResult> SetAsync(string app, string key, string value) =>
        On(async () =>
            await Store(app).CommitAsync(new KvBatch().Set(key, Encoding.UTF8.GetBytes(value)))
        );

    public Task<string?> GetAsync(string app, string key) =>
        On(async () =>
        {
            var into = new System.Buffers.ArrayBufferWriter<byte>();
            var read = await Store(app).GetAsync(key, into);
            return read.Found ? Encoding.UTF8.GetString(into.WrittenSpan) : null;
        });

    /// <summary>Runs host code on the node.</summary>
    public async Task<T> On<T>(Func<Task<T>> work)
    {
        T result = default!;
        await Scheduler.Start(async () => result = await work());
        return result;
    }

    private static string Text(in System.Buffers.ReadOnlySequence<byte> bytes) =>
        EncodingExtensions.GetString(Encoding.UTF8, bytes);

    /// <summary>Whether the process was ever suspended.</summary>
    public bool HasHung { get; set; }

    public bool IsHung { get; set; }

    public bool IsAlive { get; private set; } = true;

    /// <summary>Stops all code of the node immediately.</summary>
    public void Die()
    {
        NodeLog.Expect(LogId.EventsSuspected, LogId.SuspectDelayed);
        IsAlive = false;
        Scheduler.Kill();
    }
}
