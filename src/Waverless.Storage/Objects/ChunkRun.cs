using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Storage.Objects;

/// <summary>Consecutive chunks of one blob, which can share an object.</summary>
internal sealed class ChunkRun(Guid blob, uint first)
{
    /// <summary>The most that <see cref="IObjectStore.WriteAsync"/> may receive.</summary>
    private const int BytesMax = 16 << 20;

    /// <summary>Room for the operations between two chunks.</summary>
    private const int GapBytes = 1024;

    private long _bytes;

    public Guid Blob => blob;

    public uint First => first;

    /// <summary>The place of each chunk in its commit or list, and its size.</summary>
    public List<(int At, int Length)> Chunks { get; } = [];

    /// <summary>False for a small blob, which stays in the store.</summary>
    public bool NeedsObject => first > 0 || _bytes >= BlobStore.ChunkBytes;

    /// <summary>Returns whether a commit writes or deletes chunks.</summary>
    public static bool AreChangedBy(Commit commit)
    {
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            if (o.Area == KeyArea.System && o.Tag.IsMutation() && BlobKeys.IsChunk(o.Key))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the runs of a commit that need objects.</summary>
    /// <remarks>
    /// An object is a part of the encoded commit, so no other data may lie between the chunks of a run.
    /// </remarks>
    public static List<ChunkRun> In(Commit commit)
    {
        List<ChunkRun> runs = [];
        ChunkRun? open = null;
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            var isPut = o is { Tag: CommitTag.Put, Area: KeyArea.System };
            if (isPut && commit.Encoded.Overlaps(o.Value, out var at) && IsContent(o.Key))
            {
                open = Add(runs, open, o.Key, at, o.Value.Length);
            }
            else if (o.Tag != CommitTag.Relocate && !(isPut && IsMarkOfChunk(o.Key)))
            {
                open = null;
            }
        }

        return runs.FindAll(run => run.NeedsObject);
    }

    public static bool IsContent(ReadOnlySpan<byte> key) => BlobKeys.NumberOf(key) is not null;

    /// <summary>Adds a chunk to the open run if it continues that run, or else to a new run.</summary>
    public static ChunkRun Add(
        List<ChunkRun> runs,
        ChunkRun? open,
        ReadOnlySpan<byte> key,
        int at,
        int length
    )
    {
        var id = new Guid(BlobKeys.IdOf(key).Span);
        var number = BlobKeys.NumberOf(key)!.Value;
        if (open is null || !open.IsContinuedBy(id, number, length))
        {
            open = new ChunkRun(id, number);
            runs.Add(open);
        }

        open.Chunks.Add((at, length));
        open._bytes += length;
        return open;
    }

    public ObjectId CreateId(Guid home) =>
        ObjectId.Create(home, blob, first, first + (uint)Chunks.Count - 1);

    private static bool IsMarkOfChunk(ReadOnlySpan<byte> key) =>
        RelocationMarks.Is(RelocationMark.Incoming, key)
        && BlobKeys.IsChunk(key[(RelocationMarks.Prefix.Length + 2)..]);

    private bool IsContinuedBy(Guid id, uint number, int length) =>
        id == blob
        && number == first + Chunks.Count
        && _bytes + length + (Chunks.Count * GapBytes) <= BytesMax;
}
