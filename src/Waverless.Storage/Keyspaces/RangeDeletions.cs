using System.Buffers.Binary;
using Waverless.Storage.Apply;

namespace Waverless.Storage.Keyspaces;

/// <summary>
/// Decides which reads can ignore the range deletions of RocksDB, which saves about 0.1 µs per
/// read. Range deletions are used in the change log, in the records of accepted events, and when a
/// whole partition is deleted. They never cover values or events of an existing partition, unless
/// its number was used by an earlier partition.
/// </summary>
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
