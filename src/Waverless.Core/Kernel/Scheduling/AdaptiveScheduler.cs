using Waverless.Binary;
using Waverless.Cluster;

namespace Waverless.Scheduling;

/// <summary>
/// Selects the node with the lowest expected response time. The estimate includes queueing, a cold
/// start, the payload transfer, and remote data access.
/// </summary>
/// <remarks>
/// Load reports are always slightly out of date, so the scheduler also counts the work that it has
/// sent recently. A node's report gets more weight as the node's queue grows. Each stateless app has
/// its own order of preferred nodes, so that the app stays warm on only a few nodes.
/// </remarks>
internal sealed class AdaptiveScheduler(
    SeededSequence random,
    TimeProvider time,
    AdaptiveSettings settings
) : IScheduler
{
    private readonly SentWork _sent = new();
    private readonly SentWork _sentToOwner = new();
    private readonly RecentStarts _starts = new();
    private readonly LayoutCache _layouts = new();
    private readonly OrderCache _orders = new();
    private readonly double _msPerTick = 1000.0 / time.TimestampFrequency;

    public string Name => SchedulerNames.Adaptive;

    public NodeId? Pick(in SchedulingRequest request, ClusterSnapshot cluster)
    {
        var nodes = cluster.Nodes.AsSpan();
        if (nodes.IsEmpty)
        {
            return null;
        }

        var nowMs = time.GetTimestamp() * _msPerTick;
        var layout = _layouts.Of(cluster);
        var estimate = new PlacementEstimate(request, settings, layout, nodes.Length);
        var owner = request.Leader is { } leader && !estimate.IsStateless ? leader : request.Caller;
        var best = estimate.IsStateless
            ? SelectByOrder(estimate, cluster, layout, nowMs, cluster.IndexOf(owner))
            : SelectNearOwner(estimate, nodes, nowMs, cluster.IndexOf(owner));
        ref readonly var chosen = ref nodes[best];
        Buckets(estimate, chosen)
            .Add(chosen.Id, nowMs, estimate.DrainOf(chosen), estimate.RunMsOn(best));
        _starts.Add(chosen, estimate.App);
        return chosen.Id;
    }

    /// <summary>
    /// Selects the node with the lowest cost: the expected response time plus a penalty. The penalty
    /// is higher for nodes that come later in the app's order of preference. Checks the caller's node
    /// first, then the others in that order, until no remaining node can cost less.
    /// </summary>
    private int SelectByOrder(
        in PlacementEstimate estimate,
        ClusterSnapshot cluster,
        ClusterLayout layout,
        double nowMs,
        int caller
    )
    {
        var order = _orders.Of(estimate.App, cluster, layout);
        var nodes = cluster.Nodes.AsSpan();
        var best = caller;
        var least = double.PositiveInfinity;
        if (caller >= 0)
        {
            var place = estimate.OrderMs * order.ScoreOf(nodes[caller]);
            least = place + Cost(estimate, nodes[caller], caller, nowMs, least);
        }

        var floor = estimate.FastestRunMs;
        for (var i = 0; i < order.Nodes.Length; i++)
        {
            var place = estimate.OrderMs * order.Scores[i];
            if (floor + place >= least && best >= 0)
            {
                break;
            }

            var index = order.Nodes[i];
            var cost = place + Cost(estimate, nodes[index], index, nowMs, least - place);
            if (cost < least || best < 0)
            {
                (least, best) = (cost, index);
            }
        }

        return best;
    }

    /// <summary>
    /// Selects the node with the lowest cost. The candidates are the node that owns the invocation's
    /// home partition and a subset of the other nodes.
    /// </summary>
    private int SelectNearOwner(
        in PlacementEstimate estimate,
        ReadOnlySpan<NodeView> nodes,
        double nowMs,
        int owner
    )
    {
        var key = random.Next();
        var count = Math.Min(nodes.Length, AdaptiveSettings.NodesMax);
        var first = nodes.Length > count ? (int)(estimate.App % (ulong)nodes.Length) : 0;
        var best = owner;
        var least =
            owner < 0
                ? double.PositiveInfinity
                : Cost(estimate, nodes[owner], owner, nowMs, double.PositiveInfinity);
        for (var i = 0; i < count; i++)
        {
            var index = first + i < nodes.Length ? first + i : first + i - nodes.Length;
            var cost = Cost(estimate, nodes[index], index, nowMs, least);
            if (cost >= least && best >= 0)
            {
                continue;
            }

            // Decides at random between nodes with equal cost, so that not all invocations go to
            // the first one.
            cost += estimate.OrderMs * Jitter(key, nodes[index].Id);
            if (cost < least || best < 0)
            {
                (least, best) = (cost, index);
            }
        }

        return best;
    }

    /// <summary>
    /// Returns the expected response time in milliseconds. The calculation stops early, and returns
    /// a partial sum, once the sum reaches <paramref name="bound"/>.
    /// </summary>
    private double Cost(
        in PlacementEstimate estimate,
        in NodeView node,
        int index,
        double nowMs,
        double bound
    )
    {
        var cost = estimate.BaseCostMs(node, index);
        if (cost >= bound)
        {
            return cost;
        }

        var drain = estimate.DrainOf(node);
        var sentMs = Buckets(estimate, node).Read(node.Id, nowMs, drain) / drain;
        cost += estimate.WaitMs(node, sentMs);
        if (cost >= bound)
        {
            return cost;
        }

        var isWarm =
            node.Warm?.InstancesOf(estimate.App) > 0 || _starts.Contains(node, estimate.App);
        return isWarm ? cost : cost + estimate.ColdMs;
    }

    private static double Jitter(ulong key, NodeId node) =>
        (FrozenHash.Mix(key ^ node.Value) >> 11) * (1.0 / (1UL << 53));

    private SentWork Buckets(in PlacementEstimate estimate, in NodeView node) =>
        estimate.IsOwner(node) ? _sentToOwner : _sent;
}

