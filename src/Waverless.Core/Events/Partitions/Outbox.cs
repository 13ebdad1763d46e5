using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Sends the events of a source partition to the partitions of their target functions, in order.
/// The target partition stores each event once, and the event is then deleted from the source
/// partition. Interrupted transfers are repeated.
/// </summary>
internal sealed class Outbox(PartitionId source, EventParts parts)
{
    private const int PageMax = 256;

    /// <summary>
    /// Target size in bytes of a commit that delivers events. Also limits outbox reads: after a page
    /// exceeds this size, the next page has fewer events.
    /// </summary>
    private const int CommitBytesMax = 4 * 1024 * 1024;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    // Events that the target partition has accepted, but whose records still exist in this partition.
    private readonly HashSet<EventPosition> _accepted = [];

    // 0: idle. 1: sending. 2: sending, and new events have been added.
    private int _state;
    private int _pageMax = PageMax;

    // All records up to this position are deleted. Reads start after this position, so that they do
    // not scan the tombstones of these records.
    private EventPosition _sentThrough;

    private volatile bool _isStopped;

    // Why a commit for the current page failed. Null if none has failed.
    private string? _failure;

    private bool IsStopped => _isStopped || parts.Tasks.IsStopping;

    /// <summary>Stops sending events. Called when another node takes over the partition.</summary>
    public void Stop() => _isStopped = true;

    /// <summary>Starts sending events. Called when new events have been added.</summary>
    public void Signal()
    {
        if (Interlocked.Exchange(ref _state, 2) == 0)
        {
            parts.Tasks.Start(SendAsync);
        }
    }

    private async Task SendAsync()
    {
        do
        {
            Interlocked.Exchange(ref _state, 1);
            while (!IsStopped && await TrySendPageAsync())
            {
                await Task.Yield();
            }
        } while (!IsStopped && Interlocked.CompareExchange(ref _state, 0, 1) != 1);

        parts.Tasks.Health.Clear(WorkKind.Outbox, source);
    }

    /// <summary>Sends a page and reports the outcome. Returns whether to continue.</summary>
    private async ValueTask<bool> TrySendPageAsync()
    {
        _failure = null;
        try
        {
            var hasMore = await SendPageAsync();
            parts.Tasks.Health.Report(WorkKind.Outbox, source, _failure);
            return hasMore;
        }
        catch (StorageException failure)
        {
            parts.Tasks.Health.Fail(WorkKind.Outbox, source, failure.Message);
            await parts.Tasks.DelayAsync(RetryDelay);
            return parts.IsLocal(source);
        }
    }

    private async ValueTask<bool> CommitAsync(PartitionId partition, Commit commit)
    {
        var failure = await parts.Records.CommitOrExplainAsync(partition, commit);
        Interlocked.CompareExchange(ref _failure, failure, null);
        return failure is null;
    }

    /// <summary>Sends one page of events. Returns whether there may be more.</summary>
    private async ValueTask<bool> SendPageAsync()
    {
        var limit = _pageMax;
        var query = new EventQuery(string.Empty, EventState.Outbox);
        var page = await parts.Engine.ReadEventsAsync(
            source,
            query,
            _sentThrough,
            limit,
            CancellationToken.None
        );
        var bytes = page.Sum(item => (long)item.Record.Length);
        _pageMax = bytes > CommitBytesMax ? Math.Max(1, limit / 4) : Math.Min(PageMax, limit * 2);

        // The targets get their events at the same time, so that they share a flush.
        var deliveries = page.Where(item =>
                item.Target is not null && !_accepted.Contains(item.Position)
            )
            .GroupBy(item => item.Target!.Value.Partition)
            .Select(events => DeliverAsync(events.Key, events));
        foreach (var accepted in await deliveries.AllEndedAsync())
        {
            _accepted.UnionWith(accepted);
        }

        var sent = new Commit();
        foreach (var item in page.Where(item => _accepted.Contains(item.Position)))
        {
            sent.Sent(item.Position);
        }

        var isSent = sent.OperationCount > 0 && await CommitAsync(source, sent);
        if (isSent)
        {
            Failpoints.Hit(Failpoint.OutboxSent);
            _accepted.Clear();
        }

        if (page.Count > 0 && (!isSent || sent.OperationCount < page.Count))
        {
            await parts.Tasks.DelayAsync(RetryDelay);
            return true;
        }

        if (page.Count > 0)
        {
            _sentThrough = page[^1].Position;
        }

        return !query.IsLast(page, limit);
    }

    /// <summary>
    /// Sends events to their target in order, and returns the events that were accepted.
    /// </summary>
    private async Task<List<EventPosition>> DeliverAsync(
        PartitionId target,
        IEnumerable<StoredEvent> events
    )
    {
        var accept = new Commit();
        var (offered, accepted) = (new List<EventPosition>(), new List<EventPosition>());
        var isBounded = false;
        foreach (var item in events)
        {
            var isDelayed = false;
            if (EventRecord.Decode(item.Record.Span) is { } record)
            {
                await WriteJobStatusAsync(target, record, item.Target!.Value);
                isDelayed = Accept(accept, item.Position, record, item.Target.Value);
            }

            if (isDelayed && !isBounded)
            {
                // Make the commit fail if the target partition would have too many delayed messages.
                // The messages then stay in this outbox and keep their order.
                accept.LimitDeferred(parts.Deferred.For(isRoot: false), isReserve: true);
                isBounded = true;
            }

            offered.Add(item.Position);
            if (accept.EncodedBytes < CommitBytesMax)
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

            if (!await CommitAsync(target, accept))
            {
                return false;
            }

            Failpoints.Hit(Failpoint.OutboxAccepted);
            accepted.AddRange(offered);
            parts.ShardMeter?.Sent(source, target, offered.Count);
            offered.Clear();
            accept.Clear();
            isBounded = false;
            return true;
        }
    }

    /// <summary>
    /// If an event runs a job, writes the job's status to the target partition before the event is
    /// sent there. Has no effect if the status already exists.
    /// </summary>
    private async ValueTask WriteJobStatusAsync(
        PartitionId home,
        EventRecord record,
        OutboxTarget target
    )
    {
        if (JobTag.Of(record) is not { Caller: null } job)
        {
            return;
        }

        var commit = new Commit();
        parts.AddJobStatus(commit, home, target, record, job);
        await parts.Records.TryCommitAsync(home, commit);
    }

    /// <summary>
    /// Adds an event to a commit in the event's target partition. Returns whether the event is a
    /// delayed message.
    /// </summary>
    private bool Accept(
        Commit accept,
        in EventPosition position,
        EventRecord record,
        in OutboxTarget target
    )
    {
        var id = record.Source ?? new EventId(source, position.Revision, position.Ordinal);
        accept.Accept(
            source,
            position.Revision,
            position.Ordinal,
            System.Text.Encoding.UTF8.GetBytes(target.Function),
            target.State,
            target.DueMs,
            target.Priority,
            record with
            {
                Source = id,
                KeyRevision = record.KeyRevision == 0 ? position.Revision : record.KeyRevision,
            },
            target.Once
        );
        return target.State == EventState.Delayed;
    }
}
