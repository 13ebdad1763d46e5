using Microsoft.Extensions.Logging;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Repartitioning;

namespace Waverless.Debouncing;

/// <summary>Moves, imports and erases debounced events. Each arrives anew, and gets a new slot.</summary>
internal sealed class DebounceTransfer(IStorageEngine engine, ILogger logger)
    : RecordKind("debounce/", RecordExport.None, null),
        IEventMover,
        IEventRecords
{
    // Slots follow their events.
    public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) => default;

    /// <summary>Forwards the held events, the older ones of each key first.</summary>
    public async Task EndAsync(EventForwarding events, ulong fence)
    {
        await events.ForwardAsync(
            EventState.Delayed,
            fence,
            HeldEvent.QuietOffsetMs,
            long.MaxValue
        );
        await events.ForwardAsync(
            EventState.Delayed,
            fence,
            HeldEvent.ArrivalMs,
            HeldEvent.QuietOffsetMs
        );
        foreach (var function in events.Unmerged.Keys)
        {
            DebounceLog.DebounceKeyChanged(logger, new(events.Store.App, function));
        }
    }

    public async ValueTask ReadAsync(EventForwarding events, EventMove move)
    {
        if (StoreOf(events, move) is { } store)
        {
            move.Record = await store.FindReplacementAsync(move.Stored) ?? move.Record;
        }
    }

    public void Adapt(EventForwarding events, EventMove move)
    {
        var (stored, record) = (move.Stored, move.Record);
        var isDebounced = HeldEvent.IsDebounced(stored.Record);

        // The partition key is part of a message's debounce key. If later messages can lack the partition
        // key, they are not merged, so the message is due at once to run before them.
        var mergesAgain =
            move.IsPaused
            && isDebounced
            && record.Kind == EventKind.Message
            && stored.State != EventState.Due;
        var losesKey = mergesAgain && events.App.Partitions.IsKeyed && !events.Next.IsKeyed;
        if (losesKey)
        {
            events.Unmerged[move.Function] = true;
        }

        move.ChangesKey |=
            losesKey || (mergesAgain && record.PartitionKey != stored.Record.PartitionKey);
        if (HeldEvent.IsHeld(stored.State, stored.Position))
        {
            move.Arrival = move.Arrival with { DueMs = HeldEvent.ArrivalMs };
            move.Record = losesKey
                ? DueAtOnce(record, new HeldEvent(stored.Position, record).Priority)
                : record;
        }
        else if (
            isDebounced
            && stored.State == EventState.Ready
            && (mergesAgain || record.Kind.IsKeyChange())
        )
        {
            // All changes of another app's key take this path, and must be merged where they wait.
            move.Record = DueAtOnce(record, stored.Position.Priority);
            move.Arrival = HeldEvent.Arrival;
        }
    }

    public async ValueTask AppendAsync(EventForwarding events, EventMove move, Commit commit)
    {
        if (StoreOf(events, move) is { } store)
        {
            await store.CloseAsync(commit, move.Stored);
            await store.RemoveReplacementAsync(commit, move.Stored.Position);
        }
    }

    public (OutboxTarget Target, EventRecord Record) Import(OutboxTarget target, EventRecord record)
    {
        if (
            !HeldEvent.IsDebounced(record)
            || target.State is not (EventState.Ready or EventState.Delayed)
        )
        {
            return (target, record);
        }

        // An arrival merges with its replacement.
        var (state, dueMs, priority) = HeldEvent.Arrival;
        return (
            target with
            {
                State = state,
                DueMs = dueMs,
                Priority = priority,
            },
            target.State == EventState.Ready ? DueAtOnce(record, target.Priority) : record
        );
    }

    public void Erase(Commit commit, OutboxTarget target, PendingEvent stored)
    {
        if (HeldEvent.IsDebounced(stored.Record))
        {
            new DebounceStore(engine, target.Partition, target.Function).RemovePointers(
                commit,
                stored
            );
        }
    }

    private static EventRecord DueAtOnce(EventRecord record, byte priority) =>
        HeldEvent.Arriving(record, new(default, default), priority);

    private static DebounceStore? StoreOf(EventForwarding events, EventMove move) =>
        HeldEvent.IsDebounced(move.Stored.Record)
            ? new(events.Store.Engine, events.Store.IdOf(events.At), move.Function)
            : null;
}