/// <summary>
/// Caches the preferred order of nodes for each recently scheduled app. If two apps map to the same
/// cache slot, the later one replaces the other. Thread-safe without locks.
/// </summary>
internal sealed class OrderCache
{
    /// <summary>
    /// Maximum number of cache entries. Each entry holds one app's preferred order of nodes.
    /// </summary>
    public const int EntriesMax = 1024;

    private readonly AppOrder?[] _entries = new AppOrder?[EntriesMax];

    public AppOrder Of(ulong app, ClusterSnapshot cluster, ClusterLayout layout)
    {
        ref var place = ref _entries[(app ^ layout.Fingerprint) % EntriesMax];
        var order = Volatile.Read(ref place);
        if (order is null || order.App != app || order.Fingerprint != layout.Fingerprint)
        {
            order = new AppOrder(app, cluster, layout);
            Volatile.Write(ref place, order);
        }

        return order;
    }
}

/// <summary>
/// Records which apps a scheduler has called on each node since the node's last load report. These
/// apps count as warm on that node. Losing an entry costs at most one extra cold start. Thread-safe
/// without locks.
/// </summary>
internal sealed class RecentStarts
{
    /// <summary>Maximum number of entries. Each entry stands for one app on one node.</summary>
    public const int EntriesMax = 4096;

    private readonly ulong[] _entries = new ulong[EntriesMax];

    /// <summary>
    /// Returns whether an invocation of the app was sent to the node in the current or the previous
    /// load report interval.
    /// </summary>
    public bool Contains(in NodeView node, ulong app) =>
        Holds(KeyOf(node.Id, node.Report, app)) || Holds(KeyOf(node.Id, node.Report - 1, app));

    public void Add(in NodeView node, ulong app)
    {
        var key = KeyOf(node.Id, node.Report, app);
        Volatile.Write(ref _entries[key % EntriesMax], key);
    }

    private bool Holds(ulong key) => Volatile.Read(ref _entries[key % EntriesMax]) == key;

    private static ulong KeyOf(NodeId node, ulong report, ulong app) =>
        FrozenHash.Mix(app ^ ((report << 32) | node.Value));
}
