using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Sends the events of a source partition to the partitions of their target functions, in order.
/// The target partition stores each event once, and the event is then deleted from the source
/// partition. Interrupted transfers are repeated. A slow or failing target does not block the others.
/// </summary>
internal sealed class Outbox(PartitionId source, EventParts parts)
{
    /// <summary>Events that are sent to another partition at once.</summary>
    private const int PageMax = 256;

    /// <summary>
    /// Target size in bytes of a commit that delivers events. Also limits outbox reads: after a page
    /// exceeds this size, the next page has fewer events.
    /// </summary>
    private const int CommitBytesMax = 4 * 1024 * 1024;

    /// <summary>Number of stored events that a new owner searches for ordered messages.</summary>
    /// <remarks>Further ones are awaited when the outbox reaches them.</remarks>
    private const int RecoveredMax = 4096;

    // All targets can lag at once, and each of them holds a page.
    private const int LaggingPageBytes = 256 * 1024;

    private const int ConcurrentCommitsMax = 16;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    // Time after which the other targets continue without a slow one.
    private static readonly TimeSpan LagDelay = TimeSpan.FromMilliseconds(250);

    private static readonly EventQuery Query = new(string.Empty, EventState.Outbox);

    private readonly Lock _lock = new();

    // Targets that have a loop of their own, with the last event that the shared loop has left to it.
    private readonly Dictionary<PartitionId, EventPosition> _lagging = [];

    // Lagging targets whose last delivery has failed. A busy target can lag for long without failing.
    private readonly HashSet<PartitionId> _failing = [];

    // 0: idle. 1: sending. 2: sending, and new events have been added.
    private int _state;
    private int _pageMax = PageMax;

    // Reads of the shared loop start after this position, so that they do not scan tombstones.
    private EventPosition _readThrough;

    // A read can return an event before its commit is announced, so both report to SendOrder, once.
    private CommitOrder _tracked;

    private volatile bool _isClosed;

    // A former owner may have delivered the events of earlier revisions.
    private ulong _firstNew = ulong.MaxValue;

    /// <summary>Whether <see cref="Stop"/> was called.</summary>
    public bool IsClosed => _isClosed;

    // The functions that a stopping node lets finish still wait for their messages.
    private bool IsStopped => _isClosed || parts.Stopping.IsCancellationRequested;

    // Several loops share one entry in the health, which the outbox therefore reports itself.
    private BackgroundLoop Loop =>
        field ??= new(parts.Tasks.Delays, RetryDelay) { While = () => !IsStopped };

    /// <summary>Stops sending events. Called when another node takes over the partition.</summary>
    public void Stop()
    {
        _isClosed = true;
        parts.Order.Drained(source, ulong.MaxValue);
    }

    /// <summary>Reports an event of the outbox to <see cref="SendOrder"/>.</summary>
    public void Track(CommitOrder place, PartitionId target, EventRecord record)
    {
        lock (_lock)
        {
            if (place <= _tracked)
            {
                return;
            }

            _tracked = place;
            if (record.Source is null && record.IsOrderedMessage)
            {
                parts.Order.Add(source, place, target, record);
            }
        }
    }

    /// <summary>Reports the stored events to <see cref="SendOrder"/>.</summary>
    /// <exception cref="StorageException">The store is closed or failed.</exception>
    public async ValueTask TrackStoredAsync(IStorageEngine engine)
    {
        var tracked = GetTracked();
        var after = new EventPosition(0, 0, tracked.Revision, tracked.Ordinal);
        Track(await engine.ReadEventsAsync(source, Query, after, RecoveredMax, default));
    }

