using Waverless.Apps;
using Waverless.History;
using Waverless.Nodes;
using Waverless.Runtime;
using Waverless.Simulation.Clusters;
using Waverless.Storage;

namespace Waverless.Simulation;

/// <summary>
/// Simulates a node with one thread, one clock and one random seed. The seed determines the order
/// of tasks, the delays and the faults, so that it reproduces a failure completely.
/// </summary>
internal sealed class Sim
{
    /// <summary>Maximum simulated time of a test, without the time that it skips.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(2_000);

    private readonly MemoryDisk _disk = new();
    private int _boots;

    public Sim(int seed = 1)
    {
        Loop = new SimLoop(seed);
        Loop.Meters.Add(Meters);
    }

    /// <summary>The single thread of the node and the test.</summary>
    public SimLoop Loop { get; }

    public Random Random => Loop.Random;

    public SimClock Time => Loop.Clock;

    /// <summary>The partition settings on the disk of the node.</summary>
    public IPartitionLayouts Layouts { get; set; } = new MemoryPartitionLayouts();

    public TestMeters Meters { get; } = new();

    public SimTrace Trace { get; } = new();

    public NodeSettings Settings { get; set; } = new();

    /// <summary>Store for the history of invocations. Null for no history.</summary>
    public IHistoryStore? History { get; init; }

    /// <summary>Whether the store reports that each commit is synced to the disk.</summary>
    public bool IsForced { get; init; }

    public List<TestApp> Apps { get; } = [];

    /// <summary>Null if the nodes have no tenants.</summary>
    public Invocations.ITenantSource? Tenants { get; set; }

    /// <summary>Runtime with the apps' functions, which is kept when nodes restart.</summary>
    public ScriptedRuntime Runtime { get; } = new();

    public TestApp App(string name)
    {
        var app = new TestApp(name);
        Apps.Add(app);
        return app;
    }

    /// <summary>Runs a test to its end.</summary>
    public void Run(Func<Task> story) => Loop.Run(story, Longest);

    /// <summary>Starts a node on the disk of the previous one.</summary>
    public async Task<SimNode> BootAsync()
    {
        var node = Build();
        await node.StartAsync();
        return node;
    }

    /// <summary>Starts a node that has only .NET functions, on the disk of the previous one.</summary>
    public async Task<SimNode> BootAsync(ManagedFunctions functions)
    {
        var contexts = SimHost.CreateContexts(Tenants);
        var node = Build(functions.Runtime(Time, contexts), contexts);
        await node.Node.StartAsync(functions.Versions, default);
        return node;
    }

    /// <summary>Loads .NET functions without a node, so that a scripted function can run them.</summary>
    public ValueTask<ILoadedApp> LoadAsync(ManagedFunctions functions) =>
        functions
            .Runtime(Time, SimHost.CreateContexts(Tenants))
            .LoadAsync(functions.Versions.Single(), default);

    public SimNode Build(IFunctionRuntime? runtime = null) =>
        Build(runtime ?? Runtime, SimHost.CreateContexts(Tenants));

    public Task DelayAsync(int milliseconds) =>
        Loop.DelayAsync(TimeSpan.FromMilliseconds(milliseconds));

    public async Task UntilAsync(Func<bool> condition)
    {
        while (!condition())
        {
            await DelayAsync(10);
        }
    }

    private SimNode Build(IFunctionRuntime runtime, Invocations.ContextRule contexts) =>
        new(this, new SimEngine(this, _disk), ++_boots, runtime, contexts);
}
