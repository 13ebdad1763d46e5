namespace Waverless.Scheduling;

/// <summary>
/// Assumptions and weights of <see cref="AdaptiveScheduler"/>. The values are results of the
/// simulation in docs/scheduling.md.
/// </summary>
internal sealed record AdaptiveSettings
{
    /// <summary>
    /// Maximum number of nodes that are compared for one invocation. In a larger cluster, a subset
    /// is compared.
    /// </summary>
    public const int NodesMax = 64;

    public static AdaptiveSettings Default { get; } = new();

    /// <summary>Round trip time between two nodes in milliseconds.</summary>
    public float RoundTripMs { get; init; } = 0.25f;

    /// <summary>Throughput of a connection between two nodes in bytes per millisecond.</summary>
    public float BytesPerMs { get; init; } = 1_000_000;

    /// <summary>Assumed run time in milliseconds of a function that has not run yet.</summary>
    public float RunMsUnknown { get; init; } = 2;

    /// <summary>
    /// Assumed cold start time in milliseconds until a cold start was measured. It is higher than
    /// most cold starts, so that a new cluster does not start all apps on all nodes at once.
    /// </summary>
    public float ColdStartMsUnknown { get; init; } = 50;

    /// <summary>
    /// Share of a node's capacity, from 0 to 1, that the node is assumed to use for the requests of
    /// all senders together.
    /// </summary>
    public float Utilization { get; init; } = 0.8f;

    /// <summary>
    /// Share of its own capacity, from 0 to 1, that a node is assumed to use for events of its own
    /// partitions.
    /// </summary>
    public float HomeUtilization { get; init; } = 0.8f;

    /// <summary>
    /// Weight of the waiting time on a partition's owner when the owner itself places an invocation. An
    /// invocation that waits on the owner also delays other invocations, which would be more expensive to run
    /// on another node.
    /// </summary>
    public float OwnWaitFactor { get; init; } = 8;

    /// <summary>
    /// Share of a node's capacity, from 0 to 1, that the node is assumed to use for events that the
    /// owners of other partitions send to it.
    /// </summary>
    public float SpillUtilization { get; init; } = 1;

    /// <summary>
    /// Factor for the cold start time of a stateless function. A cold start also occupies a slot,
    /// and can displace another warm app.
    /// </summary>
    public float ColdFactor { get; init; } = 4;

    /// <summary>
    /// Additional cost of an average node in an app's preferred order of nodes, as a multiple of
    /// the app's cold start time. The first nodes in the order cost less.
    /// </summary>
    public float OrderFactor { get; init; } = 0.8f;

    /// <summary>
    /// Random addition to the cost in milliseconds that decides between nodes with equal cost.
    /// </summary>
    public float TieMs { get; init; } = 0.01f;
}
