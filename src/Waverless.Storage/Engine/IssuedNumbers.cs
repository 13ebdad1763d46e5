using System.Buffers.Binary;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Engine;

/// <summary>
/// Partition numbers that a store has issued. A number is never issued twice, even after a crash,
/// because data of a deleted partition stays in the files until they are compacted.
/// </summary>
/// <param name="Last">
/// Highest number among the deleted partitions. The numbers of existing partitions are stored with
/// their names.
/// </param>
/// <param name="ReusedMax">
/// Highest number that an earlier Waverless version may have issued twice. 0 if there is none.
/// </param>
internal readonly record struct IssuedNumbers(uint Last, uint ReusedMax)
{
    private const int Bytes = 2 * sizeof(uint);

    /// <summary>
    /// Reads the record of the partition numbers that a store has issued. Stores of earlier Waverless
    /// versions lack this record, so it is created from the highest partition number in their files.
    /// If such a store was part of a cluster, all its partition numbers are marked as possibly
    /// reused.
    /// </summary>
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
        var wasInCluster = NodeRecord.Exists(keyspace, NodeRecord.Note);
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
