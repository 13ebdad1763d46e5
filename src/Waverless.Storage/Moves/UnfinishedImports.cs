using System.Buffers.Binary;
using Waverless.Storage.Apply;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Moves;

/// <summary>
/// Marks the partition numbers of running imports, so that partly imported data can be found and
/// deleted after a crash.
/// </summary>
internal static class UnfinishedImports
{
    private const int KeyBytes = PartitionKeys.PrefixBytes + 1 + sizeof(uint);

    /// <summary>
    /// Marks the partition number of an import. Must be called before data is written under this
    /// number.
    /// </summary>
    /// <exception cref="Kv.StorageException">The write failed.</exception>
    public static void Begin(EngineContext context, uint number)
    {
        var batch = new RecordBatch();
        Begin(batch, number);
        context.WriteOrThrow(batch, sync: false);
    }

    /// <summary>Adds a partition's import marker to a batch.</summary>
    public static void Begin(RecordBatch batch, uint number) =>
        WriteKey(batch.Put(KeyBytes, 0, out _), number);

    /// <summary>Adds the deletion of a partition's import marker to a batch.</summary>
    public static void Finish(RecordBatch batch, uint number) =>
        WriteKey(batch.Delete(KeyBytes), number);

    /// <summary>
    /// Deletes the data of unfinished imports, except the kept ones. Returns the highest partition number
    /// of all imports. 0 if there were none.
    /// </summary>
    /// <exception cref="Kv.StorageException">The write failed.</exception>
    public static uint Delete(EngineContext context, IReadOnlySet<uint> kept)
    {
        var highest = 0u;
        var batch = new RecordBatch();
        foreach (var number in Read(context.Keyspace))
        {
            highest = Math.Max(highest, number);
            if (!kept.Contains(number))
            {
                MovedKeys.DeleteAll(batch, number);
                Finish(batch, number);
            }
        }

        if (batch.Count > 0)
        {
            var last = Math.Max(context.Issued.Last, highest);
            (context.Issued with { Last = last }).Write(batch);
            context.WriteOrThrow(batch, sync: true);
        }

        return highest;
    }

    /// <summary>Returns the sorted partition numbers of the unfinished imports.</summary>
    public static List<uint> Read(IKeyspaceView keyspace)
    {
        var numbers = new List<uint>();
        var keys = new PartitionKeys(PartitionDirectory.NodeNumber);
        using var cursor = KeyspaceScan.Open(keyspace, keys, KeySpace.Meta);
        while (cursor.MoveNext())
        {
            var rest = cursor.Key[PartitionKeys.PrefixBytes..];
            if (cursor.Key.Length == KeyBytes && rest[0] == NodeRecord.Import)
            {
                numbers.Add(BinaryPrimitives.ReadUInt32BigEndian(rest[1..]));
            }
        }

        return numbers;
    }

    private static void WriteKey(Span<byte> key, uint number)
    {
        var rest = new PartitionKeys(PartitionDirectory.NodeNumber).Prefix(key, KeySpace.Meta);
        rest[0] = NodeRecord.Import;
        BinaryPrimitives.WriteUInt32BigEndian(rest[1..], number);
    }
}
