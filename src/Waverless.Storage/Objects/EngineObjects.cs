using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Moves;

namespace Waverless.Storage.Objects;

/// <summary>Connects the commits, moves and erasures of an engine to its objects. Thread-safe.</summary>
internal sealed class EngineObjects(EngineContext context, PartitionDirectory directory)
{
    private FileCollector? _files;
    private bool _isUsed;

    /// <inheritdoc cref="IObjectEngine.UseObjects"/>
    public void Use(ObjectSettings settings)
    {
        context.Objects.Settings = settings;
        _files = context.Objects.Folder is { } folder
            ? new(context, directory, folder, settings.Tasks)
            : null;
        _isUsed = _files is not null || settings.Bucket is not null;
        if (HasHadObjects)
        {
            _files?.SweepAll();
        }
    }

    // The format is raised before the first file is written.
    private bool HasHadObjects =>
        StoreHeader.FormatOf(context.Keyspace) >= StoreHeader.ObjectsFormat;

    /// <inheritdoc cref="IObjectEngine.UsesBucket"/>
    public bool UsesBucket(PartitionId id) =>
        !context.Objects.IsClosed
        && directory.Find(id) is { } partition
        && BucketHome.Load(context.Keyspace, partition.Keys) is not null;

    /// <inheritdoc cref="IObjectEngine.DisownObjects"/>
    public void Disown()
    {
        var batch = new RecordBatch();
        foreach (var partition in directory.All)
        {
            BucketHome.Load(context.Keyspace, partition.Keys)?.Disown(batch, partition.Keys);
        }

        if (batch.Count > 0)
        {
            context.WriteOrThrow(batch, sync: true);
        }
    }

    public ValueTask<CommitResult> CommitAsync(
        Partition partition,
        Commit commit,
        CancellationToken ct
    ) =>
        _isUsed && commit.SystemCount > 0 && ChunkRun.AreChangedBy(commit)
            ? new ChunkCommit(context, partition, _files, commit, ct).RunAsync()
            : partition.Sequencer.CommitAsync(commit, ct);

    /// <summary>Deletes unused objects for a step of an erasure. Returns null, or the failure.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="request">The commit that contains the step.</param>
    /// <param name="isErased">Selects the objects. Null for those whose retention has ended.</param>
    /// <param name="ct">Cancels the step.</param>
    public async ValueTask<CommitResult?> EraseAsync(
        Partition partition,
        Commit request,
        Predicate<UnusedObject>? isErased,
        CancellationToken ct
    )
    {
        if (context.Objects.Settings is null)
        {
            return null;
        }

        try
        {
            var bucket = new PartitionBucket(context, partition, request, ct);
            if (isErased is null)
            {
                await bucket.ExpireAsync();
                return null;
            }

            if (_files is not null)
            {
                await _files.EraseAsync(partition, isErased);
            }

            await bucket.EraseAsync(isErased);
            return null;
        }
        catch (Exception failure) when (failure is StorageException or KvWriteException)
        {
            return ChunkCommit.ToResult(failure);
        }
    }

    public IPartitionImport Wrap(PartitionImport import) =>
        _files is null ? import : new ObjectImport(context, _files, import);

    /// <summary>Deletes the files of a partition that has left. Objects in a bucket stay.</summary>
    public void OnDeleted(Partition? partition)
    {
        if (partition is not null && _files is not null && HasHadObjects)
        {
            _files.Sweep(partition.Keys.Number);
        }
    }

    /// <summary>Returns the approximate size of the chunks that a partition has in files.</summary>
    public long EstimateFileBytes(Partition partition) =>
        _files is not null && HasHadObjects
            ? new RecordCount(context.Keyspace).AddBlobs(partition.Keys).FileBytes
            : 0;
}
