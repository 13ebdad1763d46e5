namespace Waverless.Invocations;

/// <summary>Why an invocation runs on its node. The numbers are stored in three bits, and sent.</summary>
internal enum PlacementReason : byte
{
    /// <summary>The node is in no cluster, or an earlier release has placed the invocation.</summary>
    Unknown = 0,

    /// <summary>The node owns the invocation's partition.</summary>
    Owner = 1,

    /// <summary>The node has received the call, and has not forwarded it.</summary>
    Receiver = 2,

    /// <summary>The function's affinity excludes the owner.</summary>
    Affinity = 3,

    /// <summary>The scheduler has selected the node.</summary>
    Scheduler = 4,

    /// <summary>The owner was busy, and this node had room.</summary>
    Backlog = 5,

    /// <summary>Another node has failed, or could not run the function.</summary>
    Failover = 6,
}

internal static class PlacementReasons
{
    /// <summary>Returns the name in the management API and in traces. Null if it is unknown.</summary>
    public static string? NameOf(PlacementReason reason) =>
        reason switch
        {
            PlacementReason.Owner => "owner",
            PlacementReason.Receiver => "receiver",
            PlacementReason.Affinity => "affinity",
            PlacementReason.Scheduler => "scheduler",
            PlacementReason.Backlog => "backlog",
            PlacementReason.Failover => "failover",
            _ => null,
        };
}
