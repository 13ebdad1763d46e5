using Waverless.Maintenance;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Objects;

namespace Waverless.Storage.Engine;

/// <summary>
/// Counts the records in key ranges. Counting stops at a limit. The number of remaining records is
/// then estimated from file sizes.
/// </summary>
internal sealed class RecordCount(IKeyspace keyspace)
{
    /// <summary>
    /// Minimum number of records to count per range, as the basis of an estimate.
    /// </summary>
    private const int CountedAtLeast = 100;

    /// <summary>Number of bytes after which counting stops, because blob chunks are large.</summary>
    private const long SampleBytes = 64 << 20;

    private long _counted;
    private long _count;
    private long _bytes;
    private bool _isEstimate;

    /// <summary>Total of all added ranges.</summary>
    public SizeEstimate Result => new(_count, _bytes, !_isEstimate);

    /// <summary>The part of the bytes that is in the node's files of objects.</summary>
    public long FileBytes { get; private set; }

    /// <summary>Adds all records of one kind in a partition.</summary>
    public RecordCount Add(PartitionKeys keys, KeySpace space)
    {
        var from = new byte[PartitionKeys.PrefixBytes];
        var to = new byte[PartitionKeys.PrefixBytes];
        keys.Prefix(from, space);
        keys.Prefix(to, space + 1);
        return Add(from, to);
    }

    /// <summary>Adds the chunks of a partition's blobs.</summary>
    public RecordCount AddBlobs(PartitionKeys keys)
    {
        byte[] from = [.. new byte[PartitionKeys.PrefixBytes], .. Kv.BlobKeys.ChunkPrefix];
        keys.Prefix(from, KeySpace.Records);
        return Add(from, [.. from[..^1], (byte)(from[^1] + 1)], areChunks: true);
    }

    /// <summary>
    /// Adds the change log records of a partition after the given revision number.
    /// </summary>
    public RecordCount AddChangeLog(PartitionKeys keys, ulong floor)
    {
        var from = new byte[PartitionKeys.PrefixBytes + sizeof(ulong)];
        var to = new byte[PartitionKeys.PrefixBytes];
        keys.ChangeLog(from, floor + 1);
        keys.Prefix(to, KeySpace.ChangeLog + 1);
        return Add(from, to);
    }

    /// <summary>
    /// Adds the records of a key range. <paramref name="from"/> is inclusive, and
    /// <paramref name="to"/> is exclusive.
    /// </summary>
    public RecordCount Add(byte[] from, byte[] to, bool areChunks = false)
    {
        var (count, bytes) = (0L, 0L);
        var (objectBytes, fileBytes) = (0L, 0L);
        byte[]? rest = null;
        using (var cursor = keyspace.OpenCursor(from, to))
        {
            while (rest is null && cursor.MoveNext())
            {
                count++;
                bytes += cursor.Key.Length + cursor.Value.Length;
                if (areChunks && ChunkReference.In(cursor.Value) is { } chunk)
                {
                    objectBytes += chunk.Length - ChunkReference.Bytes;
                    fileBytes += chunk.Object.IsInBucket ? 0 : chunk.Length;
                }

                _counted++;
                rest =
                    (_counted >= SizeEstimate.CountedMax || bytes >= SampleBytes)
                    && count >= CountedAtLeast
                        ? cursor.Key.ToArray()
                        : null;
            }
        }

        var factor = rest is null ? 1 : Factor(from, rest, to);
        _isEstimate |= rest is not null;
        _count += (long)(count * factor);
        _bytes += (long)((bytes + objectBytes) * factor);
        FileBytes += (long)(fileBytes * factor);
        return this;
    }

    /// <summary>
    /// Returns the factor for extrapolating a partial count: the size of the whole range [from, to)
    /// divided by the size of the counted part [from, rest).
    /// </summary>
    private double Factor(byte[] from, byte[] rest, byte[] to)
    {
        var counted = keyspace.ApproximateBytes(from, rest);
        var all = keyspace.ApproximateBytes(from, to);
        return counted > 0 ? Math.Max(1, (double)all / counted) : 1;
    }
}
