using System.Text;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Cluster.Placement;
using Waverless.Cluster.Updates;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Scheduling;

namespace Waverless.Cluster.Calls;

/// <summary>
/// Selects the node for an invocation. A scheduler picks one of the nodes that the function's
/// affinity rules allow. Thread-safe.
/// </summary>
/// <param name="owners">The owners of the partitions.</param>
/// <param name="usual">
/// The cluster's default scheduler, for apps that do not specify a scheduler.
/// </param>
/// <param name="schedulers">
/// The schedulers that apps can choose from. Null if apps cannot choose.
/// </param>
/// <param name="cluster">Returns the workers that accept invocations.</param>
internal sealed class NodePicker(
    PartitionOwners owners,
    IScheduler usual,
    SchedulerCatalog? schedulers,
    Func<ClusterSnapshot> cluster
)
{
    /// <summary>
    /// Returns how long a new invocation would wait on this node, in milliseconds.
    /// </summary>
    public Func<float> OwnWaitMs { get; init; } = static () => 0;

    /// <summary>Returns the workers in the latest view. Null until this node knows the members.</summary>
    public Func<ClusterSnapshot?> KnownWorkers { get; init; } = static () => null;

    /// <summary>The apps of all nodes. Null unless the cluster shares a database.</summary>
    public ClusterApps? Apps { get; init; }

    /// <summary>Returns the partition of a key that a function of an app uses.</summary>
    public Func<string, KvKey, PartitionId> Locate { get; set; } = static (app, _) => new(app, 0);

    public bool IsMaster { get; init; } = true;

    /// <summary>
    /// Whether this node runs the requests that it receives without asking the scheduler. A node that is no
    /// master does so while it has a free processor, unless the cluster has selected another scheduler.
    /// </summary>
    public bool KeepsRequests =>
        !IsMaster
        && usual is AdaptiveScheduler
        && OwnWaitMs() == 0
        && cluster() is var view
        && view.IndexOf(Self) is >= 0 and var own
        && view.Nodes[own].Active < view.Nodes[own].Slots;

    public NodeId Self => owners.Self;

    public PartitionOwners Owners => owners;

    /// <summary>
    /// Returns the nodes that a function may run on, or the reason why there are none.
    /// </summary>
    public AffinityChoice Allowed(DeployedFunction function) =>
        function.Affinity.Apply(Apps?.Roster?.Narrow(cluster(), function) ?? cluster());

    /// <inheritdoc cref="IEventPlacer.NodesOf"/>
    public List<NodeId>? Matching(DeployedFunction function)
    {
        if (KnownWorkers() is not { } all)
        {
            return null;
        }

        var roster = Apps?.Roster;
        var workers = all.Nodes.RemoveAll(node => roster?.Lacks(node.Id, function.Address) == true);
        return [.. function.Affinity.Match(new(0, workers)).Select(node => node.Id)];
    }

    /// <summary>Selects one of the allowed nodes. There must be at least one.</summary>
    /// <param name="function">The function to run.</param>
    /// <param name="trigger">The kind of trigger that starts the function.</param>
    /// <param name="home">The partition of the invocation.</param>
    /// <param name="key">
    /// A key that keeps invocations on the same node. Null if there is none.
    /// </param>
    /// <param name="allowed">The nodes to choose from.</param>
    /// <param name="payloadBytes">Size of the input. Null if it is unknown.</param>
    /// <param name="record">The event. Null for a call.</param>
    public NodeId Pick(
        DeployedFunction function,
        TriggerKind trigger,
        PartitionId home,
        string? key,
        ClusterSnapshot allowed,
        long? payloadBytes = null,
        EventRecord? record = null
    )
    {
        var placesKeys = PlacesKeys(function);
        var request = new SchedulingRequest(
            function.Address,
            trigger,
            home,
            owners.OwnerOf(home),
            owners.Self
        )
        {
            Key = key is null ? null : FrozenHash.Of(key),
            Character = function.Character,
            PayloadBytes = payloadBytes ?? 0,
            IsPayloadSizeUnknown = payloadBytes is null,
            CallerWaitMs = OwnWaitMs(),
        };
        if (placesKeys)
        {
            request = request with { Inputs = InputsOf(function, record) };
        }

        var picked =
            SchedulerOf(function).Pick(request, allowed) ?? (placesKeys ? request.Leader : null);

        // Some schedulers always select the partition's owner or the caller's node. If the function
        // is not allowed to run there, select one of the allowed nodes by hash.
        return picked is { } node && allowed.IndexOf(node) >= 0
            ? node
            : PickByHash(request, allowed);
    }

    /// <summary>
    /// Selects one of the allowed nodes by consistent hashing. The same request, nodes and weights
    /// always give the same result. Removing a node affects only the requests that mapped to that
    /// node.
    /// </summary>
    public static NodeId PickByHash(in SchedulingRequest request, ClusterSnapshot allowed)
    {
        var nodes = allowed.Nodes;
        Straw[] straws = [.. nodes.Select(node => new Straw(node.Id.Value, node.Weight))];
        return nodes[Math.Max(0, Straw2.Pick(request.Hash, straws))].Id;
    }

    /// <summary>Returns whether the function's app specifies its own scheduler.</summary>
    public bool HasOwnScheduler(DeployedFunction function) =>
        schedulers is not null && function.App.Manifest.Scheduler is not null;

    /// <summary>Returns whether the function's scheduler is the host's own code.</summary>
    public bool HasCustomScheduler(DeployedFunction function) =>
        SchedulerOf(function).GetType().Assembly != typeof(IScheduler).Assembly;

    /// <summary>Returns whether the function uses the scheduler <c>adaptive</c>.</summary>
    public bool IsAdaptive(DeployedFunction function) => SchedulerOf(function) is AdaptiveScheduler;

    /// <summary>Returns whether the scheduler places a function that would run on its data's owner.</summary>
    public bool PlacesKeys(DeployedFunction function) =>
        SchedulerOf(function).PlacesFunctionsWithKeys
        && function is { IsStateless: false, Manifest.Batch: null }
        && CanLeaveOwner(function);

    /// <summary>Returns whether a function may leave an owner that its affinity allows.</summary>
    public static bool CanLeaveOwner(DeployedFunction function) =>
        function
            is {
                HasExternalTransaction: false,
                Manifest: { IsWorkflow: false, IsOnEveryNode: false }
            }
        // Only the owner can count the start of an event against a rate.
        && function.Manifest.LimitedBy.IsEmpty;

    private List<SchedulingInput> InputsOf(DeployedFunction function, EventRecord? record)
    {
        var inputs = new List<SchedulingInput>();
        if (record is not null && record.Kind.IsKeyChange())
        {
            Add(new KvKey(record.LocalKey), new KvKey(record.Key));
        }

        // The stored keys of an app with tenants depend on the invocation, and are in its partition.
        foreach (var grant in function.App.Manifest.HasTenants ? [] : function.Manifest.Kvs)
        {
            if (grant.Pattern.IsLiteral && grant.Operations.HasFlag(KeyOperations.Get))
            {
                var prefix = grant.Pattern.App is { } app ? Encoding.UTF8.GetBytes($"@{app}/") : [];
                var key = new KvKey((byte[])[.. prefix, .. grant.Pattern.LiteralPrefix]);
                Add(key, key);
            }
        }

        return inputs;

        void Add(KvKey key, KvKey stored)
        {
            if (!inputs.Exists(input => input.Key.Equals(key)))
            {
                var partition = Locate(function.Address.App, stored);
                inputs.Add(new(key, partition, owners.OwnerOf(partition)));
            }
        }
    }

    private IScheduler SchedulerOf(DeployedFunction function) =>
        function.App.Manifest.Scheduler is { } name && schedulers is { } known
            ? known.Find(name)
            : usual;
}
