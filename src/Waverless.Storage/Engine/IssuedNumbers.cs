using System.Buffers.Binary;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Engine;

/// <summary>
/// Tracks the partition numbers that a store has issued. A deleted partition's data stays on disk
/// until compaction, so the store must not issue its number again, even after a crash.
/// </summary>
/// <param name="Last">
/// Highest number of a deleted partition. The numbers of existing partitions are stored with those
/// partitions.
/// </param>
/// <param name="ReusedMax">
/// Highest number that may have been issued twice, or 0 if there is none. Only earlier Waverless
/// versions reused numbers.
/// </param>
internal readonly record struct IssuedNumbers(uint Last, uint ReusedMax)
{
    private const int Bytes = 2 * sizeof(uint);

    /// <summary>
    /// Reads the record of issued partition numbers, or creates the record if it is missing.
    /// </summary>
    /// <remarks>
    /// Stores from earlier Waverless versions have no record. This method then derives the record
    /// from the highest partition number in the files. If such a store was part of a cluster, all its
    /// numbers count as possibly reused.
    /// </remarks>
    /// <param name="keyspace">The store.</param>
    /// <param name="highestInFiles">
    /// Returns the highest number in the files, including deleted records.
    /// </param>
    public static IssuedNumbers Open(IKeyspace keyspace, Func<uint> highestInFiles)
    {
        if (Find(keyspace) is { } known)
        {
            return known;
        }

        var last = highestInFiles();
        var wasInCluster = NodeRecord.Exists(keyspace, NodeRecord.ClusterState);
        var numbers = new IssuedNumbers(last, wasInCluster ? last : 0);
        var batch = new RecordBatch();
        numbers.Write(batch);

        // A failed write is ignored, because the store must open even if the disk is full. The next
        // start tries the write again.
        _ = keyspace.Write(batch, sync: true);
        return numbers;
    }

    /// <summary>
    /// Adds the record of the issued partition numbers to a batch, for example to a batch that deletes
    /// a partition.
    /// </summary>
    public void Write(RecordBatch batch)
    {
        Span<byte> value = stackalloc byte[Bytes];
        BinaryPrimitives.WriteUInt32LittleEndian(value, Last);
        BinaryPrimitives.WriteUInt32LittleEndian(value[sizeof(uint)..], ReusedMax);
        NodeRecord.Put(batch, NodeRecord.Numbers, value);
    }

    private static IssuedNumbers? Find(IKeyspace keyspace) =>
        NodeRecord.Read(keyspace, NodeRecord.Numbers) is { Length: Bytes } value
            ? new IssuedNumbers(
                BinaryPrimitives.ReadUInt32LittleEndian(value),
                BinaryPrimitives.ReadUInt32LittleEndian(value.AsSpan(sizeof(uint)))
            )
            : null;
}
