using Waverless.Simulation.Clusters;

namespace Waverless.Workflows.Clusters;

/// <summary>
/// The systems and users outside of a simulated cluster: steps call them, and they send requests to
/// workflows through random nodes.
/// </summary>
internal sealed class FlowOutside(ClusterSim sim)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, int> _places = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Guid> _keys = new(StringComparer.Ordinal);
    private readonly HashSet<string> _steps = new(StringComparer.Ordinal);
    private readonly HashSet<string> _failed = new(StringComparer.Ordinal);
    private int _tickets;

    /// <summary>Functions of all workflows whose code has run, by id.</summary>
    public SortedDictionary<string, string> Workflows { get; } = new(StringComparer.Ordinal);

    /// <summary>Number of steps that have run again, without the planned retries.</summary>
    public int Repeated { get; private set; }

    /// <summary>Nodes on which each workflow has run steps, by id.</summary>
    public Dictionary<string, HashSet<uint>> Nodes { get; } = new(StringComparer.Ordinal);

    /// <summary>Error of the last failed request. Null if none has failed.</summary>
    public string? LastError { get; private set; }

    public int NextTicket() => ++_tickets;

    /// <summary>Records that a step runs, and takes a random time.</summary>
    /// <param name="node">Node that runs the step.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="name">Name of the step.</param>
    /// <param name="place">Position of the step in the workflow's code.</param>
    /// <param name="key">Idempotency key, which must be the same in each run of the step.</param>
    public Task BeginStepAsync(ClusterSimNode node, string id, string name, int place, Guid key)
    {
        var step = $"{id} {place} {name}";
        if (!_keys.TryAdd(step, key) && _keys[step] != key)
        {
            sim.Violations.Add($"step {place} of '{id}' ran again with another idempotency key");
        }

        // A node that was suspended can begin a step that the next owner has already recorded.
        var latest = _places.GetValueOrDefault(id);
        if (place < latest && !node.HasHung)
        {
            sim.Violations.Add(
                $"step {place} of '{id}' ran on node {node.Id} after step {latest} had begun"
            );
        }

        _places[id] = Math.Max(place, latest);
        Repeated += _steps.Add($"{step} {_failed.Contains($"{id}_{place}")}") ? 0 : 1;
        Nodes.TryAdd(id, []);
        Nodes[id].Add(node.Id);
        return WorkAsync();
    }

    /// <summary>Takes a random time, so that faults can interrupt the caller.</summary>
    public Task WorkAsync() => sim.Loop.DelayAsync(sim.Loop.Random.NextDouble() * 0.3);

    /// <summary>Throws when it is first called with a name.</summary>
    public int FailOnce(string name) => _failed.Add(name) ? throw new IOException("flaky") : 1;

    /// <summary>Starts a workflow.</summary>
    public Task StartAsync(string id) =>
        RepeatAsync(async workflows =>
            id == await workflows.StartAsync(RandomFlows.Root, 0, new WorkflowOptions { Id = id })
        );

    /// <summary>Begins to send an event to a workflow.</summary>
    public int Ask(string id, string name) =>
        Send(id, workflows => workflows.RaiseEventAsync(Workflows[id], id, name, $"go {name}"));

    /// <summary>Begins to cancel a workflow.</summary>
    public int Cancel(string id) => Send(id, workflows => workflows.CancelAsync(Workflows[id], id));

    /// <summary>Sends a request to a random node. Returns null if it fails or gets no answer.</summary>
    public async Task<T?> TryAsync<T>(Func<IWorkflows, Task<T>> request)
    {
        var nodes = sim.Nodes.Values.Where(node => !node.IsHung && node.Node.IsReady).ToArray();
        if (nodes.Length == 0)
        {
            return default;
        }

        var node = nodes[sim.Loop.Random.Next(nodes.Length)];
        try
        {
            return await node.On(() => request(node.Node.Workflows))
                .WaitAsync(RequestTimeout, sim.Loop.Clock);
        }
        catch (Exception failure)
            when (failure
                    is Kv.KvWriteException
                        or Kv.StorageException
                        or TimeoutException
                        or OperationCanceledException
            )
        {
            LastError = $"node {node.Id}: {failure.Message}";
            return default;
        }
    }

    private int Send(string id, Func<IWorkflows, ValueTask<bool>> request)
    {
        _ = sim.Loop.Story.Start(async () =>
        {
            try
            {
                await WorkAsync();
                await RepeatAsync(async workflows =>
                    await request(workflows)
                    || await workflows.FindAsync(Workflows[id], id) is { HasEnded: true }
                );
            }
            catch (Exception failure)
            {
                sim.Violations.Add($"a request for '{id}' has failed: {failure}");
            }
        });
        return 0;
    }

    /// <summary>
    /// Repeats a request until it is acknowledged, and sometimes once more, as if the answer was lost.
    /// </summary>
    private async Task RepeatAsync(Func<IWorkflows, Task<bool>> request)
    {
        while (!await TryAsync(request) || sim.Loop.Random.Next(3) == 0)
        {
            await sim.Loop.DelayAsync(sim.Loop.Random.NextDouble());
        }
    }
}
