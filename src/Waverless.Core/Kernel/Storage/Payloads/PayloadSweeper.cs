using Waverless.Concurrency;
using Waverless.Kv.Transfer;

namespace Waverless.Kv;

/// <summary>Deletes the records of large payloads to which no event refers. Thread-safe.</summary>
/// <remarks>
/// Only a snapshot of the partition decides. The observed commits merely start sweeps, so a missed commit
/// delays a deletion and never loses a payload.
/// </remarks>
/// <param name="engine">A store whose snapshots show their events.</param>
/// <param name="commits">Commits the deletions.</param>
/// <param name="blobs">Deletes the blobs of deleted records.</param>
/// <param name="tasks">Runs the sweeps.</param>
/// <param name="isLocal">Returns whether this node owns a partition.</param>
internal sealed class PayloadSweeper(
    IStorageEngine engine,
    SystemCommits commits,
    BlobCollector blobs,
    BackgroundTasks tasks,
    Func<PartitionId, bool> isLocal
) : ICommitObserver
{
    private const int DeletionsPerCommit = 256;

    /// <summary>A sweep reads all events, so a pause of this multiple of its duration follows.</summary>
    private const int PauseFactor = 20;

    private static readonly WorkKind Work = new(
        "payload_purge",
        "Deleting the unused payloads of",
        "The payloads use space."
    );

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<PartitionId, Watch> _watches = [];
    private readonly List<(PartitionId Partition, string Key)> _held = [];
    private volatile bool _hasWatches;

    public void OnCommitted(PartitionId partition, ulong revision, Commit commit)
    {
        var hasNew = commit.EventCount > 0 && PayloadKeys.HasWrite(commit);
        if (hasNew || (_hasWatches && commit.CompletionCount > 0 && EndsHolder(partition, commit)))
        {
            Signal(partition, revision);
        }
    }

    /// <summary>Called when the blob collector has found a payload in a partition.</summary>
    public void OnFound(PartitionId partition)
    {
        lock (_lock)
        {
            if (_watches.ContainsKey(partition))
            {
                return;
            }
        }

        Signal(partition);
    }

    /// <summary>Called when this node takes a partition over, whose events may have changed.</summary>
    public void OnArrived(PartitionId partition)
    {
        lock (_lock)
        {
            if (!_watches.ContainsKey(partition))
            {
                return;
            }
        }

        Signal(partition);
    }

    /// <summary>Keeps the record of a payload that has no event, until <see cref="Release"/>.</summary>
    public void Hold(PartitionId partition, string key)
    {
        lock (_lock)
        {
            _held.Add((partition, key));
        }
    }

    public void Release(PartitionId partition, string key)
    {
        lock (_lock)
        {
            _held.Remove((partition, key));
        }

        Signal(partition);
    }

    /// <summary>Deletes the unused payloads of a tenant now, in a partition of any node.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="tenant">The tenant. Null for all payloads.</param>
    /// <exception cref="StorageException">The partition is unavailable.</exception>
    public async Task EraseAsync(PartitionId partition, string? tenant)
    {
        var (unused, _) = await SurveyAsync(partition, revision: 0);
        await DeleteAsync(partition, unused);
        var prefix = tenant is null ? [] : TenantKeys.PrefixOf(tenant);
        await blobs.EraseAsync(
            partition,
            owner => PayloadKeys.IsOwner(owner.Value.Span) && owner.Value.Span.StartsWith(prefix)
        );
    }

    private static async IAsyncEnumerable<KvEntry> ScanAsync(IReadSnapshot snapshot, KvKey prefix)
    {
        var range = KvRange.Prefix(prefix);
        for (KvKey? next = range.From; next is { } from; )
        {
            var page = await snapshot.ScanAsync(range.ContinueAt(from), KeyArea.System, default);
            foreach (var entry in page.Entries)
            {
                yield return entry;
            }

            next = page.Next;
        }
    }

    // The bytes are searched and not decoded, so that an event of a later format also keeps its payload.
    private static bool MarkUsed(
        ReadOnlySpan<byte> stored,
        Dictionary<string, KvEntry> records,
        HashSet<string> used
    )
    {
        var isHolder = false;
        while (PayloadKeys.TryFindId(ref stored, out var id))
        {
            if (records.ContainsKey(id))
            {
                used.Add(id);
                isHolder = true;
            }
        }

        return isHolder;
    }

    private bool EndsHolder(PartitionId partition, Commit commit)
    {
        lock (_lock)
        {
            if (!_watches.TryGetValue(partition, out var watch))
            {
                return false;
            }

            var endsHolder = false;
            for (var reader = commit.Read(); reader.TryRead(out var o); )
            {
                if (o.Tag is CommitTag.Complete or CommitTag.Sent)
                {
                    var place = (o.Position.Revision, o.Position.Ordinal);
                    watch.EndedMeanwhile?.Add(place);
                    endsHolder |= watch.Holders.Contains(place);
                }
            }

            return endsHolder;
        }
    }

    private void Signal(PartitionId partition, ulong revision = 0)
    {
        Watch? watch;
        lock (_lock)
        {
            if (!_watches.TryGetValue(partition, out watch))
            {
                watch = _watches[partition] = new();
                _hasWatches = true;
            }

            watch.IsOutdated = true;
            watch.Revision = Math.Max(watch.Revision, revision);
            if (watch.IsRunning)
            {
                return;
            }

            watch.IsRunning = true;
        }

        tasks.Start(() => RunAsync(partition with { Epoch = 0 }, watch));
    }

    private async Task RunAsync(PartitionId partition, Watch watch)
    {
        var loop = new BackgroundLoop(tasks.Delays, RetryDelay)
        {
            Work = (tasks.Health, Work, partition),
            IsTransient = failure => failure is StorageException,
        };
        await loop.RunAsync(async () =>
        {
            try
            {
                await SweepAsync(partition, watch);
            }
            catch (StorageException) when (tasks.IsStopping || !isLocal(partition))
            {
                // The next owner of the partition, or the next start of the node, sweeps it again.
            }

            return TryRest(partition, watch) ? Round.Done : Round.Again;
        });
    }

    private bool TryRest(PartitionId partition, Watch watch)
    {
        lock (_lock)
        {
            if (watch.IsOutdated && !tasks.IsStopping)
            {
                return false;
            }

            watch.IsRunning = false;
            watch.EndedMeanwhile = null;
            if (watch.Holders.Count == 0)
            {
                _watches.Remove(partition);
                _hasWatches = _watches.Count > 0;
            }

            return true;
        }
    }

    private async Task SweepAsync(PartitionId partition, Watch watch)
    {
        ulong revision;
        lock (_lock)
        {
            // A commit can be lost after it was observed, so a retry does not wait for it.
            revision = watch.Revision;
            watch.Revision = 0;
            watch.IsOutdated = false;
            watch.EndedMeanwhile = [];
        }

        if (tasks.IsStopping || !isLocal(partition))
        {
            return;
        }

        var began = tasks.Delays.GetTimestamp();
        var (unused, holders) = await SurveyAsync(partition, revision);
        var pause = PauseFactor * tasks.Delays.GetElapsedTime(began);
        lock (_lock)
        {
            watch.IsOutdated |= holders.Overlaps(watch.EndedMeanwhile);
            watch.Holders = holders;
            watch.EndedMeanwhile = null;
            unused.RemoveAll(record => _held.Contains((partition, record.Key.ToString())));
        }

        await DeleteAsync(partition, unused);

        // A commit with the same payload can also have replaced the blob of a record.
        blobs.CheckIfLocal(partition);
        await tasks.DelayAsync(pause < PauseMax ? pause : PauseMax);
    }

    /// <summary>Returns the records without events, and the places of the events with records.</summary>
    private async Task<(List<KvEntry> Unused, HashSet<(ulong, int)> Holders)> SurveyAsync(
        PartitionId partition,
        ulong revision
    )
    {
        using var snapshot = await engine.SnapshotAsync(partition, new(revision), default);
        Dictionary<string, KvEntry> records = new(StringComparer.Ordinal);
        await foreach (var record in ScanAsync(snapshot, PayloadKeys.Prefix))
        {
            records[PayloadKeys.IdOf(record.Key.ToString())] = record;
        }

        HashSet<(ulong, int)> holders = [];
        HashSet<string> used = new(StringComparer.Ordinal);
        if (records.Count > 0)
        {
            await foreach (
                var stored in ScanAsync(snapshot, new(SnapshotEventKeys.Prefix.ToArray()))
            )
            {
                if (MarkUsed(stored.Value.Span, records, used))
                {
                    holders.Add(SnapshotEventKeys.PlaceOf(stored.Key));
                }
            }
        }

        return (
            [.. records.Where(one => !used.Contains(one.Key)).Select(one => one.Value)],
            holders
        );
    }

    // A commit that brings a new event for a payload also writes the payload's record again.
    private async Task DeleteAsync(PartitionId partition, List<KvEntry> unused)
    {
        foreach (var records in unused.Chunk(DeletionsPerCommit))
        {
            var commit = new Commit { MayUseReserve = true };
            foreach (var record in records)
            {
                commit.DeleteIfRevision(record.Key.Span, record.Number, KeyArea.System);
            }

            var result = await commits.CommitAsync(partition, commit, CancellationToken.None);
            if (!result.IsCommitted)
            {
                throw new StorageException(
                    StorageError.Failed,
                    result.Reason ?? $"{result.Status}"
                );
            }
        }
    }

    /// <summary>The state of a partition that has payloads.</summary>
    private sealed class Watch
    {
        /// <summary>Revision and ordinal of each event with a payload, at the last sweep.</summary>
        public HashSet<(ulong, int)> Holders { get; set; } = [];

        /// <summary>The events that have ended since a running survey began. Otherwise null.</summary>
        public HashSet<(ulong, int)>? EndedMeanwhile { get; set; }

        /// <summary>The last observed commit, which the next snapshot must contain. 0 for none.</summary>
        public ulong Revision { get; set; }

        public bool IsOutdated { get; set; }

        public bool IsRunning { get; set; }
    }
}
