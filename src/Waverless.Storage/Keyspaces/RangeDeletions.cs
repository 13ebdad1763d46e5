using System.Buffers.Binary;
using Waverless.Storage.Apply;

namespace Waverless.Storage.Keyspaces;

/// <summary>
/// Decides which reads can skip RocksDB's check for range deletions. Skipping the check saves about
/// 0.1 µs per read.
/// </summary>
/// <remarks>
/// The store uses range deletions only for the change log, for the list of accepted events, and for
/// whole partitions. Reads of values and events can therefore skip the check. The exception is a
/// partition that reuses the number of a deleted partition, because the old range deletion covers
/// its keys.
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