    /// <summary>Waits for the ordered messages of a commit that may not have been announced yet.</summary>
    public async ValueTask WaitForDeliveryAsync(ulong revision)
    {
        try
        {
            var before = new CommitOrder(revision, 0).Before(0);
            if (
                revision >= GetTracked().Revision
                && await parts.Engine.ReadEventsAsync(source, Query, before, 1, default) is not []
            )
            {
                await TrackStoredAsync(parts.Engine);
            }
        }
        catch (StorageException)
        {
            // The sending loop reports the failure, and announced commits are still awaited.
        }

        await parts.Order.WhenClosed(source, revision);
    }

    /// <summary>Starts sending events. Called when new events have been added.</summary>
    public void Signal(ulong revision = ulong.MaxValue)
    {
        Interlocked.CompareExchange(ref _firstNew, revision, ulong.MaxValue);
        if (Interlocked.Exchange(ref _state, 2) == 0)
        {
            parts.Tasks.Start(SendAsync);
        }
    }

    private CommitOrder GetTracked()
    {
        lock (_lock)
        {
            return _tracked;
        }
    }

    private void Track(IReadOnlyList<StoredEvent> page)
    {
        var tracked = GetTracked();
        foreach (var item in page)
        {
            var place = CommitOrder.Of(item.Position);
            if (
                place > tracked
                && item.Target is { } target
                && EventRecord.Decode(item.Record.Span) is { } record
            )
            {
                Track(place, target.Partition, record);
            }
        }
    }

    private async Task SendAsync()
    {
        do
        {
            Interlocked.Exchange(ref _state, 1);
            while (await SendPageAsync())
            {
                await Task.Yield();
            }
        } while (!IsStopped && Interlocked.CompareExchange(ref _state, 0, 1) != 1);
        ReportIfDrained();
    }

    private void ReportIfDrained()
    {
        var sent = _readThrough.Revision;
        lock (_lock)
        {
            if (_lagging.Count == 0 && Volatile.Read(ref _state) == 0 && !IsStopped)
            {
                parts.Order.Drained(source, sent);
            }
        }
    }

    /// <summary>Sends one page of events. Returns whether there may be more.</summary>
    private async ValueTask<bool> SendPageAsync()
    {
        var after = _readThrough;
        var limit = _pageMax;
        var page = await ReadAsync(Query, after, limit);
        var bytes = page.Sum(item => (long)item.Record.Length);
        _pageMax = bytes > CommitBytesMax ? Math.Max(1, limit / 4) : Math.Min(PageMax, limit * 2);
        Track(page);

        // The targets get their events at the same time, so that they share a flush.
        var deliveries = page.Where(item => item.Target is not null)
            .GroupBy(item => item.Target!.Value.Partition)
            .Where(events => !TryLeaveToLagging(events.Key, events.Last().Position))
            .Select(events => (Events: events, Task: DeliverAsync(events.Key, events)))
            .ToList();
        var ended = deliveries
            .Where(one => !parts.Order.IsLate(source, one.Events.Key))
            .Select(one => one.Task)
            .AllEndedAsync();
        await ended.EndsWithinAsync(LagDelay, parts.Tasks.Delays);

        var sent = new List<EventPosition>();
        foreach (var (events, delivery) in deliveries)
        {
            if (delivery.IsCompleted && (await delivery).Count == events.Count())
            {
                sent.AddRange(await delivery);
                continue;
            }

            var target = events.Key;
            lock (_lock)
            {
                _lagging.Add(target, events.Last().Position);
                _failing.Add(target);
            }

            parts.Tasks.Start(() => CatchUpAsync(target, after, delivery));
        }

        await DeleteAsync(sent);
        ClearHealth();
        _readThrough = page is [.., var last] ? last.Position : after;
        return !Query.IsLast(page, limit);
    }

    private bool TryLeaveToLagging(PartitionId target, EventPosition last)
    {
        lock (_lock)
        {
            if (!_lagging.ContainsKey(target))
            {
                return false;
            }

            _lagging[target] = last;
            return true;
        }
    }

