using System.Buffers.Binary;
using Waverless.Storage.Apply;

namespace Waverless.Storage.Keyspaces;

/// <summary>
/// Decides which reads can skip RocksDB's check for range deletions, which saves about 0.1 µs per
/// read.
/// </summary>
/// <remarks>
/// The store uses range deletions only for change log records, records of events accepted from other
/// partitions, and whole partitions. A range deletion can therefore cover a value or an event only if
/// its partition reuses the number of a deleted partition.
/// </remarks>
internal static class RangeDeletions
{
    /// <summary>
    /// Returns whether a read of a key can ignore range deletions, because none can cover the key.
    /// </summary>
    /// <param name="key">Full key, including the partition number.</param>
    /// <param name="reusedMax">
    /// Highest partition number that may have been issued twice. 0 if there is none.
    /// </param>
    public static bool CanSkip(ReadOnlySpan<byte> key, uint reusedMax) =>
        key.Length >= PartitionKeys.PrefixBytes
        && (KeySpace)key[PartitionKeys.PrefixBytes - 1]
            is KeySpace.Values
                or KeySpace.Records
                or KeySpace.Events
        && BinaryPrimitives.ReadUInt32BigEndian(key) > reusedMax;
}
