using System.Diagnostics.CodeAnalysis;
using Waverless.Binary;
using Waverless.Kv;

namespace Waverless.Storage.Objects;

/// <summary>Reads the chunks of one partition from their objects, and verifies their checksums.</summary>
/// <remarks>
/// The last object stays open, so that consecutive chunks need one request. The reader can be disposed
/// during a read.
/// </remarks>
/// <param name="places">The folder and the bucket.</param>
/// <param name="partition">Number of the partition on this node.</param>
internal sealed class ChunkReader(ObjectPlaces places, uint partition) : IDisposable
{
    /// <summary>Longest gap between two chunks that needs no new request.</summary>
    private const int GapBytesMax = 1024;

    private OpenObject? _open;
    private volatile bool _isDisposed;

    /// <summary>Waits for a call of the folder, or on a thread of maintenance.</summary>
    [SuppressMessage(
        "Usage",
        "VSTHRD002:Avoid problematic synchronous waits",
        Justification = "The callers already block their threads on the disk."
    )]
    public static void Wait(ValueTask call) => call.AsTask().GetAwaiter().GetResult();

    /// <summary>Reads a chunk into memory of its size.</summary>
    /// <exception cref="StorageException">The object is missing, damaged or unreachable.</exception>
    public async ValueTask ReadAsync(ChunkReference chunk, Memory<byte> into, CancellationToken ct)
    {
        var open = Interlocked.Exchange(ref _open, null);
        try
        {
            if (open is null || !await TryContinueAsync(open, chunk, into, ct))
            {
                await (open?.Content.Stream.DisposeAsync() ?? default);
                open = await OpenAsync(chunk, ct);
                await open.Content.Stream.ReadExactlyAsync(into, ct);
            }

            if (Crc32C.Of(into.Span) != chunk.Checksum)
            {
                throw Damaged(chunk, $"has a wrong checksum at byte {chunk.Offset}");
            }

            open.Position = chunk.Offset + chunk.Length;
            if (open.Position < open.Content.Entry.Length)
            {
                open = Interlocked.Exchange(ref _open, open);
            }
        }
        catch (IOException failure)
        {
            throw new StorageException(
                chunk.Object.IsInBucket ? StorageError.Unavailable : StorageError.Failed,
                $"storage: the object {chunk.Object.NameIn(partition)} cannot be read: {failure.Message}",
                failure
            );
        }
        finally
        {
            await (open?.Content.Stream.DisposeAsync() ?? default);
            if (_isDisposed)
            {
                Dispose();
            }
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        Interlocked.Exchange(ref _open, null)?.Content.Stream.Dispose();
    }

    private static async ValueTask<bool> TryContinueAsync(
        OpenObject open,
        ChunkReference chunk,
        Memory<byte> into,
        CancellationToken ct
    )
    {
        var gap = chunk.Offset - open.Position;
        if (open.Id != chunk.Object || gap is < 0 or > GapBytesMax)
        {
            return false;
        }

        try
        {
            await open.Content.Stream.ReadExactlyAsync(new byte[gap], ct);
            await open.Content.Stream.ReadExactlyAsync(into, ct);
            return true;
        }
        catch (IOException)
        {
            // A bucket closes the connection of a slow reader.
            return false;
        }
    }

    private async ValueTask<OpenObject> OpenAsync(ChunkReference chunk, CancellationToken ct)
    {
        var id = chunk.Object;
        var store = id.IsInBucket ? places.RequireBucket() : places.Folder;
        var content = store is null
            ? null
            : await store.OpenReadAsync(id.NameIn(partition), chunk.Offset, long.MaxValue, ct);
        if (content is null)
        {
            throw Damaged(
                chunk,
                id.IsInBucket
                    ? "is missing in the bucket. Its blob was erased or deleted from an original store, or "
                        + "the host has another bucket than that with which the blob was written"
                    : "is missing in the folder 'objects' of the store. Its blob was erased, or the folder "
                        + "is incomplete"
            );
        }

        if (content.Entry.Length < (long)chunk.Offset + chunk.Length)
        {
            await content.Stream.DisposeAsync();
            throw Damaged(chunk, $"has only {content.Entry.Length} bytes");
        }

        return new OpenObject(id, content);
    }

    private StorageException Damaged(ChunkReference chunk, string defect) =>
        new(
            StorageError.Corrupted,
            $"storage: the object {chunk.Object.NameIn(partition)} {defect}"
        );

    private sealed record OpenObject(ObjectId Id, ObjectContent Content)
    {
        public int Position { get; set; }
    }
}
