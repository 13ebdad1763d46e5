using Waverless.Concurrency;

namespace Waverless.Cluster;

/// <summary>The kinds of background work for a cluster.</summary>
internal static class ClusterWork
{
    public static WorkKind Load { get; } =
        new("load", "Loading", "Requests for these keys get status 503.") { IsUrgent = true };

    public static WorkKind Follow { get; } =
        new("follow", "Following", "When the partitions move, requests wait for their whole load.");

    public static WorkKind Metadata { get; } =
        new("metadata", "Following the cluster's", "The node misses changes in the cluster.");

    public static WorkKind ShardMove { get; } =
        new("shard_move", "Moving shards to", "The shards stay on this node.");

    public static WorkKind Balancing { get; } =
        new("balancing", "Balancing the load of", "Busy partitions stay on their nodes.");

    public static WorkKind ShardCleanup { get; } =
        new(
            "shard_cleanup",
            "Opening or deleting",
            "Moved partitions are unavailable or use space."
        );
}
