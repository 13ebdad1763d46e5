using System.Buffers;
using System.Collections.Concurrent;
using Waverless.Concurrency;
using Waverless.Diagnostics;

namespace Waverless.Kv;

/// <summary>
/// Deletes blobs that no key refers to. Such blobs remain after a crash, or when a key is
/// overwritten, is deleted or expires.
/// </summary>
/// <remarks>
/// A partition is checked at node startup, and a key that may have a blob is checked after each write. Only
/// one check per partition runs at a time.
/// </remarks>
internal sealed class BlobCollector : IDisposable
{
    private static readonly WorkKind Work = new(
        "blob_purge",
        "Deleting the unused blobs of",
        "The blobs use space."
    );

    private const int ChunksPerCommit = 64;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly IStorageEngine _engine;
    private readonly SystemCommits _commits;
    private readonly BackgroundTasks _tasks;
    private readonly Func<PartitionId, bool> _isLocal;
    private readonly BlobChecks _checks = new();

    // Blobs that this node is writing. They must not be deleted, because they can still become the
    // value of a key.
    private readonly ConcurrentDictionary<KvKey, bool> _writing = new();

    // Partitions that are being checked, each with the number of checks that were requested. A request
    // during a check causes another check.
    private readonly ConcurrentDictionary<PartitionId, int> _states = new();

    // Partitions that this node has just opened or taken over. Other nodes may still be writing blobs
    // to these partitions, but those blobs have no leases yet.
    private readonly ConcurrentDictionary<PartitionId, bool> _arrived = new();

    /// <param name="engine">The store.</param>
    /// <param name="commits">Commits the deletion of blobs.</param>
    /// <param name="tasks">Runs the checks in the background.</param>
    /// <param name="isLocal">Returns whether this node owns a partition.</param>
    /// <param name="sharedTime">
    /// Clock that measures the leases of blobs that other nodes write to this node's partitions.
    /// Null if the node is not part of a cluster.
    /// </param>
    public BlobCollector(
        IStorageEngine engine,
        SystemCommits commits,
        BackgroundTasks tasks,
        Func<PartitionId, bool> isLocal,
        TimeProvider? sharedTime
    )
    {
        (_engine, _commits, _tasks, _isLocal) = (engine, commits, tasks, isLocal);
        Leases = sharedTime is null ? null : new BlobLeases(sharedTime, CheckIfLocal);
    }

    /// <summary>Keys that may have blobs.</summary>
    public BlobOwners Owners { get; } = new();

    /// <summary>
    /// Leases of blobs that other nodes write to this node's partitions. Null if the node is not
    /// part of a cluster.
    /// </summary>
    public BlobLeases? Leases { get; }

    /// <summary>Called when a check finds the blob of a large payload in use.</summary>
    public Action<PartitionId>? PayloadFound { get; set; }

    /// <summary>Protects a new blob from deletion until <see cref="EndWrite"/> is called.</summary>
    public void BeginWrite(PartitionId partition, KvKey key, KvKey blob)
    {
        _writing[blob] = true;
        Owners.Track(partition, key, blob);
    }

    /// <summary>
    /// Called when the writer of a blob has finished. The blob is then deleted unless its key refers
    /// to it.
    /// </summary>
    public void EndWrite(PartitionId partition, KvKey key, KvKey blob)
    {
        _writing.TryRemove(blob, out _);
        if (_isLocal(partition))
        {
            Signal(partition, [new(key, blob)]);
        }
        else
        {
            Abandon(partition, key, blob);
        }
    }

    /// <summary>Requests a check of written keys, and of the blobs that are marked for deletion.</summary>
    public void OnTouched(TouchedBlobs touched)
    {
        if (_isLocal(touched.Partition))
        {
            Signal(touched.Partition, touched.Suspects);
        }
    }

    /// <summary>
    /// Requests a check of all blobs in a partition. Does nothing if another node owns the partition.
    /// </summary>
    public void CheckIfLocal(PartitionId partition)
    {
        if (_isLocal(partition))
        {
            Signal(partition);
        }
    }

    /// <summary>
    /// Requests a check for unused blobs in a partition that this node has taken over, or that
    /// already existed when the node started.
    /// </summary>
    public void OnPartitionArrived(PartitionId partition)
    {
        if (Leases is not null)
        {
            _arrived[partition] = true;
        }

        // The check can read a key just before a commit replaces its blob.
        Owners.SetUnknown(partition, isUnknown: true);
        Signal(partition);
    }

    /// <summary>
    /// Releases a blob that this node wrote to another node's partition. The blob is marked for
    /// deletion unless its key refers to it.
    /// </summary>
    private void Abandon(PartitionId partition, KvKey key, KvKey blob) =>
        _tasks.Start(async () =>
        {
            try
            {
                await MarkIfOrphanAsync(partition, blob, key, mayBeWritten: false);
            }
            catch (StorageException)
            {
                // The node that owns the partition is unavailable. It deletes the blob after the
                // blob's lease has expired.
            }

            Owners.Untrack(partition, key, blob);
        });

