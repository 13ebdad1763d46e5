namespace Waverless.Scheduling;

/// <summary>
/// Assumptions and weights of <see cref="AdaptiveScheduler"/>. The values are results of the
/// simulation in docs/internals/schedulers.md.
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
    public float DefaultRunMs { get; init; } = 2;

    /// <summary>
    /// Assumed cold start time in milliseconds of an app whose cold start has not been measured yet.
    /// The value is higher than most real cold start times, so that a new cluster does not start all
    /// apps on all nodes at once.
    /// </summary>
    public float DefaultColdStartMs { get; init; } = 50;

    /// <summary>
    /// Fraction of a node's capacity that the scheduler assumes is available for calls, from 0 to 1.
    /// Each node that can send calls gets an equal part of this capacity.
    /// </summary>
    public float Utilization { get; init; } = 0.8f;

    /// <summary>
    /// Fraction of a node's capacity that the scheduler assumes is available for events from the
    /// node's own partitions, from 0 to 1.
    /// </summary>
    public float OwnerUtilization { get; init; } = 0.8f;

    /// <summary>
    /// Multiplier for this node's queue time when this node owns the invocation's partition.
    /// </summary>
    /// <remarks>
    /// The owner's queue counts more, because it also delays invocations that would be expensive to
    /// run on other nodes.
    /// </remarks>
    public float OwnWaitFactor { get; init; } = 8;

    /// <summary>
    /// Assumed share of a node's capacity for spilled events, from 0 to 1. An event is spilled when
    /// the owner of its partition sends the event to another node.
    /// </summary>
    public float SpillUtilization { get; init; } = 1;

    /// <summary>
    /// Multiplier for the cold start time in the cost of a stateless function. A cold start costs
    /// more than its duration, because it occupies a slot and can displace another warm app.
    /// </summary>
    public float ColdFactor { get; init; } = 4;

    /// <summary>
    /// Controls how strongly the scheduler keeps a stateless app on the same nodes.
    /// </summary>
    /// <remarks>
    /// Each app has a ranking of nodes, and lower-ranked nodes get a cost penalty. The average
    /// penalty is this value multiplied by the app's cold start time.
    /// </remarks>
    public float OrderFactor { get; init; } = 0.8f;

    /// <summary>
    /// Size in milliseconds of a small pseudo-random cost that breaks ties between nodes.
    /// </summary>
    public float TieMs { get; init; } = 0.01f;
}
