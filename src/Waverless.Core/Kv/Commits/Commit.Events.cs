using Waverless.Events;

namespace Waverless.Kv;

public sealed partial class Commit
{
    /// <summary>
    /// Stores an event for a function. If the function runs in another partition, the event is sent
    /// there through the outbox.
    /// </summary>
    /// <param name="when">Condition under which the event is stored.</param>
    /// <param name="conditionKey">
    /// Key that the condition refers to. Empty for <see cref="EventCondition.Always"/>.
    /// </param>
    /// <param name="target">Partition in which the function runs. Null for this partition.</param>
    /// <param name="function">
    /// Name of the function in UTF-8, within the target partition's app.
    /// </param>
    /// <param name="state">State of the event: ready, delayed or dead.</param>
    /// <param name="dueMs">Due time in Unix milliseconds. 0 unless the event is delayed.</param>
    /// <param name="priority">Priority of the event. Events with priority 0 run first.</param>
    /// <param name="record">Content of the event.</param>
    /// <param name="conditionNumber">
    /// Revision number for <see cref="EventCondition.KeyHadRevision"/> and
    /// <see cref="EventCondition.KeyExpired"/>.
    /// </param>
    public void AddEvent(
        EventCondition when,
        ReadOnlySpan<byte> conditionKey,
        PartitionId? target,
        ReadOnlySpan<byte> function,
        EventState state,
        long dueMs,
        byte priority,
        EventRecord record,
        ulong conditionNumber = 0
    )
    {
        var place = new EventPosition(dueMs, priority, 0, 0);
        BeginEvent(when, target, function, state, place, conditionKey, record.EncodedBytes);
        if (when is EventCondition.KeyHadRevision or EventCondition.KeyExpired)
        {
            AppendNumber(conditionNumber);
        }

        AppendRecord(record, record.EncodedBytes);
        EventCount++;
        ReadsBeforeWrite |= when != EventCondition.Always;
    }

    /// <summary>
    /// Stores an event for a function unless its idempotency record already exists. The idempotency
    /// record is stored in the partition in which the function runs. If that is another partition,
    /// the event is sent there through the outbox.
    /// </summary>
    /// <param name="once">The idempotency record.</param>
    /// <param name="target">Partition in which the function runs. Null for this partition.</param>
    /// <param name="function">
    /// Name of the function in UTF-8, within the target partition's app.
    /// </param>
    /// <param name="state">State of the event: ready, delayed or dead.</param>
    /// <param name="dueMs">Due time in Unix milliseconds. 0 unless the event is delayed.</param>
    /// <param name="priority">Priority of the event. Events with priority 0 run first.</param>
    /// <param name="record">Content of the event.</param>
    public void AddEventOnce(
        in EventOnce once,
        PartitionId? target,
        ReadOnlySpan<byte> function,
        EventState state,
        long dueMs,
        byte priority,
        EventRecord record
    )
    {
        var place = new EventPosition(dueMs, priority, 0, 0);
        BeginEvent(
            EventCondition.RecordWasAbsent,
            target,
            function,
            state,
            place,
            once.Key.Span,
            record.EncodedBytes
        );
        AppendOnce(once);
        AppendRecord(record, record.EncodedBytes);
        EventCount++;
        ReadsBeforeWrite = true;
    }

    /// <summary>
    /// Accepts an event from another partition's outbox. Accepting the same event again has no
    /// effect. To detect duplicates, the store tracks at least the last 1,024 events that it accepted
    /// from each source partition. Events older than the tracked ones are treated as duplicates.
    /// </summary>
    public void Accept(
        PartitionId source,
        ulong sourceRevision,
        int sourceOrdinal,
        ReadOnlySpan<byte> function,
        EventState state,
        long dueMs,
        byte priority,
        EventRecord record,
        EventOnce? once = null
    )
    {
        var recordBytes = record.EncodedBytes;
        var when = once is null ? EventCondition.Always : EventCondition.RecordWasAbsent;
        Begin(CommitTag.Accept, KeyArea.Data, function.Length + recordBytes + 64);
        _buffer[_length++] = (byte)when;
        _buffer[_length++] = (byte)state;
        _buffer[_length++] = priority;
        AppendNumber((ulong)dueMs);
        AppendPeer(source);
        AppendNumber(sourceRevision);
        AppendNumber((ulong)sourceOrdinal);
        AppendBytes(function);
        if (once is { } present)
        {
            AppendBytes(present.Key.Span);
            AppendOnce(present);
        }

        AppendRecord(record, recordBytes);
        EventCount++;
        ReadsBeforeWrite = true;
    }

