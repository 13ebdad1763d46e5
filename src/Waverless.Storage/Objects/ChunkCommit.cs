using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Storage.Engine;

namespace Waverless.Storage.Objects;

/// <summary>Writes the chunks of a commit to objects, and then applies it with references to them.</summary>
/// <param name="context">The engine.</param>
/// <param name="partition">The partition.</param>
/// <param name="files">Null if the engine has no folder for objects.</param>
/// <param name="commit">The commit, whose operations stay as they are.</param>
/// <param name="ct">Cancels the wait for the start of the commit.</param>
internal sealed class ChunkCommit(
    EngineContext context,
    Partition partition,
    FileCollector? files,
    Commit commit,
    CancellationToken ct
) : ICommitObjects
{
    private readonly Dictionary<(Guid Blob, uint Number), byte[]> _references = [];
    private readonly List<(ObjectId Id, byte[] Owner)> _written = [];
    private readonly List<UnusedObject> _suspects = [];

    private ObjectPlaces Places => context.Objects;

    // A staged commit is stored with its bytes, and the other fields concern the caller's thread or order.
    private bool CanWait =>
        commit is { Transaction: null, Early: null, GuestThreads: null, MayBlock: false };

    /// <summary>Returns the result for an exception that has prevented a request.</summary>
    public static CommitResult ToResult(Exception failure) =>
        failure switch
        {
            KvWriteException refused => refused.Result,
            StorageException { Error: StorageError.Unavailable } => CommitResult.Rejected(
                CommitRejection.Unavailable,
                failure.Message
            ),
            StorageException { Error: StorageError.Closed } => CommitResult.Rejected(
                CommitRejection.Closed,
                failure.Message
            ),
            _ => CommitResult.Rejected(CommitRejection.StorageFailed, failure.Message),
        };

    public async ValueTask<CommitResult> RunAsync()
    {
        CommitResult? result = null;
        try
        {
            result = await TryWriteObjectsAsync();
            commit.Objects = this;
            result ??= await partition.Sequencer.CommitAsync(commit, ct);
            return result.Value;
        }
        finally
        {
            commit.Objects = null;
            await EndAsync(result);
        }
    }

    public byte[]? FindReference(ReadOnlySpan<byte> chunkKey) =>
        BlobKeys.NumberOf(chunkKey) is { } number
            ? _references.GetValueOrDefault((new Guid(BlobKeys.IdOf(chunkKey).Span), number))
            : null;

    public void OnFreed(ReadOnlySpan<byte> reference, byte[] owner) =>
        Suspect(ChunkReference.Read(reference).Object, owner);

    private void Suspect(ObjectId id, byte[] owner)
    {
        if (files is not null)
        {
            _suspects.Add(files.Suspect(partition.Keys.Number, id, owner));
        }
    }

    /// <summary>Returns null, or the rejection of the commit.</summary>
    private async ValueTask<CommitResult?> TryWriteObjectsAsync()
    {
        if (!CanWait || ChunkRun.In(commit) is not [_, ..] runs)
        {
            return null;
        }

        try
        {
            if (Places.Settings is { Bucket: { } bucket } settings && settings.MayUseBucket())
            {
                var objects = new PartitionBucket(context, partition, commit, ct);
                Begin(runs, await objects.OpenHomeAsync());
                await objects.AnnounceAsync(_written);
                await WriteAsync(bucket, runs);
            }
            else if (Places.Folder is { } folder && Places.HasRoom(commit.EncodedBytes))
            {
                // Without room, the store itself rejects the chunks, and reports the full disk.
                await ObjectFormat.RequireAsync(context);
                Begin(runs, home: Guid.Empty);
                await WriteAsync(folder, runs);
            }

            return null;
        }
        catch (Exception failure) when (failure is StorageException or KvWriteException)
        {
            return ToResult(failure);
        }
    }

    private void Begin(List<ChunkRun> runs, Guid home)
    {
        foreach (var run in runs)
        {
            var id = run.CreateId(home);
            Places.Writing[id] = true;
            _written.Add((id, FindOwner(run.Blob)));
        }
    }

    private byte[] FindOwner(Guid blob)
    {
        var key = BlobKeys.Owner(blob.ToByteArray());
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            if (o is { Tag: CommitTag.Put, Area: KeyArea.System } && o.Key.SequenceEqual(key))
            {
                return o.Value.ToArray();
            }
        }

        return [];
    }

    private async ValueTask WriteAsync(IObjectStore store, List<ChunkRun> runs)
    {
        var encoded = commit.Buffer.MemoryOf(commit.Encoded);
        foreach (var (run, (id, _)) in runs.Zip(_written))
        {
            var start = run.Chunks[0].At;
            var end = run.Chunks[^1].At + run.Chunks[^1].Length;
            foreach (var (index, (at, length)) in run.Chunks.Index())
            {
                var reference = ChunkReference.Create(
                    id,
                    at - start,
                    encoded.Span.Slice(at, length)
                );
                _references[(run.Blob, run.First + (uint)index)] = reference.Encode();
            }

            await store.WriteAsync(id.NameIn(partition.Keys.Number), encoded[start..end], ct);
            Failpoints.Hit(Failpoint.ObjectWritten);
        }
    }

    private async ValueTask EndAsync(CommitResult? result)
    {
        foreach (var (id, owner) in _written)
        {
            Places.Writing.TryRemove(id, out _);

            // A repeated commit succeeds without storing its references.
            if (!id.IsInBucket && result?.Status != CommitStatus.Unknown)
            {
                Suspect(id, owner);
            }
        }

        files?.Settle(partition, partition.Keys.Number, _suspects);

        // A client that is above its quota must not fill the bucket until the retention ends.
        if (
            result
            is { Status: CommitStatus.ConditionFailed }
                or { Rejection: CommitRejection.QuotaExceeded }
        )
        {
            await AbandonAsync();
        }
    }

    private async ValueTask AbandonAsync()
    {
        try
        {
            var objects = new PartitionBucket(context, partition, commit, CancellationToken.None);
            foreach (var (id, _) in _written.Where(one => one.Id.IsInBucket))
            {
                await objects.AbandonAsync(id);
            }
        }
        catch (Exception failure) when (failure is StorageException or KvWriteException)
        {
            // The records of the objects remain, so the objects are deleted when the retention ends.
        }
    }
}