    /// <summary>
    /// Deletes the unused blobs that were written for a key up to a revision, also those with an open writer
    /// or a lease. Another node may own the partition.
    /// </summary>
    /// <exception cref="StorageException">The partition is unavailable.</exception>
    public Task EraseAsync(PartitionId partition, KvKey key, ulong until) =>
        EraseAsync(partition, owner => owner.Number <= until && new KvKey(owner.Value) == key);

    /// <summary>Like the other overload, for the blobs whose owner records meet a condition.</summary>
    public async Task EraseAsync(PartitionId partition, Func<KvEntry, bool> isErased)
    {
        await foreach (var owner in EntriesAsync(partition, BlobKeys.Owners(), endsAtStop: false))
        {
            var isDone = !isErased(owner);
            while (!isDone)
            {
                isDone = await MarkIfOrphanAsync(
                    partition,
                    BlobKeys.IdOf(owner.Key.Span),
                    new KvKey(owner.Value),
                    mayBeWritten: false
                );
            }
        }

        await DeleteMarkedAsync(partition);
    }

    public void Dispose() => Leases?.Dispose();

    /// <summary>Requests a check of some blobs in a partition, or of all.</summary>
    private void Signal(PartitionId partition, IReadOnlyList<BlobSuspect>? suspects = null)
    {
        _checks.Add(partition, suspects);
        if (_states.AddOrUpdate(partition, 1, static (_, state) => state + 1) == 1)
        {
            _tasks.Start(() => RunAsync(partition with { Epoch = 0 }));
        }
    }

    /// <summary>Requests a check for unused blobs in all partitions.</summary>
    public void SignalAll()
    {
        var partitions = _engine
            .Partitions.OrderBy(p => p.App, StringComparer.Ordinal)
            .ThenBy(p => p.Number);
        foreach (var partition in partitions)
        {
            OnPartitionArrived(partition);
        }
    }

    private async Task RunAsync(PartitionId partition)
    {
        var loop = new BackgroundLoop(_tasks.Delays, RetryDelay)
        {
            Work = (_tasks.Health, Work, partition),
            IsTransient = failure => failure is StorageException,
        };
        await loop.RunAsync(async () =>
        {
            if (!_states.TryGetValue(partition, out var seen))
            {
                return Round.Done;
            }

            try
            {
                await CollectAsync(partition);
            }
            catch (StorageException) when (_tasks.IsStopping || !_isLocal(partition))
            {
                // The next owner of the partition, or the next start of the node, checks it again.
            }

            return _states.TryRemove(KeyValuePair.Create(partition, seen))
                ? Round.Done
                : Round.Again;
        });
    }

    private async Task CollectAsync(PartitionId partition)
    {
        try
        {
            if (_checks.Take(partition) is { } suspects)
            {
                await CheckAsync(partition, suspects);
            }
            else
            {
                _checks.OnCounted(partition, await CheckAllAsync(partition));
            }
        }
        catch
        {
            _checks.Add(partition, suspects: null);
            throw;
        }

        await DeleteMarkedAsync(partition, endsAtStop: true);
    }

    private async Task CheckAsync(PartitionId partition, List<BlobSuspect> suspects)
    {
        var records = new RecordReader(_engine, partition);
        foreach (var (key, named) in suspects.Distinct().TakeWhile(_ => !_tasks.IsStopping))
        {
            foreach (var id in named is { } one ? [one] : Owners.BlobsOf(partition, key))
            {
                if (IsBeingWritten(id))
                {
                    continue;
                }

                if (await records.ReadEntryAsync(BlobKeys.Owner(id.Span)) is not { } owner)
                {
                    Owners.Untrack(partition, key, id);
                    continue;
                }

                // The request that follows an arrival has yet to grant the leases.
                var mayBeWritten = _arrived.ContainsKey(partition);
                await CheckAsync(partition, id, new KvKey(owner.Value), mayBeWritten);
            }
        }
    }

    private async Task CheckAsync(PartitionId partition, KvKey id, KvKey key, bool mayBeWritten)
    {
        if (!await MarkIfOrphanAsync(partition, id, key, mayBeWritten))
        {
            Signal(partition, [new(key, id)]);
        }
    }

    private bool IsBeingWritten(KvKey id) =>
        _writing.ContainsKey(id) || Leases?.HasLease(id) == true;

    /// <summary>Checks all blobs of a partition, and returns their number.</summary>
    private async Task<int> CheckAllAsync(PartitionId partition)
    {
        var count = 0;
        var arrived = _arrived.TryRemove(partition, out _);
        try
        {
            await foreach (
                var owner in EntriesAsync(partition, BlobKeys.Owners(), endsAtStop: true)
            )
            {
                count++;
                var id = BlobKeys.IdOf(owner.Key.Span);
                if (!IsBeingWritten(id))
                {
                    await CheckAsync(partition, id, new KvKey(owner.Value), arrived);
                }
            }
        }
        catch (StorageException) when (arrived)
        {
            // Other nodes may still be writing the blobs that were not checked.
            _arrived[partition] = true;
            throw;
        }
        finally
        {
            Owners.SetUnknown(partition, isUnknown: false);
        }

        return count;
    }

