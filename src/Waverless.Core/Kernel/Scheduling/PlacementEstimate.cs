using Waverless.Cluster;

namespace Waverless.Scheduling;

/// <summary>Estimates how long an invocation would take on each node.</summary>
internal readonly ref struct PlacementEstimate
{
    private readonly ClusterLayout _layout;
    private readonly NodeId _owner;
    private readonly NodeId _caller;
    private readonly float _ownShare;
    private readonly float _share;
    private readonly float _remoteDataMs;
    private readonly float _payloadMs;
    private readonly float _runMs;
    private readonly float _callerWaitMs;

    public PlacementEstimate(
        in SchedulingRequest request,
        AdaptiveSettings settings,
        ClusterLayout layout,
        int nodes
    )
    {
        var character = request.Character;
        var coldMs =
            character.ColdStartMs > 0 ? character.ColdStartMs : settings.DefaultColdStartMs;
        _layout = layout;
        App = WarmApps.HashOf(request.Function.App);
        IsStateless = character.IsStateless;
        OrderMs = IsStateless ? settings.OrderFactor * coldMs : settings.TieMs;
        ColdMs = IsStateless ? settings.ColdFactor * coldMs : coldMs;
        _runMs = character.RunMs > 0 ? character.RunMs : settings.DefaultRunMs;
        _caller = request.Caller;
        _owner = IsStateless ? default : request.Leader ?? request.Caller;
        var isSpill = _owner == _caller;
        _share = (isSpill ? settings.SpillUtilization : settings.Utilization) / nodes;
        _ownShare = isSpill ? settings.OwnerUtilization : _share;
        _callerWaitMs = (request.CallerWaitMs ?? 0) * (isSpill ? settings.OwnWaitFactor : 1);
        _payloadMs = settings.RoundTripMs + (request.PayloadBytes / settings.BytesPerMs);
        _remoteDataMs =
            (character.KvCalls * settings.RoundTripMs) + (character.KvBytes / settings.BytesPerMs);
    }

    /// <summary>Hash of the app. Used to find the app among a node's warm apps.</summary>
    public ulong App { get; }

    public bool IsStateless { get; }

    /// <summary>
    /// Weight of the tie-breaking penalty, in milliseconds. The scheduler multiplies the weight by
    /// a pseudo-random number for each node and adds the result to that node's cost. For a
    /// stateless app, each node's penalty is fixed, so the app tends to run on the same nodes.
    /// </summary>
    public float OrderMs { get; }

    /// <summary>Additional cost in milliseconds of a node on which the app is not warm.</summary>
    public float ColdMs { get; }

    /// <summary>Run time in milliseconds on the fastest node.</summary>
    public float FastestRunMs => _runMs * _layout.LowestFactor;

    /// <summary>
    /// Returns whether a node owns the invocation's partition and is also the node that schedules
    /// the invocation. Such a node schedules all events of the partition.
    /// </summary>
    public bool IsOwner(in NodeView node) => node.Id == _owner && _owner == _caller;

    /// <summary>
    /// Returns this scheduler's share of a node's throughput, in milliseconds of work per
    /// millisecond. The other schedulers use the rest.
    /// </summary>
    public float DrainOf(in NodeView node) => node.Slots * (IsOwner(node) ? _ownShare : _share);

    /// <summary>Returns how many milliseconds the invocation occupies a slot of a node.</summary>
    public float RunMsOn(int node) => _runMs * _layout.RunFactor(node);

    /// <summary>
    /// Returns the run time and transfer time in milliseconds, without waiting and cold start.
    /// </summary>
    public float BaseCostMs(in NodeView node, int index)
    {
        var ms = RunMsOn(index);
        ms += node.Id == _caller ? 0 : _payloadMs;
        return ms + (IsStateless || node.Id == _owner ? 0 : _remoteDataMs);
    }

    /// <summary>Returns the expected waiting time on a node in milliseconds.</summary>
    public float WaitMs(in NodeView node, float sentMs)
    {
        var waitMs = Math.Max(sentMs, ReportedWaitMs(node));
        return node.Id == _caller ? Math.Max(waitMs, _callerWaitMs) : waitMs;
    }

    /// <summary>
    /// Estimates the wait time in milliseconds from the node's last load report. Short queues get
    /// less weight, because they change quickly.
    /// </summary>
    private static float ReportedWaitMs(in NodeView node) =>
        node.Queued == 0
            ? 0
            : node.BacklogMs / node.Slots * node.Queued / (node.Queued + node.Slots);
}
