using Waverless.Cluster.Placement;
using Waverless.Kv;

namespace Waverless.Cluster.Routing;

/// <summary>
/// Creates command ids for this node's commits, so that a commit can be retried safely after a lost
/// connection. The class rotates through several client ids, because the store keeps only the latest
/// 64 command ids per client. Thread-safe.
/// </summary>
/// <param name="bootId">Identifies this start of the node.</param>
internal sealed class CommandIds(ulong bootId)
{
    /// <summary>
    /// Number of client ids. The store keeps 64 command ids per client, or 1,024 for all 16 clients.
    /// Retrying a commit is therefore safe until this node has started 1,024 more commits to the same
    /// shard.
    /// </summary>
    private const ulong Clients = 16;

    private const int PerClient = 64;

    private readonly ulong[] _last = new ulong[PartitionOwners.MetadataShard + 1];

    /// <summary>Returns the id of the next commit to a partition.</summary>
    public CommandId Next(PartitionId partition)
    {
        var number = Interlocked.Increment(ref _last[PartitionOwners.ShardOf(partition)]);
        return new CommandId((bootId & ~(Clients - 1)) | (number / PerClient % Clients), number);
    }
}
