using System.Collections.Concurrent;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Apply;
using Waverless.Storage.Backups;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Logs;

/// <summary>
/// Loads partitions from the shared log into the engine, and creates new ones in the log.
/// Thread-safe.
/// </summary>
internal sealed class LoggedPartitions(
    EngineContext context,
    PartitionDirectory directory,
    LogSource source
)
{
    private readonly Lock _gate = new();
    private readonly LoadTimeouts _timeouts = new();
    private readonly Dictionary<PartitionId, Task<Partition>> _opening = [];

    // For each partition whose last load failed, the newest revision that this node has seen.
    private readonly ConcurrentDictionary<PartitionId, ulong> _seenRevisions = new();

    /// <summary>Null if the log cannot be followed.</summary>
    public PartitionReplicas? Replicas { get; } =
        source.Log.Replicas is { } log ? new(context, directory, log) : null;

    /// <summary>
    /// Returns a partition. If the partition does not exist, creates it in the shared log.
    /// </summary>
    /// <exception cref="StorageException">
    /// The database cannot be reached, another node owns the partition, or the disk has failed.
    /// </exception>
    public Task<Partition> OpenAsync(PartitionId id)
    {
        lock (_gate)
        {
            if (!_opening.TryGetValue(id, out var opening))
            {
                _opening[id] = opening = CreateAsync(id with { Epoch = 0 });
            }

            return opening;
        }
    }

    /// <summary>See <see cref="ILoggedEngine.LoadAsync"/>.</summary>
    public async Task<Partition> LoadAsync(LogHead head, CancellationToken ct)
    {
        var known = Math.Max(
            directory.Find(head.Partition)?.Progress.Last ?? Replicas?.RevisionOf(head) ?? 0,
            _seenRevisions.GetValueOrDefault(head.Partition)
        );
        _seenRevisions[head.Partition] = known;
        directory.Delete(head.Partition);
        var (import, read, length) =
            await (Replicas?.TakeOverAsync(head, ct) ?? default) ?? await ReadAsync(head, ct);
        try
        {
            if (known > read.Revision || read.IsRestored)
            {
                read = await SkipRevisionsAsync(read, import.Number, known);
            }

            if (read.Staged.Count > 0)
            {
                read = await ApplyStagedAsync(read, import.Number, ct);
            }

            var partition = import.Complete(read);
            partition.Log!.AddImported(length);
            partition.Log.CheckpointIfDue(read.Revision, partition.Queue!.OpenConfirmed);
            _seenRevisions.TryRemove(head.Partition, out _);
            return partition;
        }
        finally
        {
            import.Discard();
        }
    }

    private async Task<LoadedCopy> ReadAsync(LogHead head, CancellationToken ct)
    {
        var import = directory.Import(head.Partition, head.Incarnation);
        try
        {
            using var reader = new LogImport(context, import.Number);
            var read = await _timeouts.RunAsync(
                head.Partition,
                reader.Progress,
                ct => source.Log.ReadAsync(head, reader, ct),
                ct
            );
            reader.Flush();
            return new(import, read, reader.Length);
        }
        catch
        {
            import.Discard();
            throw;
        }
    }

    /// <summary>
    /// Skips revision numbers after the database has lost commits of a partition or was restored.
    /// This prevents the reuse of revisions that were already issued.
    /// </summary>
    private async Task<LogHead> SkipRevisionsAsync(LogHead head, uint number, ulong known)
    {
        var batch = new RecordBatch();
        var (keys, now) = (new PartitionKeys(number), context.Time.GetUtcNow());
        var revision = RestoreStamp.Jump(batch, keys, context.Keyspace, now, known);
        var outcome = await source.Log.AppendAsync(
            head,
            head.Revision,
            revision,
            batch.Memory,
            within: null
        );
        return Advance(head, revision, batch, outcome);
    }

    /// <summary>Moves the commits that earlier owners have staged to the log.</summary>
    private async Task<LogHead> ApplyStagedAsync(LogHead head, uint number, CancellationToken ct)
    {
        var (batch, keys) = (new RecordBatch(), new PartitionKeys(number));
        var identity = new PartitionIdentity(head.Partition, head.Incarnation);
        var once = new MessageKeys(
            context.Keyspace,
            keys,
            head.Partition,
            context.Node,
            () => head.Revision
        );
        var applier = new CommitApplier(
            context.Keyspace,
            keys,
            identity,
            context.Limits.Kv,
            batch,
            once
        )
        {
            Indexes = () => context.Indexes,
        };
        var state = PartitionState.Load(context.Keyspace, keys);
        applier.Fence.Load(context.Keyspace);
        var left = new Queue<StagedCommit>(head.Staged);
        while (left.Count > 0)
        {
            ct.ThrowIfCancellationRequested();
            applier.StartGroup();
            var tickets = new List<long>();
            while (left.TryPeek(out var staged) && TryApply(staged))
            {
                tickets.Add(left.Dequeue().Ticket);
            }

            var log = (IStagingLog)source.Log;
            var outcome = await log.AppendStagedAsync(
                head,
                head.Revision,
                state.LastRevision,
                batch.Memory,
                [.. tickets]
            );
            Failpoints.Hit(Failpoint.StagedRecovered);
            head = Advance(head, state.LastRevision, batch, outcome);
        }

        return head with
        {
            Staged = [],
        };

        bool TryApply(StagedCommit staged)
        {
            var commit = new Commit();
            if (
                staged.Encoded.Length > 0
                && !Commit.TryDecode(staged.Encoded, out commit, out var error)
            )
            {
                throw new StorageException(
                    StorageError.Failed,
                    $"storage: staged commit {staged.Ticket} of {head.Partition} is damaged: {error}"
                );
            }

            once.OnRecovered(commit);
            return (batch.Count == 0 || batch.Bytes < context.Limits.GroupBytesMax)
                && applier.Apply(state, commit, new(), ApplyMode.Staged).Outcome
                    != ApplyOutcome.WriteGroupFirst;
        }
    }

    /// <summary>Writes an entry to the copy that is being loaded, if the log has stored the entry.</summary>
    private LogHead Advance(LogHead head, ulong revision, RecordBatch batch, LogOutcome outcome)
    {
        if (outcome != LogOutcome.Written)
        {
            throw new StorageException(
                StorageError.Unavailable,
                $"storage: {head.Partition} could not be opened in the database"
            );
        }

        context.WriteOrThrow(batch, sync: false);
        return head with { Revision = revision };
    }

    private async Task<Partition> CreateAsync(PartitionId id)
    {
        try
        {
            // Yield, so that this task cannot complete before OpenAsync has added it to _opening.
            await Task.Yield();
            return directory.Find(id) ?? await CreateOnceAsync(id);
        }
        finally
        {
            lock (_gate)
            {
                _opening.Remove(id);
            }
        }
    }

    private async Task<Partition> CreateOnceAsync(PartitionId id)
    {
        var batch = new RecordBatch();
        var first = context.BeginsRevisionsByTime
            ? FirstRevision.After(context.Time.GetUtcNow())
            : 0;
        if (first > 0)
        {
            FirstRevision.Begin(batch, new PartitionKeys(0), first, FirstRevision.CreationTimeMs);
        }

        var start = new LogStart(context.Incarnation, first, batch.Memory);
        var head = await _timeouts.RunAsync(
            id,
            new ProgressWatch(context.Time),
            ct => source.Log.OpenAsync(id, start, ct),
            default
        );
        return await LoadAsync(head, default);
    }
}