    /// <summary>Sends the events of a slow or failing target until the shared loop can take over.</summary>
    private async Task CatchUpAsync(
        PartitionId target,
        EventPosition after,
        Task<List<EventPosition>> running
    )
    {
        await DeleteAsync(await running);
        var query = Query with { BytesMax = LaggingPageBytes };
        var limit = PageMax;
        await Loop.RunAsync(async () =>
        {
            if (LastLeftTo(target, after) is not { } last)
            {
                return Round.Done;
            }

            var page = await ReadAsync(query, after, limit);
            var left = page.TakeWhile(item => CommitOrder.Of(item.Position) <= CommitOrder.Of(last))
                .ToList();
            var own = left.FindAll(item => item.Target?.Partition == target);
            var accepted = await DeliverAsync(target, own, isRetry: true);
            await DeleteAsync(accepted);
            if (own.Count > 0)
            {
                Report(target, isFailing: accepted.Count < own.Count);
            }

            if (accepted.Count < own.Count)
            {
                limit = 1;
                return Round.Retry;
            }

            after = left is [.., var end] ? end.Position : last;
            limit = Math.Min(PageMax, limit * 4);
            await Task.Yield();
            return Round.Again;
        });

        // The route is no longer late, even if its events were erased or have moved to another node.
        parts.Order.Delivered(source, target, []);
        ReportIfDrained();
        ClearHealth();
    }

    /// <summary>Returns the last event of a lagging target, or null and ends the lag.</summary>
    private EventPosition? LastLeftTo(PartitionId target, EventPosition sentThrough)
    {
        lock (_lock)
        {
            if (_lagging[target] != sentThrough)
            {
                return _lagging[target];
            }

            _lagging.Remove(target);
            _failing.Remove(target);
            return null;
        }
    }

    private void Report(PartitionId target, bool isFailing)
    {
        lock (_lock)
        {
            if (isFailing)
            {
                _failing.Add(target);
            }
            else
            {
                _failing.Remove(target);
            }
        }

        ClearHealth();
    }

    private void ClearHealth()
    {
        lock (_lock)
        {
            if (_failing.Count == 0 || IsStopped)
            {
                parts.Tasks.Health.Clear(QueueWork.Outbox, source);
            }
        }
    }

    /// <summary>Reads a page, and retries after failures. Empty if the outbox has stopped.</summary>
    private async ValueTask<IReadOnlyList<StoredEvent>> ReadAsync(
        EventQuery query,
        EventPosition after,
        int limit
    )
    {
        await parts.ExportPauses.Ended;
        while (!IsStopped)
        {
            try
            {
                return await parts.Engine.ReadEventsAsync(source, query, after, limit, default);
            }
            catch (StorageException failure)
            {
                parts.Tasks.Health.Fail(QueueWork.Outbox, source, failure.Message);
                await parts.Tasks.DelayAsync(RetryDelay);
                if (!parts.IsLocal(source))
                {
                    Stop();
                }
            }
        }

        return [];
    }

    /// <summary>Deletes events that their targets have stored, and retries after failures.</summary>
    private async ValueTask DeleteAsync(List<EventPosition> accepted)
    {
        if (accepted.Count > 0 && await Loop.RunAsync(TryDeleteAsync))
        {
            Failpoints.Hit(Failpoint.OutboxSent);
        }

        async ValueTask<Round> TryDeleteAsync()
        {
            var sent = new Commit();
            accepted.ForEach(position => sent.Sent(position));
            return await CommitAsync(source, sent) ? Round.Done : Round.Retry;
        }
    }

    private async ValueTask<bool> CommitAsync(PartitionId partition, Commit commit)
    {
        if (await parts.Records.CommitOrExplainAsync(partition, commit) is not { } failure)
        {
            return true;
        }

        parts.Tasks.Health.Fail(QueueWork.Outbox, source, failure);
        return false;
    }

