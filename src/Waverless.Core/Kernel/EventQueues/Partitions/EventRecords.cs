using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Reads and updates the event records in the store.</summary>
/// <param name="engine">The store.</param>
/// <param name="catalog">Deployed apps. Commits contain the version of the catalog.</param>
/// <param name="tasks">Provides the clock for the timestamps of commits.</param>
/// <param name="logger">Logs failed updates.</param>
/// <param name="mayHaveRun">
/// Whether an event that is still stored may already have been processed on another node.
/// </param>
internal sealed class EventRecords(
    IStorageEngine engine,
    AppCatalog catalog,
    BackgroundTasks tasks,
    ILogger logger,
    bool mayHaveRun
)
{
    private readonly ConcurrentDictionary<UnreadableLane, EventPosition> _unreadable = new();

    /// <summary>Commits an update of event records. Returns false if the update failed.</summary>
    public async ValueTask<bool> CommitAsync(PartitionId partition, Commit commit) =>
        await TryCommitAsync(partition, commit) == CommitStatus.Committed;

    /// <summary>Commits an update of event records and returns the status of the commit.</summary>
    public async ValueTask<CommitStatus> TryCommitAsync(PartitionId partition, Commit commit) =>
        (await SendAsync(partition, commit)).Status;

    /// <summary>Commits changes to event records. Returns the reason of a failure, or null.</summary>
    public async ValueTask<string?> CommitOrExplainAsync(PartitionId partition, Commit commit) =>
        (await SendAsync(partition, commit)).Failure;

    /// <summary>Commits records that the events do not depend on. A failure is not logged.</summary>
    public async ValueTask<bool> CommitQuietlyAsync(PartitionId partition, Commit commit)
    {
        commit.Stamp(default, tasks.NowMs, catalog.Current.Version);
        try
        {
            return (await engine.CommitAsync(partition, commit, default)).IsCommitted;
        }
        catch (Exception)
        {
            return false;
        }
    }

    /// <summary>Commits changes to event records. Returns the status, and the reason of a failure.</summary>
    public async ValueTask<(CommitStatus Status, string? Failure)> SendAsync(
        PartitionId partition,
        Commit commit
    )
    {
        commit.Stamp(default, tasks.NowMs, catalog.Current.Version);
        try
        {
            var result = await (
                commit.Payloads is null
                    ? engine.CommitAsync(partition, commit, CancellationToken.None)
                    : CommitWithPayloadsAsync(partition, commit)
            );

            // A failed condition means that the update is no longer needed.
            if (
                result.Status is not (CommitStatus.Committed or CommitStatus.ConditionFailed)
                && result.Code != FailureCode.Repartitioned
            )
            {
                Log.BookkeepingRefused(logger, partition, result.Reason);
            }

            return (result.Status, result.IsCommitted ? null : result.Reason ?? $"{result.Status}");
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            Log.BookkeepingFailed(logger, failure, partition);
            return (CommitStatus.Unknown, failure.Message);
        }
    }

    /// <summary>Reads a page of events from disk.</summary>
    /// <exception cref="StorageException">The store is closed or failed.</exception>
    public async Task<EventPage> ReadAsync(
        PartitionId partition,
        string function,
        EventState state,
        EventPosition after,
        LaneReadLimit room,
        CancellationToken ct
    )
    {
        var query = new EventQuery(function, state) { BytesMax = room.Bytes };
        var stored = await engine.ReadEventsAsync(partition, query, after, room.Events, ct);
        var read = new List<PendingEvent>(stored.Count);
        foreach (var item in stored)
        {
            if (EventRecord.Decode(item.Record.Span) is { } record)
            {
                var pending = new PendingEvent(partition, item.Position, state, record);
                pending.MayHaveDuplicate = mayHaveRun;
                read.Add(pending);
            }
            else
            {
                Log.RecordUnreadable(logger, partition, function, item.Position);
                ReportUnreadable(partition, query, item.Position);
            }
        }

        var last = stored.Count == 0 ? after : stored[^1].Position;
        return new EventPage(read, last, query.IsLast(stored, room.Events));
    }

    /// <summary>Creates a loop that reads events while they are needed, and retries after failures.</summary>
    public BackgroundLoop ReadLoop(PartitionId partition, Func<bool> isNeeded) =>
        new(tasks.Delays, TimeSpan.FromSeconds(1))
        {
            Work = (tasks.Health, QueueWork.EventRead, partition),
            While = isNeeded,
            IsTransient = failure => failure is StorageException,
            OnFailure = failure => Log.ReadFailed(logger, failure, partition),
        };

    /// <summary>Shows a lane in health while the lane has unreadable events on this node.</summary>
    public void ReportUnreadable(PartitionId partition, EventQuery query, EventPosition position)
    {
        var lane = new UnreadableLane(partition, query.Function, query.State);
        if (_unreadable.TryAdd(lane, position))
        {
            Show(lane, position);
            tasks.Recheck(() => HasUnreadableAsync(lane));
        }
    }

    private ValueTask<CommitResult> CommitWithPayloadsAsync(PartitionId partition, Commit commit) =>
        catalog
            .Plugins.Find<PayloadStore>()!
            .CommitAsync(
                partition,
                commit,
                () => engine.CommitAsync(partition, commit, CancellationToken.None),
                CancellationToken.None
            );

    private void Show(UnreadableLane lane, EventPosition position) =>
        tasks.Health.GiveUp(
            QueueWork.EventRead,
            lane,
            UnreadableEvents.Describe(lane.Partition, lane.Function, position)
        );

    private async Task<bool> HasUnreadableAsync(UnreadableLane lane)
    {
        var query = new EventQuery(lane.Function, lane.State);
        var shown = _unreadable[lane];
        var before = CommitOrder.Before(shown);
        var positions = UnreadableEvents
            .FindAsync(engine, lane.Partition, query, before)
            .Concat(UnreadableEvents.FindAsync(engine, lane.Partition, query));
        try
        {
            if (await positions.Take(1).ToListAsync() is [var next])
            {
                if (next != shown)
                {
                    Show(lane, _unreadable[lane] = next);
                }

                return true;
            }
        }
        catch (StorageException)
        {
            // The next owner of the partition reports the event. A failed store has its own report.
        }

        tasks.Health.Clear(QueueWork.EventRead, lane);
        _unreadable.TryRemove(lane, out _);
        return false;
    }

    private readonly record struct UnreadableLane(
        PartitionId Partition,
        string Function,
        EventState State
    )
    {
        public override string ToString() => $"function '{Function}' in {Partition}";
    }
}
