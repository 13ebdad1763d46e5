using System.Buffers;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Objects;

/// <summary>Replaces the references in a snapshot with their chunks, and keeps their files.</summary>
/// <remarks>Create the object before the snapshot is opened. It can be disposed more than once.</remarks>
internal sealed class SnapshotChunks(ObjectPlaces places, PartitionKeys keys) : IDisposable
{
    private static readonly KvRange All = KvRange.Prefix(new KvKey(BlobKeys.ChunkPrefix.ToArray()));

    private ReaderEpochs.Epoch? _epoch = places.Folder is null ? null : places.Readers.Enter();
    private ChunkReader? _reader;

    private ChunkReader Reader => _reader ??= new(places, keys.Number);

    /// <summary>Returns whether a scan can return the value of a chunk.</summary>
    public static bool MayBeIn(in KvRange range, KeyArea area) =>
        area == KeyArea.System
        && !range.IsKeysOnly
        && range.From.Span.SequenceCompareTo(All.To.Span) < 0
        && (range.To.Span.IsEmpty || range.To.Span.SequenceCompareTo(All.From.Span) > 0);

    /// <summary>Returns the reference of a system record, and its revision. Null if it has none.</summary>
    public (ChunkReference Chunk, ulong Revision)? Find(IKeyspaceView view, KvKey key) =>
        ChunkRun.IsContent(key.Span) ? ChunkReference.Find(view, keys, key.Span) : null;

    /// <summary>Returns a page with chunks in place of references, which can end earlier.</summary>
    public async ValueTask<KvPage> ResolveAsync(
        IKeyspaceView view,
        KvPage page,
        int bytesMax,
        CancellationToken ct
    )
    {
        var bytes = 0L;
        List<KvEntry> entries = [];
        foreach (var entry in page.Entries)
        {
            var chunk =
                entry.Value.Length == ChunkReference.Bytes ? Find(view, entry.Key)?.Chunk : null;
            bytes += entry.Key.Span.Length + (chunk?.Length ?? entry.Value.Length);
            if (entries.Count > 0 && bytes > bytesMax)
            {
                return new KvPage(entries, entry.Key);
            }

            entries.Add(
                chunk is { } found ? entry with { Value = await ReadAsync(found, ct) } : entry
            );
        }

        return new KvPage(entries, page.Next);
    }

    /// <summary>Returns a stored value with the chunk in place of a reference to a file.</summary>
    public byte[] Inline(ReadOnlySpan<byte> stored)
    {
        if (ChunkReference.In(stored) is not { Object.IsInBucket: false } chunk)
        {
            return stored.ToArray();
        }

        var value = new byte[StoredValue.HeaderBytes(0) + chunk.Length];
        StoredValue.WriteHeader(value, StoredValue.Revision(stored), deadlineMs: 0);
        ChunkReader.Wait(
            Reader.ReadAsync(chunk, value.AsMemory(StoredValue.HeaderBytes(0)), default)
        );
        return value;
    }

    /// <exception cref="StorageException">The object is missing, damaged or unreachable.</exception>
    public async ValueTask<KvRead> GetAsync(
        ChunkReference chunk,
        ulong revision,
        IBufferWriter<byte> into,
        CancellationToken ct
    )
    {
        await Reader.ReadAsync(chunk, into.GetMemory(chunk.Length)[..chunk.Length], ct);
        into.Advance(chunk.Length);
        return new KvRead(true, revision, chunk.Length, 0);
    }

    public void Dispose()
    {
        _reader?.Dispose();
        if (Interlocked.Exchange(ref _epoch, null) is { } epoch)
        {
            places.Readers.Exit(epoch);
        }
    }

    private async ValueTask<byte[]> ReadAsync(ChunkReference chunk, CancellationToken ct)
    {
        var value = GC.AllocateUninitializedArray<byte>(chunk.Length);
        await Reader.ReadAsync(chunk, value, ct);
        return value;
    }
}