    /// <summary>
    /// Sends events to their target in order, and returns the events that were accepted.
    /// </summary>
    private async Task<List<EventPosition>> DeliverAsync(
        PartitionId target,
        IEnumerable<StoredEvent> events,
        bool isRetry = false
    )
    {
        var delivery = new Delivery(source);
        var accept = delivery.Commit;
        var offered = new List<EventPosition>();
        var accepted = new List<EventPosition>();
        List<(OutboxTarget Target, EventRecord Record)>? keyed = null;
        var isBounded = false;
        foreach (var item in events)
        {
            var isDelayed = false;
            if (EventRecord.Decode(item.Record.Span) is { } record)
            {
                var arrived = Accept(accept, item.Position, record, item.Target!.Value);
                isDelayed = item.Target.Value.State == EventState.Delayed;
                if (item.Target.Value.Once is { Fingerprint.IsEmpty: false })
                {
                    (keyed ??= []).Add((item.Target.Value, arrived));
                }

                var mayRepeat = isRetry || item.Position.Revision < _firstNew;
                foreach (var rule in parts.Catalog.Plugins.Of<IArrivalRule>())
                {
                    rule.Prepare(delivery, item.Target.Value, record, mayRepeat);
                }
            }
            else
            {
                await AcceptedAsync();
                parts.Tasks.Health.Fail(
                    QueueWork.Outbox,
                    source,
                    UnreadableEvents.Describe(source, Query.Function, item.Position)
                );
                return accepted;
            }

            if (isDelayed && !isBounded)
            {
                // Make the commit fail if the target partition would have too many delayed messages.
                // The messages then stay in this outbox and keep their order.
                accept.LimitDeferred(parts.Deferred.For(isRoot: false), isReserve: true);
                isBounded = true;
            }

            offered.Add(item.Position);
            if (accept.EncodedBytes < CommitBytesMax && accept.Payloads is null)
            {
                continue;
            }

            if (!await AcceptedAsync())
            {
                return accepted;
            }
        }

        await AcceptedAsync();
        return accepted;

        async ValueTask<bool> AcceptedAsync()
        {
            if (offered.Count == 0)
            {
                return true;
            }

            foreach (var chunk in delivery.Preceding.Chunk(ConcurrentCommitsMax))
            {
                await chunk
                    .Select(commit => parts.Records.TryCommitAsync(target, commit).AsTask())
                    .AllEndedAsync();
            }

            delivery.Preceding.Clear();
            accept.OpenSends = parts.Order.FindOpen(source, offered);
            if (!await CommitAsync(target, accept))
            {
                return false;
            }

            delivery.Warning?.Invoke(parts.Logger);
            Failpoints.Hit(Failpoint.OutboxAccepted);
            parts.Order.Delivered(source, target, offered);
            if (
                keyed is not null
                && await SkippedEvents.KeepAsync(parts, target, keyed, source) is { } failure
            )
            {
                parts.Tasks.Health.Fail(QueueWork.Outbox, source, failure);
                return false;
            }

            keyed = null;
            accepted.AddRange(offered);
            parts.ShardMeter?.Sent(source, target, offered.Count);
            offered.Clear();
            accept.Clear();
            isBounded = false;
            return true;
        }
    }

    /// <summary>Adds an event to a commit in its target partition. Returns the added record.</summary>
    private EventRecord Accept(
        Commit accept,
        in EventPosition position,
        EventRecord record,
        in OutboxTarget target
    )
    {
        var arrived = record with
        {
            Source = record.Source ?? new EventId(source, position.Revision, position.Ordinal),
            KeyRevision = record.KeyRevision == 0 ? position.Revision : record.KeyRevision,
        };
        accept.CopyPayload(record, source);
        accept.Accept(
            source,
            position.Revision,
            position.Ordinal,
            System.Text.Encoding.UTF8.GetBytes(target.Function),
            target.State,
            target.DueMs,
            target.Priority,
            arrived,
            target.Once
        );
        return arrived;
    }
}
