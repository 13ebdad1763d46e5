using System.Collections.Immutable;

namespace Waverless.Cluster;

/// <summary>
/// The state of a node as seen by another node. The load comes from the node's last report.
/// </summary>
/// <param name="Id">The id of the node.</param>
/// <param name="Weight">The capacity relative to other nodes. Greater than 0.</param>
/// <param name="Tags">The tags that affinity rules can match.</param>
/// <param name="Active">The number of invocations that run on the node.</param>
public readonly record struct NodeView(
    NodeId Id,
    double Weight,
    ImmutableArray<string> Tags,
    int Active
)
{
    /// <summary>Number of invocations that can run on the node at once. Default: 1.</summary>
    public int Slots { get; init; } = 1;

    /// <summary>Number of invocations that wait on the node. Default: 0.</summary>
    public int Queued { get; init; }

    /// <summary>
    /// Expected remaining run time of all running and waiting invocations, in slot-milliseconds (one slot
    /// that is busy for 1 ms). Default: 0.
    /// </summary>
    public float BacklogMs { get; init; }

    /// <summary>CPU usage of the node, from 0 to 1. Default: 0.</summary>
    public float Cpu { get; init; }

    /// <summary>
    /// Used share of the memory that is available to the node's process, from 0 to 1. Default: 0.
    /// </summary>
    public float Memory { get; init; }

    /// <summary>Apps with warm instances on the node. Null if none were reported.</summary>
    public WarmApps? Warm { get; init; }

    /// <summary>
    /// Whether the node has missed heartbeats and may be down. A scheduler uses such a node only if
    /// no other node is suitable. Default: false.
    /// </summary>
    public bool IsSuspected { get; init; }

    /// <summary>
    /// Number of the node's last report. Increases with each report, so that a scheduler can
    /// determine which invocations the report already includes. 0 if the node has not reported yet.
    /// </summary>
    public ulong Report { get; init; }

    /// <summary>Whether the worker also has the role of a master.</summary>
    internal bool IsMaster { get; init; }
}
