using Google.Protobuf;
using Waverless.Cluster.Messages.Wire;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Cluster.Moves;

/// <summary>
/// A partition that is being sent to another node, and the amount of data sent so far.
/// </summary>
internal sealed class MovingPartition(PartitionId id, IPartitionExport export) : IDisposable
{
    private readonly List<MovedRecord> _records = [];
    private readonly MovedDigest _digest = new();

    public PartitionId Id => id;

    public int TouchedCount => export.ChangedCount;

    public bool HasOverflowed => export.HasOverflowed;

    /// <summary>Number of records sent.</summary>
    public ulong Records => _digest.Records;

    /// <summary>Number of bytes sent.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// Returns the next chunk of the records that existed when the move began, or null if there are
    /// no more.
    /// </summary>
    public ImportChunk? Next() => Read(export.ReadNext(_records, MoveLimits.ChunkBytes));

    /// <summary>Returns the next chunk of changed records, or null if there are none.</summary>
    public ImportChunk? NextTouched() => Read(export.ReadChanged(_records, MoveLimits.ChunkBytes));

    /// <summary>
    /// Returns a summary of the sent data, which the receiving node uses to verify its copy.
    /// </summary>
    public ImportedPartition Summarize() =>
        new()
        {
            App = id.App,
            Number = (uint)id.Number,
            Last = export.LastRevision,
            Records = _digest.Records,
            Digest = _digest.Value,
        };

    public void Dispose() => export.Dispose();

    private ImportChunk? Read(bool any)
    {
        if (!any)
        {
            return null;
        }

        var chunk = new ImportChunk
        {
            App = id.App,
            Number = (uint)id.Number,
            Incarnation = export.Incarnation,
        };
        foreach (var record in _records)
        {
            var wire = new ImportRecord
            {
                Key = UnsafeByteOperations.UnsafeWrap(record.Key),
                End = UnsafeByteOperations.UnsafeWrap(record.End),
            };
            if (record.Value is { } value)
            {
                wire.Value = UnsafeByteOperations.UnsafeWrap(value);
            }

            chunk.Records.Add(wire);
            Bytes += record.Bytes;
        }

        _records.Clear();
        chunk.Check = MovedDigest.Checksum(chunk.Records);
        _digest.Add(chunk);
        return chunk;
    }
}
