using System.Collections.Concurrent;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Deletes expired keys and fires timers.</summary>
/// <remarks>
/// The driver wakes up at each partition's earliest deadline and processes everything that is due. It
/// keeps only the next wake-up time in memory. Commits update that time, and a restart reloads it
/// from the store.
/// </remarks>
internal sealed class DeadlineDriver : ICommitListener, IDisposable
{
    private readonly ConcurrentDictionary<PartitionId, PartitionDeadlines> _partitions = new();
    private readonly DeadlineParts _parts;
    private readonly KeyExpiry _expiry;
    private readonly TimerFirings _firings;
    private readonly EarlierJobs _jobs;
    private volatile bool _running;

    public DeadlineDriver(DeadlineParts parts)
    {
        _parts = parts;
        _expiry = new KeyExpiry(parts);
        _jobs = new EarlierJobs(parts);
        Busy = new BusyTimers(parts);
        Unreadable = new UnreadableTimers(parts);
        _firings = new TimerFirings(parts, Busy, Unreadable);
    }

    public BusyTimers Busy { get; }

    public UnreadableTimers Unreadable { get; }

    public DeadlineParts Parts => _parts;

    /// <summary>Whether due deadlines are processed.</summary>
    public bool IsRunning => _running && _parts.Rules.IsLoaded && !_parts.Events.IsHeld;

    /// <summary>Like <see cref="IsRunning"/>, but false while the app of a partition is paused.</summary>
    public bool IsRunningIn(PartitionId partition) =>
        IsRunning
        && !_parts.Catalog.GateOf(partition.App).HoldsWork
        && _parts.Catalog.Current.Apps.GetValueOrDefault(partition.App)?.Hold is null;

    public void OnCommitted(
        PartitionId p,
        Revision revision,
        Commit commit,
        ReadOnlySpan<int> skippedOrdinals
    )
    {
        // The copies of a repartitioning are hidden until the partition is opened again.
        if (!commit.HasDeadlines || commit is { IsRelocation: true, Epoch: not 0 })
        {
            return;
        }

        var earliest = long.MaxValue;
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            _jobs.OnCommitted(p, operation);
            if (operation.Tag == CommitTag.PutUntil)
            {
                earliest = Math.Min(earliest, operation.DeadlineMs);
            }
            else if (
                operation.Tag == CommitTag.PutFor
                || operation.When == EventCondition.RecordWasAbsent
            )
            {
                // For PutFor and for the record of an idempotency key, DeadlineMs is a duration. It
                // starts no earlier than commit.StoreTimeMs, so the sum is a lower bound.
                earliest = Math.Min(earliest, Sum(commit.StoreTimeMs, operation.DeadlineMs));
            }
        }

        Of(p).OnCommitted(earliest);
    }

    /// <inheritdoc cref="PartitionDeadlines.OnSkipped"/>
    public void OnSkipped(PartitionId partition, long deadlineMs) =>
        _partitions.GetValueOrDefault(partition)?.OnSkipped(deadlineMs);

    /// <summary>Starts to process the deadlines of all partitions in the store.</summary>
    public void Start()
    {
        _running = true;
        var known = _parts
            .Engine.Partitions.Concat(_partitions.Keys.Where(_parts.IsLocal))
            .Distinct();
        foreach (
            var partition in known
                .OrderBy(partition => partition.App, StringComparer.Ordinal)
                .ThenBy(partition => partition.Number)
        )
        {
            Open(partition);
        }
    }

    /// <summary>
    /// Starts to process the deadlines of a partition that has arrived from another node.
    /// </summary>
    public void Open(PartitionId partition)
    {
        Of(partition).OnCommitted(0);
        _jobs.Check(partition);
    }

    /// <summary>
    /// Stops processing the deadlines of a partition. The deadlines remain in the store.
    /// </summary>
    public void Drop(PartitionId partition)
    {
        if (_partitions.TryRemove(partition, out var deadlines))
        {
            deadlines.Dispose();
        }
    }

    /// <summary>Processes the deadlines that have waited for the flow rules.</summary>
    public void OnRulesLoaded()
    {
        foreach (var partition in _partitions)
        {
            partition.Value.OnCommitted(0);
        }
    }

    /// <summary>Stops processing deadlines. The deadlines remain in the store.</summary>
    public void Stop() => _running = false;

    /// <summary>Returns a lower bound of the partition's next deadline in Unix milliseconds.</summary>
    public long NextDueMs(PartitionId partition) =>
        _partitions.GetValueOrDefault(partition)?.NextDueMs ?? long.MaxValue;

    public void Dispose()
    {
        Stop();
        Busy.Dispose();
        _jobs.Dispose();
        foreach (var partition in _partitions.Values)
        {
            partition.Dispose();
        }
    }

    /// <summary>
    /// Deletes expired keys and fires due timers. Returns false if some of the keys or timers must be
    /// retried later.
    /// </summary>
    /// <exception cref="StorageException">The store is closed or has failed.</exception>
    public async ValueTask<bool> ProcessDueAsync(
        PartitionId partition,
        IReadOnlyList<ExpiringKey> due
    )
    {
        var alarms = due.Where(key => TimerKeys.IsAlarm(key)).ToList();
        var settled = await InBatchesAsync(
            alarms,
            TimerLimits.FiringsPerCommit,
            batch => _firings.FireAsync(partition, batch)
        );
        if (alarms.Count == due.Count)
        {
            return settled;
        }

        var keys = due.Where(key => !TimerKeys.IsAlarm(key)).ToList();
        return await InBatchesAsync(
                keys,
                TimerLimits.ExpiriesPerCommit,
                batch => _expiry.ExpireAsync(partition, batch)
            ) && settled;
    }

    private static long Sum(long one, long other) =>
        one > long.MaxValue - other ? long.MaxValue : one + other;

    private async ValueTask<bool> InBatchesAsync(
        List<ExpiringKey> keys,
        int batchMax,
        Func<IReadOnlyList<ExpiringKey>, ValueTask<bool>> commit
    )
    {
        for (var first = 0; first < keys.Count; first += batchMax)
        {
            if (first > 0)
            {
                await _parts.Tasks.DelayAsync(TimerLimits.BurstDelay);
            }

            var batch = keys.GetRange(first, Math.Min(batchMax, keys.Count - first));
            if (!IsRunning || !await commit(batch))
            {
                return false;
            }
        }

        return true;
    }

    private PartitionDeadlines Of(PartitionId partition) =>
        _partitions.TryGetValue(partition, out var deadlines)
            ? deadlines
            : _partitions.GetOrAdd(
                partition,
                id => new PartitionDeadlines(id with { Epoch = 0 }, this)
            );
}
