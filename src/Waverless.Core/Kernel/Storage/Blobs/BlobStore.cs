using System.Buffers;

namespace Waverless.Kv;

/// <summary>
/// Writes and reads blobs. A blob is an orphan if it is not being written and its key does not
/// refer to it. The blob collector deletes orphans.
/// </summary>
internal sealed class BlobStore(
    IStorageEngine engine,
    SystemCommits commits,
    BlobCollector collector,
    long bytesMax,
    Random random,
    TimeProvider time
)
{
    /// <summary>Size of a chunk in bytes. The last chunk of a blob can be smaller.</summary>
    public const int ChunkBytes = 256 * 1024;

    private readonly Lock _randomGate = new();

    /// <summary>Clock that blob writers use to measure the time since their last commit.</summary>
    public TimeProvider Time => time;

    /// <summary>Maximum size of a blob in bytes.</summary>
    public long BytesMax => bytesMax;

    /// <summary>Null if the store keeps chunks itself. Each commit then has one chunk.</summary>
    public BlobBatches? Batches { get; init; }

    /// <summary>Starts to write a blob for a key.</summary>
    /// <param name="partition">Partition of the key.</param>
    /// <param name="key">The key.</param>
    /// <param name="isOfInvocation">
    /// Whether the blob is released when the invocation ends instead of when its writer is
    /// disposed.
    /// </param>
    public KvBlobWriter OpenWrite(PartitionId partition, KvKey key, bool isOfInvocation = false)
    {
        var id = new byte[BlobKeys.IdBytes];
        lock (_randomGate)
        {
            random.NextBytes(id);
        }

        collector.BeginWrite(partition, key, new KvKey(id));
        var owned = new KvKey(key.Span.ToArray());
        return new KvBlobWriter(this, partition, owned, new KvKey(id), isOfInvocation);
    }

    /// <summary>
    /// Opens the current value of a key for reading. Returns null if the key is absent.
    /// </summary>
    public async ValueTask<KvBlobReader?> OpenReadAsync(
        PartitionId partition,
        KvKey key,
        CancellationToken ct,
        IFetchMeter? meter = null
    )
    {
        var snapshot = await engine.SnapshotAsync(partition, new() { Meter = meter }, ct);
        try
        {
            var into = new ArrayBufferWriter<byte>();
            var (area, place) = PayloadKeys.Locate(key);
            var read = await snapshot.GetAsync(place, area, into, ct);
            if (!read.Found)
            {
                snapshot.Dispose();
                return null;
            }

            var owned = new KvKey(key.Span.ToArray());
            return await OpenAsync(snapshot, owned, read.Number, into.WrittenMemory, ct);
        }
        catch
        {
            snapshot.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Opens a chunked reader for a value that a transaction has already read. Returns null if the
    /// key has changed since that read.
    /// </summary>
    /// <param name="partition">Partition of the key.</param>
    /// <param name="key">The key.</param>
    /// <param name="read">
    /// Result of the earlier read. The revision number is 0 if the transaction wrote the value
    /// itself.
    /// </param>
    /// <param name="value">The value.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <param name="meter">Counts the bytes from other nodes. Null if they are not counted.</param>
    public async ValueTask<KvBlobReader?> OpenReadAsync(
        PartitionId partition,
        KvKey key,
        KvRead read,
        ReadOnlyMemory<byte> value,
        CancellationToken ct,
        IFetchMeter? meter = null
    )
    {
        var stored = OwnRevision.Stored(read.Number);
        var snapshot = await engine.SnapshotAsync(
            partition,
            new ReadOptions(stored) { Meter = meter },
            ct
        );
        try
        {
            var owned = new KvKey(key.Span.ToArray());
            var into = new ArrayBufferWriter<byte>();
            var now = stored == 0 ? read : await snapshot.GetAsync(owned, KeyArea.Data, into, ct);
            if (now.Found && now.Number == read.Number)
            {
                return await OpenAsync(snapshot, owned, read.Number, value, ct);
            }
        }
        catch
        {
            snapshot.Dispose();
            throw;
        }

        snapshot.Dispose();
        return null;
    }

    private static async ValueTask<KvBlobReader> OpenAsync(
        IReadSnapshot snapshot,
        KvKey key,
        ulong number,
        ReadOnlyMemory<byte> value,
        CancellationToken ct
    )
    {
        var headers = BlobDescriptor.Decode(value.Span) is { } blob
            ? await BlobHeaders.ReadAsync(snapshot, blob, ct)
            : default;
        return new KvBlobReader(snapshot, key, number, value, headers);
    }

    /// <summary>Commits chunks of a blob.</summary>
    public ValueTask<CommitResult> CommitAsync(
        PartitionId partition,
        Commit commit,
        CancellationToken ct
    ) => commits.CommitAsync(partition, commit, ct);

    /// <summary>
    /// Releases a blob that is no longer being written. The blob collector then deletes the blob,
    /// unless the blob is the value of its key.
    /// </summary>
    public void Release(PartitionId partition, KvKey key, KvKey id) =>
        collector.EndWrite(partition, key, id);
}
