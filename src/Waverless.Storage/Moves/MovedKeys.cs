using System.Buffers.Binary;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Moves;

/// <summary>
/// Helper methods for the keys of a partition that moves between nodes. In the store, each key starts
/// with the partition number. During a move, keys are sent without that prefix.
/// </summary>
internal static class MovedKeys
{
    /// <summary>Length in bytes of the partition number at the start of a key.</summary>
    public const int NumberBytes = sizeof(uint);

    /// <summary>
    /// Returns whether a key is in a key space for partition data. False for the node's metadata and
    /// for unknown key spaces. The key must not include the partition number.
    /// </summary>
    public static bool IsPartitionKey(ReadOnlySpan<byte> rest) =>
        rest.Length > 0 && rest[0] is > (byte)KeySpace.Meta and <= (byte)KeySpace.Objects;

    /// <summary>
    /// Returns a key in the form that the store uses: prefixed with the partition number.
    /// </summary>
    public static byte[] AddPrefix(uint number, ReadOnlySpan<byte> rest)
    {
        var key = new byte[NumberBytes + rest.Length];
        BinaryPrimitives.WriteUInt32BigEndian(key, number);
        rest.CopyTo(key.AsSpan(NumberBytes));
        return key;
    }

    /// <summary>Opens a cursor over all records of a partition.</summary>
    public static KeyCursor OpenAll(IKeyspaceView view, uint number) =>
        view.OpenCursor(AddPrefix(number, default), AddPrefix(number + 1, default));

    /// <summary>Adds the deletion of all records of a partition to a batch.</summary>
    public static void DeleteAll(RecordBatch batch, uint number) =>
        batch.DeleteRange(AddPrefix(number, default), AddPrefix(number + 1, default));

    /// <summary>
    /// Frees the disk space of a deleted partition or import without waiting for the next compaction.
    /// </summary>
    /// <param name="keyspace">The keyspace.</param>
    /// <param name="number">Number of the partition.</param>
    /// <param name="wasVisible">Whether open snapshots may still read the records.</param>
    public static void Drop(IKeyspace keyspace, uint number, bool wasVisible) =>
        keyspace.Drop(AddPrefix(number, default), AddPrefix(number + 1, default), wasVisible);

    /// <summary>Starts to remove a deleted partition from the files that it shares with others.</summary>
    public static void Purge(IKeyspace keyspace, uint number) =>
        keyspace.Purge(AddPrefix(number, default), AddPrefix(number + 1, default));
}
