using System.Collections.Concurrent;
using System.Text;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Removes the expiry that earlier releases give the status of a waiting job. Thread-safe.</summary>
/// <remarks>Only its event shows that a cancelled job still waits, so the events are searched.</remarks>
internal sealed class EarlierJobs(DeadlineParts parts) : IDisposable
{
    /// <summary>Shortest lifetime of such a status.</summary>
    private const long LifetimeMs = 30 * TimeSpan.MillisecondsPerDay;

    private static readonly LaneReadLimit Page = new(256, 1024 * 1024);

    private readonly Gate _gate = new(concurrency: 1, queueMax: int.MaxValue);
    private readonly ConcurrentDictionary<PartitionId, ITimer> _planned = new();

    /// <summary>Searches a partition in the background.</summary>
    public void Check(PartitionId partition) => parts.Tasks.Start(() => CheckAsync(partition));

    /// <summary>Plans a search if a write can come from a host with an earlier release.</summary>
    public void OnCommitted(PartitionId partition, in CommitOperation operation)
    {
        if (
            operation is { Tag: CommitTag.PutFor, Area: KeyArea.System, DeadlineMs: >= LifetimeMs }
            && operation.Key.StartsWith(JobRecords.Prefix)
        )
        {
            Plan(partition with { Epoch = 0 }, TimeSpan.FromDays(1));
        }
    }

    public void Dispose()
    {
        foreach (var timer in _planned.Values)
        {
            timer.Dispose();
        }
    }

    private void Plan(PartitionId partition, TimeSpan delay)
    {
        if (!_planned.ContainsKey(partition) && !parts.Tasks.IsStopping)
        {
            _planned
                .GetOrAdd(partition, id => parts.Tasks.CreateTimer(() => Check(id)))
                .Change(delay, Timeout.InfiniteTimeSpan);
        }
    }

    private bool IsOwned(PartitionId partition) =>
        !parts.Tasks.IsStopping && parts.IsLocal(partition);

    private async Task CheckAsync(PartitionId partition)
    {
        _planned.TryRemove(partition, out var timer);
        timer?.Dispose();
        try
        {
            var first = KvRange.Prefix(new KvKey(JobRecords.Prefix.ToArray())) with { Limit = 1 };
            if (
                IsOwned(partition)
                && await parts.Engine.ScanAsync(partition, first, ReadOptions.System, default)
                    is { Entries.Count: > 0 }
                        or { Next: not null }
            )
            {
                await SearchAsync(partition);
            }

            parts.Tasks.Health.Clear(TimerWork.EarlierJobs, partition);
        }
        catch (Exception failure)
        {
            parts.Tasks.Health.Fail(TimerWork.EarlierJobs, partition, failure.Message);
            Plan(partition, TimeSpan.FromMinutes(1));
        }
    }

    private async Task SearchAsync(PartitionId partition)
    {
        await _gate.EnterAsync(CancellationToken.None);
        try
        {
            foreach (
                var state in (EventState[])[EventState.Delayed, EventState.Due, EventState.Ready]
            )
            {
                foreach (
                    var function in await parts.Engine.ReadEventFunctionsAsync(
                        partition,
                        state,
                        default
                    )
                )
                {
                    await SearchAsync(partition, function, state);
                }
            }
        }
        finally
        {
            _gate.Exit();
        }
    }

    private async Task SearchAsync(PartitionId partition, string function, EventState state)
    {
        for (var (after, isLast) = (default(EventPosition), false); !isLast && IsOwned(partition); )
        {
            var page = await parts.Records.ReadAsync(
                partition,
                function,
                state,
                after,
                Page,
                default
            );
            var results = await page
                .Events.Where(one => one.Job is { Caller: null })
                .Select(one => KeepAsync(partition, function, one))
                .AllEndedAsync();
            if (results.Contains(false))
            {
                throw new StorageException(
                    StorageError.Unavailable,
                    "The store rejected a commit."
                );
            }

            (after, isLast) = (page.Last, page.IsLast);
            await Task.Yield();
        }
    }

    /// <summary>Returns false if the store has rejected the change.</summary>
    private async Task<bool> KeepAsync(PartitionId partition, string function, PendingEvent pending)
    {
        var key = JobRecords.StoreKeyOf(pending.Job!.Key);
        if (
            await new RecordReader(parts.Engine, partition).ReadEntryAsync(key)
            is not { DeadlineMs: > 0 } status
        )
        {
            return true;
        }

        var commit = new Commit();
        commit.RequireRevision(key, status.Number, KeyArea.System);
        commit.RequireEvent(Encoding.UTF8.GetBytes(function), pending.State, pending.Position);
        commit.Put(key, status.Value.Span, KeyArea.System);
        return (await parts.Commits.CommitQuietlyAsync(partition, commit, default)).Status
            is CommitStatus.Committed
                or CommitStatus.ConditionFailed;
    }
}
