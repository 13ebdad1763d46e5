using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Debouncing;

/// <summary>Reads the debounced events of one function in one partition, and builds their commits.</summary>
/// <remarks>
/// Two kinds of system records point to events. The slot <c>debounce/FUNCTION/k/HASH</c> points to the
/// waiting event of a key, which is in its quiet period or in the lane. <c>debounce/FUNCTION/r/POSITION</c>
/// points to the replacement of an event in the lane. A position has the due time (8 bytes), priority (1),
/// ordinal (4) and revision (8), big-endian. A pointer omits the revision, which equals its own.
/// </remarks>
internal sealed class DebounceStore(IStorageEngine engine, PartitionId partition, string function)
{
    private const int PageBytesMax = 1024 * 1024;
    private const int OrdinalOffset = sizeof(long) + 1;
    private const int PointerBytes = OrdinalOffset + sizeof(int);

    private readonly byte[] _function = Encoding.UTF8.GetBytes(function);
    private readonly byte[] _replacements = Encoding.UTF8.GetBytes($"debounce/{function}/r/");

    /// <summary>Returns a key that is equal for the events that are merged.</summary>
    public static KvKey KeyOf(EventRecord record) =>
        new(
            record.Kind.IsKeyChange()
                ? record.Key
                : HeldEvent.ScopedKey(record, record.PartitionKey)
        );

    /// <summary>Reads a page of delayed events.</summary>
    public ValueTask<IReadOnlyList<StoredEvent>> ReadAsync(EventPosition after, int limit) =>
        engine.ReadEventsAsync(
            partition,
            new(function, EventState.Delayed) { BytesMax = PageBytesMax },
            after,
            limit,
            default
        );

    /// <summary>Returns whether an event waits with which a record would be merged.</summary>
    public async ValueTask<bool> HasSlotAsync(EventRecord record) =>
        await ReadPointerAsync(SlotOf(record)) is not null;

    /// <summary>Returns the commit that stores the name in <c>PartitionBy</c>. Null if unchanged.</summary>
    public async ValueTask<Commit?> ChangeKeyNameAsync(string name)
    {
        byte[] key = [.. "debounce/"u8, .. _function, .. "/by"u8];
        var stored = await new RecordReader(engine, partition).ReadEntryAsync(key) ?? default;
        if (Encoding.UTF8.GetString(stored.Value.Span) == name)
        {
            return null;
        }

        var commit = new Commit();
        commit.Put(key, Encoding.UTF8.GetBytes(name), KeyArea.System);
        return commit;
    }

    /// <summary>Returns whether a debounced message in the lane has an outdated partition key.</summary>
    public async ValueTask<bool> HasOutdatedAsync(PartitionKeySource? source)
    {
        const int PageMax = 256;
        var query = new EventQuery(function, EventState.Ready) { BytesMax = PageBytesMax };
        var (after, isFound) = (default(EventPosition), false);
        while (
            !isFound
            && await engine.ReadEventsAsync(partition, query, after, PageMax, default)
                is [.., var last] page
        )
        {
            after = last.Position;
            isFound = page.Any(one =>
                EventRecord.Decode(one.Record.Span) is { } record
                && HeldEvent.IsDebounced(record)
                && new HeldEvent(one.Position, record).HasOtherKeyThan(source)
            );
        }

        return isFound;
    }

    /// <summary>Deletes the pointers of an event whose key is deleted with all its events.</summary>
    public void RemovePointers(Commit commit, PendingEvent pending)
    {
        commit.Delete(SlotOf(pending.Record), KeyArea.System);
        commit.Delete(ReplacementKeyOf(pending.Position), KeyArea.System);
    }

    public void Remove(Commit commit, EventPosition position) =>
        commit.Complete(
            _function,
            position.DueMs == 0 ? EventState.Ready : EventState.Delayed,
            position
        );

    /// <summary>Merges arrivals with the waiting event. Returns the number of absorbed events.</summary>
    /// <param name="commit">The commit.</param>
    /// <param name="events">Removed arrivals of one key in commit order. The list is changed.</param>
    /// <param name="nowMs">Current time in Unix milliseconds.</param>
    public async ValueTask<int> MergeAsync(Commit commit, List<HeldEvent> events, long nowMs)
    {
        var slot = SlotOf(events[0].Record);
        var waiting = await RequirePointerAsync(commit, slot);
        waiting ??= await TakeEarlierSlotAsync(commit, events[0].Record);
        var isQueued = false;
        if (waiting is { DueMs: 0 } queued)
        {
            isQueued = await FindAsync(queued) is not null;
            await RemoveReplacementAsync(commit, queued);
        }
        else if (await FindAsync(waiting) is { } quiet)
        {
            events.Insert(0, quiet);
            Remove(commit, quiet.Position);
        }

        var merged = HeldEvent.Merge(events, nowMs);
        if (isQueued)
        {
            // The event in the lane keeps its place, so that a busy key cannot starve.
            Hold(commit, ReplacementKeyOf(waiting!.Value), HeldEvent.ReplacementMs, merged.Record);
            return events.Count;
        }

        if (merged.DueMs > nowMs)
        {
            Hold(commit, slot, HeldEvent.QuietOffsetMs + merged.DueMs, merged.Record);
        }
        else
        {
            Queue(commit, slot, merged);
        }

        return events.Count - 1;
    }

