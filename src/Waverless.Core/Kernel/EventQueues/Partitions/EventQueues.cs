using System.Collections.Concurrent;
using System.Text;
using Waverless.Apps;
using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Contains the queued events of a node. Adds each committed event to the queue (lane) of its
/// function. The record of an event stays in the store until the event completes or becomes a dead
/// letter. A later commit deletes the records of completed events.
/// </summary>
internal sealed class EventQueues(
    EventParts parts,
    FunctionQueues functions,
    DeadLetterKeeper keeper
) : ICommitListener, ICompletionSource, IDisposable
{
    private readonly ConcurrentDictionary<PartitionId, PartitionInbox> _inboxes = new();
    private readonly ConcurrentDictionary<PartitionId, Outbox> _outboxes = new();
    private volatile bool _hasHeld;

    public SendOrder Order => parts.Order;

    public ExportPauses ExportPauses => parts.ExportPauses;

    public FlowRules Rules => parts.Rules;

    /// <inheritdoc cref="EventParts.Remote"/>
    public IRemoteFunctions? Remote => parts.Remote;

    public EventMemory Memory => parts.Memory;

    public IEnumerable<PartitionInbox> Inboxes => _inboxes.Values;

    /// <summary>Events that are parked until a user replays or drops them.</summary>
    public ParkedEvents Parked => functions.Parked;

    /// <summary>The functions that no node has and for which events are waiting.</summary>
    public AwaitedFunctions Awaited => parts.Awaited;

    /// <summary>
    /// Deletes expired dead letters and limits the total size of each app's dead letters.
    /// </summary>
    public DeadLetterKeeper Keeper => keeper;

    /// <summary>Whether triggers are paused.</summary>
    public bool IsPaused => parts.Switch.IsPaused;

    /// <summary>Whether events are currently prevented from starting.</summary>
    public bool IsHeld => parts.Switch.IsHeld;

    public void OnCommitted(
        PartitionId p,
        Revision revision,
        Commit commit,
        ReadOnlySpan<int> skippedOrdinals
    )
    {
        if (_hasHeld && commit.CompletionCount > 0)
        {
            Find(p)?.Held?.OnCommitted(commit);
        }

        if (Erasure.Of(commit) is { } erasure)
        {
            EraseValues(p, erasure);
        }

        if (commit.EventCount == 0)
        {
            return;
        }

        var inbox = Inbox(p);
        inbox.Partition.MarkLive(revision.Number);
        if (!commit.HasTransfers)
        {
            Announce(inbox, revision.Number, commit, skippedOrdinals, outbox: null);
            return;
        }

        // Outgoing events come first, because the other events of the commit may have to wait for them.
        var outbox = OutboxOf(inbox.Id);
        Announce(inbox, revision.Number, commit, skippedOrdinals, outbox);
        Announce(inbox, revision.Number, commit, skippedOrdinals, outbox: null);
        outbox.Signal(revision.Number);
    }

    /// <summary>
    /// Waits for the ordered messages of the commit that wrote a record, such as the result of a job. In the
    /// partition of another node, the read has already waited.
    /// </summary>
    public ValueTask WaitForDeliveryAsync(PartitionId partition, ulong revision) =>
        revision > 0 && parts.IsLocal(partition)
            ? OutboxOf(partition).WaitForDeliveryAsync(revision)
            : default;

    public void WakeAhead(PartitionId partition, ReadOnlySpan<byte> function)
    {
        if (parts.IsLocal(partition))
        {
            var lane = Inbox(partition).Lane(function);
            lane.Queue.ExpectEvent(lane);
        }
    }

    public ICompletions? TakeInto(Commit commit, PartitionId partition) =>
        parts.IsLocal(partition)
        && _inboxes.TryGetValue(partition, out var inbox)
        && !inbox.Partition.IsHeld
            ? inbox.Completions.TakeInto(commit)
            : null;

    /// <summary>Allows events to start. Before this call, all events wait.</summary>
    /// <param name="startDrain">Starts a loop that runs the events of a queue.</param>
    public void Begin(Action<FunctionQueue> startDrain)
    {
        functions.Begin(startDrain);
        Wake();
    }

    /// <summary>
    /// Prevents events from starting until <see cref="Resume"/> is called. Running events continue,
    /// and waiting events stay in the store.
    /// </summary>
    public void Pause() => parts.Switch.IsPaused = true;

    /// <summary>Ends a pause and starts the waiting events.</summary>
    public void Resume()
    {
        parts.Switch.IsPaused = false;
        Wake();
    }

    /// <summary>
    /// Deletes the remaining records of completed events from the store. Called after the last event
    /// has ended.
    /// </summary>
    public async Task FlushAsync()
    {
        var inboxes = _inboxes
            .Values.OrderBy(inbox => inbox.Id.App, StringComparer.Ordinal)
            .ThenBy(inbox => inbox.Id.Number);
        foreach (var inbox in inboxes)
        {
            await inbox.Completions.FlushAllAsync();
        }
    }

    public void Dispose()
    {
        functions.Due.Dispose();
        keeper.Dispose();
        foreach (var inbox in _inboxes.Values)
        {
            inbox.Dispose();
        }
    }

    /// <summary>Returns the lane of a function in a partition.</summary>
    public FunctionLane Lane(PartitionId partition, string function) =>
        Inbox(partition).Lane(function);

    /// <inheritdoc cref="IPartitionHolder.Add"/>
    public void AddHeld(PartitionId partition, string function, EventPosition? position = null)
    {
        _hasHeld = true;
        Inbox(partition).Held?.Add(function, position);
    }

    /// <summary>Returns the inbox of a partition. Null if it is not in memory.</summary>
    public PartitionInbox? Find(PartitionId partition) => _inboxes.GetValueOrDefault(partition);

    /// <summary>Returns whether this node owns a partition.</summary>
    public bool IsLocal(PartitionId partition) => parts.IsLocal(partition);

    /// <summary>Removes the data of a partition from memory.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="holds">Whether the events of later commits must not start until the next removal.</param>
    public void Remove(PartitionId partition, bool holds = false)
    {
        if (_outboxes.TryRemove(partition, out var outbox))
        {
            outbox.Stop();
        }

        if (holds)
        {
            var former = Inbox(partition);
            var held = new PartitionInbox(partition, functions, parts);
            held.Partition.Hold();
            _inboxes[partition] = held;
            former.Partition.Close();
            former.Dispose();
        }
        else if (_inboxes.TryRemove(partition, out var inbox))
        {
            inbox.Partition.Close();
            inbox.Dispose();
        }
    }

    /// <summary>
    /// Returns the outbox of a partition, which sends events to other partitions.
    /// </summary>
    public Outbox OutboxOf(PartitionId partition)
    {
        if (_outboxes.TryGetValue(partition, out var outbox))
        {
            if (!outbox.IsClosed)
            {
                return outbox;
            }

            _outboxes.TryRemove(KeyValuePair.Create(partition, outbox));
        }

        return _outboxes.GetOrAdd(partition, id => new Outbox(id with { Epoch = 0 }, parts));
    }

    private PartitionInbox Inbox(PartitionId partition) =>
        _inboxes.TryGetValue(partition, out var inbox)
            ? inbox
            : _inboxes.GetOrAdd(partition, id => new PartitionInbox(id, functions, parts));

    private void EraseValues(PartitionId partition, Erasure erasure)
    {
        foreach (var lane in Find(partition)?.Lanes ?? [])
        {
            lane.Queue.Erase(lane, erasure);
        }
    }

    private void Wake()
    {
        foreach (var inbox in _inboxes.Values)
        {
            foreach (var lane in inbox.Lanes)
            {
                lane.Wake();
            }
        }
    }

    /// <summary>Processes the outgoing events of a commit, or without an outbox all others.</summary>
    private void Announce(
        PartitionInbox inbox,
        ulong revision,
        Commit commit,
        ReadOnlySpan<int> skippedOrdinals,
        Outbox? outbox
    )
    {
        var ordinal = -1;
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.Tag is not (CommitTag.Event or CommitTag.Accept))
            {
                continue;
            }

            ordinal++;
            var isTransfer = operation.Tag == CommitTag.Event && !operation.PeerApp.IsEmpty;
            if (isTransfer == (outbox is null))
            {
                continue;
            }

            if (skippedOrdinals.BinarySearch(ordinal) < 0)
            {
                Committed(inbox, revision, ordinal, operation, outbox, commit.IsOfLockout);
            }
            else if (operation.When == EventCondition.RecordWasAbsent)
            {
                if (operation.Tag == CommitTag.Event)
                {
                    SkippedEvents.Check(parts, inbox.Id, operation);
                }

                Dropped(operation);
            }
        }
    }

    private void Committed(
        PartitionInbox inbox,
        ulong revision,
        int ordinal,
        in CommitOperation operation,
        Outbox? outbox,
        bool isImported
    )
    {
        if (EventRecord.Decode(operation.Value) is not { } record)
        {
            return;
        }

        var position = new EventPosition(
            operation.Position.DueMs,
            operation.Position.Priority,
            revision,
            ordinal
        );
        var pending = new PendingEvent(inbox.Id, position, operation.State, record);
        if (operation.Tag == CommitTag.Event)
        {
            parts.Cascades.Created(record.Cascade, pending.Id);
        }

        if (outbox is not null)
        {
            var app = Encoding.UTF8.GetString(operation.PeerApp);
            outbox.Track(new(revision, ordinal), new(app, operation.PeerPartition), record);
            return;
        }

        parts.Committed?.Invoke(
            new FunctionAddress(inbox.Id.App, Encoding.UTF8.GetString(operation.Function)),
            pending
        );
        if (operation.State == EventState.Delayed && position.DueMs >= EventPosition.HeldMs)
        {
            AddHeld(inbox.Id, Encoding.UTF8.GetString(operation.Function), position);
            return;
        }

        if (operation.State == EventState.Dead)
        {
            // The event never ran, so no other code logs the error.
            var function = new FunctionAddress(
                inbox.Id.App,
                Encoding.UTF8.GetString(operation.Function)
            );
            if (!isImported)
            {
                Log.Buried(parts.Logger, function, pending.Id, record.LastError ?? "");
            }

            var id = DeadLetterId.Of(inbox.Id, function.Function, position);
            keeper.Add(inbox.Lane(operation.Function), id, record);
            parts.Cascades.Ended(record.Cascade, pending.Id, failed: true);
            return;
        }

        if (operation.State != EventState.Delayed && revision >= inbox.Partition.FirstLiveRevision)
        {
            inbox.Partition.AdjustBacklog(1);
        }

        inbox.Lane(operation.Function).Committed(pending);
    }

    /// <summary>
    /// Reports that a partition skipped a duplicate event, so that callers stop waiting for the
    /// event. Duplicates come from redelivery after a restart or from a repeated idempotency key.
    /// </summary>
    private void Dropped(in CommitOperation operation)
    {
        if (
            operation.Tag == CommitTag.Accept
            && EventRecord.Decode(operation.Value) is { Source: { } id } record
        )
        {
            parts.Cascades.Dropped(record.Cascade, id);
        }
    }
}
