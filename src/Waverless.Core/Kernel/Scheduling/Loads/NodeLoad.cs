using Waverless.Cluster;

namespace Waverless.Scheduling.Loads;

/// <summary>The load that a node reports to other nodes.</summary>
internal sealed record NodeLoad
{
    /// <summary>Number of invocations that can run at the same time.</summary>
    public int Slots { get; init; } = 1;

    /// <summary>Number of invocations that were admitted and have not ended.</summary>
    public int Active { get; init; }

    /// <summary>Number of waiting invocations and events.</summary>
    public int Queued { get; init; }

    /// <summary>
    /// Expected remaining run time of all running and waiting invocations, in slot-milliseconds (one slot
    /// that is busy for 1 ms).
    /// </summary>
    public float BacklogMs { get; init; }

    public NodeUsage Usage { get; init; }

    /// <summary>Whether the node is about to leave and accepts no new invocations.</summary>
    public bool IsDraining { get; init; }

    public WarmApps Warm { get; init; } = WarmApps.None;

    /// <summary>Copies a <see cref="NodeView"/> and sets the copy's load to these values.</summary>
    public NodeView ApplyTo(in NodeView node, ulong report) =>
        node with
        {
            Active = Active,
            Slots = Slots,
            Queued = Queued,
            BacklogMs = BacklogMs,
            Cpu = Usage.Cpu,
            Memory = Usage.Memory,
            Warm = Warm,
            Report = report,
        };
}