    /// <summary>Moves an event whose quiet period has ended to the lane.</summary>
    public async ValueTask ReleaseAsync(Commit commit, HeldEvent quiet)
    {
        var slot = SlotOf(quiet.Record);

        // An earlier release moves events without their slots.
        var ownsSlot = await RequirePointerAsync(commit, slot) == quiet.Position;
        commit.RequireEvent(_function, EventState.Delayed, quiet.Position);
        commit.Complete(_function, EventState.Delayed, quiet.Position);
        Queue(commit, ownsSlot ? slot : null, quiet);
    }

    /// <summary>Deletes the slot of an event, so that later events of its key cause another run.</summary>
    public async ValueTask CloseAsync(Commit commit, PendingEvent pending)
    {
        var slot = SlotOf(pending.Record);
        if (await ReadPointerAsync(slot) == pending.Position)
        {
            commit.DeleteIfRevision(slot, pending.Position.Revision, KeyArea.System);
        }
        else if (pending.Record.Kind.IsKeyChange() && pending.State == EventState.Ready)
        {
            pending.IsConsumed |= await FindAsync(pending.Position) is null;
        }
    }

    /// <summary>Deletes an older change that would run after a key event without a debounce.</summary>
    public async ValueTask SupersedeAsync(Commit commit, PendingEvent later)
    {
        var slot = SlotOf(later.Record);
        if (
            await FindAsync(await ReadPointerAsync(slot)) is not { Position: var at } waiting
            || (at.DueMs == 0 && CommitOrder.Of(at) < later.Order)
        )
        {
            return;
        }

        var last = await FindAsync(await ReadPointerAsync(ReplacementKeyOf(at))) ?? waiting;
        var revision = later.Record.KeyRevision;
        if (last.Record.KeyRevision < (revision == 0 ? later.Position.Revision : revision))
        {
            commit.RequireRevision(slot, at.Revision, KeyArea.System);
            commit.Delete(slot, KeyArea.System);
            Remove(commit, at);
            await RemoveReplacementAsync(commit, at);
        }
    }

    /// <summary>Returns the record that replaces that of an event in the lane, or null.</summary>
    public async ValueTask<EventRecord?> FindReplacementAsync(PendingEvent queued) =>
        await FindAsync(await ReadPointerAsync(ReplacementKeyOf(queued.Position)))
            is { Released: var newer }
            ? newer with
            {
                // The writers of a key can have different fairness keys, but the lane has used this one.
                Context = newer.Context with
                {
                    FairnessKey = queued.Record.Context.FairnessKey,
                },
                PartitionKey = queued.Record.PartitionKey,
            }
            : null;

    /// <summary>Deletes the replacement of an event. Returns its position, or null.</summary>
    public async ValueTask<EventPosition?> RemoveReplacementAsync(
        Commit commit,
        EventPosition queued
    )
    {
        var key = ReplacementKeyOf(queued);
        if (await ReadPointerAsync(key) is not { } position)
        {
            return null;
        }

        commit.RequireRevision(key, position.Revision, KeyArea.System);
        commit.Delete(key, KeyArea.System);
        commit.Complete(_function, EventState.Delayed, position);
        return position;
    }

    /// <summary>Returns the positions of the events that have left the lane but have a replacement.</summary>
    public async IAsyncEnumerable<EventPosition> FindEndedAsync()
    {
        var all = KvRange.Prefix(new KvKey(_replacements));
        for (KvKey? next = all.From; next is { } start; )
        {
            var page = await engine.ScanAsync(
                partition,
                all.ContinueAt(start),
                ReadOptions.System,
                default
            );
            foreach (var entry in page.Entries)
            {
                var encoded = entry.Key.Span[_replacements.Length..];
                var queued = Decode(
                    encoded,
                    BinaryPrimitives.ReadUInt64BigEndian(encoded[PointerBytes..])
                );
                if (await FindAsync(queued) is null)
                {
                    yield return queued;
                }
            }

            next = page.Next;
        }
    }

    /// <summary>Deletes the replacement of an ended event, or queues one that has not run.</summary>
    public async ValueTask RecoverAsync(Commit commit, EventPosition ended)
    {
        // An earlier release runs an event with its own record, and leaves the slot.
        if (
            await FindAsync(await RemoveReplacementAsync(commit, ended)) is { } replacement
            && await RequirePointerAsync(commit, SlotOf(replacement.Record)) == ended
        )
        {
            Queue(commit, SlotOf(replacement.Record), replacement);
        }
    }