    /// <summary>Deletes the chunks of the blobs that are marked for deletion.</summary>
    /// <remarks>Host code can still erase data after the background work has stopped.</remarks>
    public async Task DeleteMarkedAsync(PartitionId partition, bool endsAtStop = false)
    {
        await foreach (var doomed in EntriesAsync(partition, BlobKeys.DeletionMarks(), endsAtStop))
        {
            await DeleteAsync(partition, BlobKeys.IdOf(doomed.Key.Span), endsAtStop);
        }
    }

    /// <summary>
    /// Marks a blob for deletion if its key does not refer to it. The blob is not marked if the key
    /// changes during this check.
    /// </summary>
    /// <param name="partition">Partition of the blob.</param>
    /// <param name="id">Id of the blob.</param>
    /// <param name="key">Key that the blob was written for.</param>
    /// <param name="mayBeWritten">
    /// True if another node may still be writing the blob. The blob then gets a lease instead of
    /// being marked.
    /// </param>
    /// <returns>False if the key has changed during the check.</returns>
    private async Task<bool> MarkIfOrphanAsync(
        PartitionId partition,
        KvKey id,
        KvKey key,
        bool mayBeWritten
    )
    {
        var into = new ArrayBufferWriter<byte>();
        var (area, place) = PayloadKeys.Locate(key);
        var read = await _engine.GetAsync(
            partition,
            place,
            new(0, area),
            into,
            CancellationToken.None
        );
        if (read.Found && BlobDescriptor.RefersTo(into.WrittenSpan, id))
        {
            Owners.Track(partition, key, id);
            if (area == KeyArea.System && _isLocal(partition))
            {
                PayloadFound?.Invoke(partition);
            }

            return true;
        }

        if (mayBeWritten && Leases?.Renew(partition, id) == true)
        {
            return true;
        }

        var commit = new Commit();
        if (!await RequireOwnerAsync(commit, partition, id, key))
        {
            Owners.Untrack(partition, key, id);
            return true;
        }

        if (read.Found)
        {
            commit.RequireRevision(place.Span, read.Number, area);
        }
        else
        {
            commit.RequireAbsent(place.Span, area);
        }

        commit.Delete(BlobKeys.Owner(id.Span), KeyArea.System);
        commit.Put(BlobKeys.DeletionMark(id.Span), key.Span, KeyArea.System);
        var result = await _commits.CommitAsync(partition, commit, CancellationToken.None);
        if (result.Status == CommitStatus.ConditionFailed)
        {
            return false;
        }

        ThrowIfFailed(result);
        Failpoints.Hit(Failpoint.BlobDoomed);
        Owners.Untrack(partition, key, id);
        return true;
    }

    /// <summary>
    /// Makes a commit fail if the blob is given to another key. Returns false if that has already happened.
    /// </summary>
    private async ValueTask<bool> RequireOwnerAsync(
        Commit commit,
        PartitionId partition,
        KvKey id,
        KvKey key
    )
    {
        var record = new KvKey(BlobKeys.Owner(id.Span));
        var owner = new ArrayBufferWriter<byte>();
        var read = await _engine.GetAsync(
            partition,
            record,
            ReadOptions.System,
            owner,
            CancellationToken.None
        );
        if (read.Found)
        {
            commit.RequireRevision(record.Span, read.Number, KeyArea.System);
        }

        return !read.Found || owner.WrittenSpan.SequenceEqual(key.Span);
    }

    private async Task DeleteAsync(PartitionId partition, KvKey id, bool endsAtStop)
    {
        var commit = new Commit();
        var count = 0;
        var chunks = BlobKeys.Chunks(id.Span) with { IsKeysOnly = true };
        await foreach (var chunk in EntriesAsync(partition, chunks, endsAtStop))
        {
            commit.Delete(chunk.Key.Span, KeyArea.System);
            if (++count % ChunksPerCommit == 0)
            {
                await CommitAsync(partition, commit);

                commit = new Commit();
            }
        }

        commit.Delete(BlobKeys.DeletionMark(id.Span), KeyArea.System);
        await CommitAsync(partition, commit);
    }

    private async ValueTask CommitAsync(PartitionId partition, Commit commit) =>
        ThrowIfFailed(await _commits.CommitAsync(partition, commit, CancellationToken.None));

    private static void ThrowIfFailed(in CommitResult result)
    {
        if (!result.IsCommitted)
        {
            throw new StorageException(StorageError.Failed, result.Reason ?? $"{result.Status}");
        }
    }

    private async IAsyncEnumerable<KvEntry> EntriesAsync(
        PartitionId partition,
        KvRange range,
        bool endsAtStop
    )
    {
        KvRange? rest = range;
        while (rest is { } page)
        {
            if (endsAtStop && _tasks.IsStopping)
            {
                // A list that ends early would make the caller delete a mark before its chunks.
                throw new StorageException(StorageError.Closed, "The node is stopping.");
            }

            var read = await _engine.ScanAsync(
                partition,
                page,
                ReadOptions.System,
                CancellationToken.None
            );
            foreach (var entry in read.Entries)
            {
                yield return entry;
            }

            rest = read.Next is { } next ? page.ContinueAt(next) : null;
        }
    }
}
