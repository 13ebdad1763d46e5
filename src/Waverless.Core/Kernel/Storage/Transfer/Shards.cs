using Waverless.Binary;

namespace Waverless.Kv.Transfer;

/// <summary>
/// The fixed virtual shards over which partitions are distributed. Nodes own shards and not single
/// partitions, so the size of the shard map does not depend on the number of apps.
/// </summary>
internal static class Shards
{
    /// <summary>Number of shards. Part of the wire and disk format of the shard map.</summary>
    public const int Count = 256;

    /// <summary>
    /// Returns the shard of a partition. The result must never change, because it determines where
    /// data is stored.
    /// </summary>
    public static int Of(PartitionId partition) =>
        (int)(FrozenHash.Mix(FrozenHash.Of(partition.App) + (uint)partition.Number) % Count);

    /// <summary>
    /// Returns whether a partition moves with its shard. Only the partition with the cluster's
    /// metadata does not move.
    /// </summary>
    public static bool CanMove(PartitionId partition) => partition.App != PartitionId.MetadataApp;

    /// <summary>Returns whether a partition moves with the given shard.</summary>
    public static bool Holds(int shard, PartitionId partition) =>
        CanMove(partition) && Of(partition) == shard;
}