    /// <summary>Points the slot of a record to the last event of a commit.</summary>
    public void MoveSlot(Commit commit, EventRecord record, long dueMs) =>
        Point(commit, SlotOf(record), dueMs, EventPosition.NormalPriority);

    private static void Point(Commit commit, byte[] key, long dueMs, byte priority) =>
        commit.Put(
            key,
            Encode(new(dueMs, priority, 0, commit.EventCount - 1)).AsSpan(0, PointerBytes),
            KeyArea.System
        );

    private static byte[] Encode(EventPosition position)
    {
        var bytes = new byte[PointerBytes + sizeof(ulong)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, position.DueMs);
        bytes[sizeof(long)] = position.Priority;
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(OrdinalOffset), position.Ordinal);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(PointerBytes), position.Revision);
        return bytes;
    }

    private static EventPosition Decode(ReadOnlySpan<byte> bytes, ulong revision) =>
        new(
            BinaryPrimitives.ReadInt64BigEndian(bytes),
            bytes[sizeof(long)],
            revision,
            BinaryPrimitives.ReadInt32BigEndian(bytes[OrdinalOffset..])
        );

    /// <summary>Removes the slot of a tenant's message that was stored before slots had the tenant.</summary>
    private async ValueTask<EventPosition?> TakeEarlierSlotAsync(Commit commit, EventRecord record)
    {
        if (
            record
            is not {
                Kind: EventKind.Message,
                Timing: DebounceTiming { IsUntagged: false } timing,
                Context.Baggage.Scoped: { } tenant
            }
        )
        {
            return null;
        }

        var slot = SlotOf(record with { Timing = timing with { IsUntagged = true } });
        if (
            await FindAsync(await ReadPointerAsync(slot)) is not { Position.DueMs: > 0 } quiet
            || quiet.Record.Context.Baggage.Scoped != tenant
        )
        {
            return null;
        }

        commit.DeleteIfRevision(slot, quiet.Position.Revision, KeyArea.System);
        return quiet.Position;
    }

    private byte[] SlotOf(EventRecord record) =>
        [.. "debounce/"u8, .. _function, .. "/k/"u8, .. SHA256.HashData(KeyOf(record).Span)];

    private byte[] ReplacementKeyOf(EventPosition queued) => [.. _replacements, .. Encode(queued)];

    private void Hold(Commit commit, byte[] pointer, long dueMs, EventRecord record)
    {
        const byte Priority = EventPosition.NormalPriority;
        commit.AddEvent(
            EventCondition.Always,
            default,
            target: null,
            _function,
            EventState.Delayed,
            dueMs,
            Priority,
            record
        );
        Point(commit, pointer, dueMs, Priority);
    }

    private void Queue(Commit commit, byte[]? slot, HeldEvent held)
    {
        commit.AddEvent(
            EventCondition.Always,
            default,
            target: null,
            _function,
            EventState.Ready,
            dueMs: 0,
            held.Priority,
            held.Released
        );
        if (slot is not null)
        {
            Point(commit, slot, dueMs: 0, held.Priority);
        }
    }

    private async ValueTask<EventPosition?> ReadPointerAsync(byte[] key)
    {
        var into = new ArrayBufferWriter<byte>(PointerBytes);
        var read = await engine.GetAsync(
            partition,
            new KvKey(key),
            ReadOptions.System,
            into,
            default
        );
        return read.Found ? Decode(into.WrittenSpan, read.Number) : null;
    }

    /// <summary>Reads a pointer, and makes the commit fail if the pointer changes.</summary>
    private async ValueTask<EventPosition?> RequirePointerAsync(Commit commit, byte[] key)
    {
        if (await ReadPointerAsync(key) is not { } position)
        {
            commit.RequireAbsent(key, KeyArea.System);
            return null;
        }

        commit.RequireRevision(key, position.Revision, KeyArea.System);
        return position;
    }

    private async ValueTask<HeldEvent?> FindAsync(EventPosition? position)
    {
        if (position is not { } at)
        {
            return null;
        }

        var before =
            at.Ordinal > 0
                ? at with
                {
                    Ordinal = at.Ordinal - 1,
                }
                : at with
                {
                    Revision = at.Revision - 1,
                    Ordinal = int.MaxValue,
                };
        var query = new EventQuery(function, at.DueMs == 0 ? EventState.Ready : EventState.Delayed);
        return
            await engine.ReadEventsAsync(partition, query, before, 1, default) is [var found]
            && found.Position == at
            && EventRecord.Decode(found.Record.Span) is { } record
            ? new HeldEvent(at, record)
            : null;
    }
}
