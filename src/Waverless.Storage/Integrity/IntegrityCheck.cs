using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Storage.Apply;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Moves;
using Waverless.Storage.Objects;

namespace Waverless.Storage.Integrity;

/// <summary>
/// Checks a whole store: first the checksums of its files, then each partition in a snapshot,
/// including counters and indexes.
/// </summary>
/// <param name="keyspace">Keyspace to check.</param>
/// <param name="verifyFiles">
/// Verifies the checksums of the files. Throws if one does not match.
/// </param>
internal sealed class IntegrityCheck(IKeyspace keyspace, Action verifyFiles)
{
    private readonly DefectList _defects = new();
    private long _records;
    private long _bytes;

    /// <summary>The places of the chunks that the records refer to.</summary>
    public ObjectPlaces Objects { get; init; } = new();

    /// <summary>Checks the store and returns a report.</summary>
    public IntegrityReport Run(CancellationToken ct)
    {
        VerifyFiles();
        var partitions = PartitionDirectory.ReadEntries(keyspace);
        foreach (var (id, number, _) in partitions)
        {
            Walk(id, number, ct);
        }

        CheckNumbers();
        return new IntegrityReport(
            partitions.Count,
            _records,
            _bytes,
            _defects.Count,
            _defects.Descriptions
        );
    }

    private void VerifyFiles()
    {
        try
        {
            verifyFiles();
        }
        catch (Native.RocksDbException e)
        {
            _defects.Add($"files: {e.Message}");
        }
        catch (ObjectDisposedException e)
        {
            throw new StorageException(StorageError.Closed, "storage: the engine is closed", e);
        }
    }

    private void Walk(PartitionId id, uint number, CancellationToken ct)
    {
        try
        {
            using var objects = new ObjectCheck(
                id,
                new PartitionKeys(number),
                keyspace,
                Objects,
                _defects
            );
            using var snapshot = keyspace.OpenSnapshot();
            var check = new PartitionCheck(id, new PartitionKeys(number), snapshot, _defects);
            using var cursor = snapshot.OpenCursor(First(number), First(number + 1));
            while (cursor.MoveNext())
            {
                ct.ThrowIfCancellationRequested();
                _records++;
                _bytes += cursor.Key.Length + cursor.Value.Length;
                check.CheckRecord(cursor.Key, cursor.Value);
                _bytes += objects.CheckRecord(cursor.Key, cursor.Value, ct);
            }

            check.End();
        }
        catch (StorageException e) when (e.Error is StorageError.Corrupted or StorageError.Failed)
        {
            _defects.Add($"{id}: {e.Message}; the rest of the partition was not checked");
        }
    }

    /// <summary>
    /// Reports duplicate partition numbers, and records that belong to no partition.
    /// </summary>
    private void CheckNumbers()
    {
        // Partitions are created, imported and deleted while the check runs.
        using var snapshot = keyspace.OpenSnapshot();
        HashSet<uint> numbers =
        [
            PartitionDirectory.NodeNumber,
            .. UnfinishedImports.Read(snapshot),
        ];
        foreach (var (id, number, _) in PartitionDirectory.ReadEntries(snapshot))
        {
            if (!numbers.Add(number))
            {
                _defects.Add($"{id}: another partition also has the number {number}");
            }
        }

        var next = 0u;
        foreach (var number in numbers.Order())
        {
            if (number > next)
            {
                FindStray(snapshot, next, number);
            }

            next = number + 1;
        }

        FindStray(snapshot, next, uint.MaxValue);
    }

    private void FindStray(IKeyspaceView snapshot, uint from, uint to)
    {
        using var cursor = snapshot.OpenCursor(First(from), First(to));
        if (cursor.MoveNext())
        {
            var number = System.Buffers.Binary.BinaryPrimitives.ReadUInt32BigEndian(cursor.Key);
            _defects.Add($"partition number {number} has records, but is not assigned");
        }
    }

    private static byte[] First(uint number)
    {
        var key = new byte[PartitionKeys.PrefixBytes];
        new PartitionKeys(number).Prefix(key, default);
        return key;
    }
}
