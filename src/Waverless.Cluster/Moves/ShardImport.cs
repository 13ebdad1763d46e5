using Waverless.Cluster.Messages.Wire;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Cluster.Moves;

/// <summary>The shards that this node receives in one move. Not thread-safe.</summary>
internal sealed class ShardImport(
    IPartitionTransfer transfer,
    IReadOnlyCollection<int> shards,
    long now
)
{
    private readonly Dictionary<
        PartitionId,
        (IPartitionImport Import, MovedDigest Digest)
    > _parts = [];
    private ulong _sequence;

    public IReadOnlyCollection<int> Shards => shards;

    /// <summary>Timestamp of the last received message.</summary>
    public long LastActivity { get; private set; } = now;

    /// <summary>
    /// Whether all data has arrived. The import then waits for the placement map that assigns the
    /// shards to this node.
    /// </summary>
    public bool IsFinished { get; private set; }

    /// <summary>Returns whether a partition belongs to this import.</summary>
    public bool Contains(PartitionId id) =>
        Waverless.Kv.Transfer.Shards.CanMove(id)
        && shards.Contains(Waverless.Kv.Transfer.Shards.Of(id));

    /// <summary>
    /// Writes a chunk. Returns null on success, otherwise the error. A repeated chunk is ignored.
    /// </summary>
    /// <exception cref="StorageException">The store has failed.</exception>
    public string? Write(ImportChunk chunk, long now)
    {
        LastActivity = now;
        var id = new PartitionId(chunk.App, (int)chunk.Number);
        if (chunk.Sequence == _sequence)
        {
            // Ignore the duplicate. The sender repeats a chunk if the response was lost.
            return null;
        }

        if (IsFinished || chunk.Sequence != _sequence + 1)
        {
            return $"chunk {chunk.Sequence} was received; expected {_sequence + 1}";
        }

        if (chunk.App.Length == 0 || chunk.Number >= PartitionId.CountMax || !Contains(id))
        {
            return $"{id} does not belong to this move";
        }

        if (MovedDigest.Checksum(chunk.Records) != chunk.Check)
        {
            return $"chunk {chunk.Sequence} of {id} has a bad checksum";
        }

        if (!_parts.TryGetValue(id, out var part))
        {
            part = (transfer.Import(id, chunk.Incarnation), new MovedDigest());
            _parts.Add(id, part);
        }

        part.Import.Write([.. chunk.Records.Select(ToRecord)]);
        part.Digest.Add(chunk);
        _sequence = chunk.Sequence;
        return null;
    }

    /// <summary>
    /// Verifies and completes the import. Returns null on success, otherwise the error.
    /// </summary>
    /// <exception cref="StorageException">The store has failed.</exception>
    public string? Finish(IReadOnlyCollection<ImportedPartition> sums, long now)
    {
        LastActivity = now;
        if (IsFinished)
        {
            return null;
        }

        foreach (var sum in sums)
        {
            var id = new PartitionId(sum.App, (int)sum.Number);
            if (
                !_parts.TryGetValue(id, out var part)
                || part.Digest.Records != sum.Records
                || part.Digest.Value != sum.Digest
            )
            {
                return $"the data of {id} is incomplete";
            }
        }

        if (sums.Count != _parts.Count)
        {
            return $"{_parts.Count} partitions were received; {sums.Count} were sent";
        }

        foreach (var sum in sums)
        {
            var id = new PartitionId(sum.App, (int)sum.Number);
            var last = _parts[id].Import.Complete();
            if (last != sum.Last)
            {
                return $"{id} has revision {last} on the target; expected {sum.Last}";
            }
        }

        IsFinished = true;
        return null;
    }

    /// <summary>Deletes the received data. This node must not own any of the shards.</summary>
    /// <exception cref="StorageException">The store has failed.</exception>
    public void Discard()
    {
        foreach (var (id, part) in _parts)
        {
            part.Import.Discard();
            transfer.Delete(id);
        }

        _parts.Clear();
    }

    private static MovedRecord ToRecord(ImportRecord record) =>
        new(
            record.Key.Memory,
            record.HasValue ? record.Value.Memory : default(ReadOnlyMemory<byte>?),
            record.End.Memory
        );
}