    /// <summary>Completes an event and deletes its record.</summary>
    public void Complete(ReadOnlySpan<byte> function, EventState state, EventPosition position) =>
        AddCompletion(CommitTag.Complete, function, state, position);

    /// <summary>Replaces an event's record and delays the event until a new due time.</summary>
    public void Reschedule(
        ReadOnlySpan<byte> function,
        EventState state,
        EventPosition position,
        long newDueMs,
        EventRecord record
    )
    {
        AddCompletion(CommitTag.Reschedule, function, state, position);
        Reserve(record.EncodedBytes + 32);
        AppendNumber((ulong)newDueMs);
        AppendRecord(record, record.EncodedBytes);
    }

    /// <summary>Moves an event to the dead letters and replaces its record.</summary>
    public void Bury(
        ReadOnlySpan<byte> function,
        EventState state,
        EventPosition position,
        EventRecord record
    )
    {
        AddCompletion(CommitTag.Bury, function, state, position);
        Reserve(record.EncodedBytes + 16);
        AppendRecord(record, record.EncodedBytes);
    }

    /// <summary>Removes an event from the outbox after its target accepted it.</summary>
    public void Sent(EventPosition position) =>
        AddCompletion(CommitTag.Sent, default, EventState.Outbox, position);

    /// <summary>Records that a function has no ready events below a position.</summary>
    public void Cursor(ReadOnlySpan<byte> function, EventPosition position) =>
        AddCompletion(CommitTag.Cursor, function, EventState.Ready, position);

    /// <summary>
    /// Removes the values of a key and of its index entries from the change log.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="after">Start of the revision range to remove values from, exclusive.</param>
    /// <param name="until">End of the revision range to remove values from, inclusive.</param>
    internal void EraseHistory(ReadOnlySpan<byte> key, ulong after, ulong until)
    {
        Begin(CommitTag.Forget, KeyArea.Data, key.Length + 32);
        AppendBytes(key);
        AppendNumber(after);
        AppendNumber(until);
        CompletionCount++;
    }

    private void BeginEvent(
        EventCondition when,
        PartitionId? target,
        ReadOnlySpan<byte> function,
        EventState state,
        EventPosition place,
        ReadOnlySpan<byte> key,
        int recordBytes
    )
    {
        Begin(CommitTag.Event, KeyArea.Data, key.Length + function.Length + recordBytes + 64);
        _buffer[_length++] = (byte)when;
        _buffer[_length++] = (byte)state;
        _buffer[_length++] = place.Priority;
        AppendNumber((ulong)place.DueMs);
        AppendPeer(target);
        AppendBytes(function);
        AppendBytes(key);
    }

    private void AppendOnce(in EventOnce once)
    {
        AppendNumber((ulong)once.LifetimeMs);
        AppendBytes(once.Fingerprint.Span);

        // The record of the idempotency key expires.
        HasDeadlines = true;
    }

    private void AddCompletion(
        CommitTag tag,
        ReadOnlySpan<byte> function,
        EventState state,
        EventPosition position
    )
    {
        AddPosition(tag, function, state, position);
        CompletionCount++;
    }

    private void AddPosition(
        CommitTag tag,
        ReadOnlySpan<byte> function,
        EventState state,
        EventPosition position
    )
    {
        Begin(tag, KeyArea.Data, function.Length + 64);
        _buffer[_length++] = (byte)state;
        _buffer[_length++] = position.Priority;
        AppendNumber((ulong)position.DueMs);
        AppendNumber(position.Revision);
        AppendNumber((ulong)position.Ordinal);
        AppendBytes(function);
    }
}
