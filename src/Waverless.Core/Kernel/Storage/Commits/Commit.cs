using System.ComponentModel;
using System.Runtime.InteropServices;
using Waverless.Events;

namespace Waverless.Kv;

/// <summary>
/// A set of changes to one partition. The conditions, mutations, events and completions of a commit
/// take effect together or not at all. Partitions can only be changed by commits. Not thread-safe.
/// Can be reused after <see cref="Clear"/>.
/// </summary>
/// <remarks>
/// The object keeps its operations in encoded form. Logs and messages between nodes contain the
/// bytes of <see cref="Encoded"/>.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Commit
{
    internal const byte Version = 1;
    internal const int HeaderBytes = 40;

    /// <summary>
    /// Bit in the first byte of an operation that marks a key of the system area.
    /// </summary>
    internal const byte SystemBit = 0x80;

    private CommitBuffer _buffer;

    /// <summary>Creates an empty commit.</summary>
    public Commit() => _buffer = new();

    /// <summary>Creates an empty commit that uses the given memory until it needs more.</summary>
    internal Commit(byte[] memory) => _buffer = new(memory);

    /// <summary>Number of operations.</summary>
    public int OperationCount => _buffer.Mark.Operations;

    /// <summary>Number of conditions.</summary>
    public int ConditionCount => _buffer.Mark.Conditions;

    /// <summary>Number of puts and deletes.</summary>
    public int MutationCount => _buffer.Mark.Mutations;

    /// <summary>
    /// Number of events that the commit creates or accepts from other partitions. These events are
    /// numbered from 0 within the commit.
    /// </summary>
    public int EventCount => _buffer.Mark.Events;

    /// <summary>
    /// Number of operations that complete, reschedule, dead-letter or send events, or that set a cursor.
    /// </summary>
    public int CompletionCount => _buffer.Mark.Completions;

    /// <summary>Number of conditions and mutations in the system area.</summary>
    internal int SystemCount => _buffer.Mark.SystemCount;

    /// <summary>Whether the commit writes values that expire.</summary>
    internal bool HasDeadlines => _buffer.Mark.HasDeadlines;

    /// <summary>Whether the commit has events for other partitions.</summary>
    internal bool HasTransfers => _buffer.Mark.HasTransfers;

    /// <summary>
    /// Source revisions of accepted events that must wait for other messages, or null. Not encoded.
    /// </summary>
    internal List<ulong>? OpenSends { get; set; }

    /// <summary>Whether the store must read existing data to apply the commit.</summary>
    public bool ReadsBeforeWrite => _buffer.Mark.ReadsBeforeWrite;

    /// <summary>
    /// Whether the commit comes from host code. Commits from host code are rejected when the backlog
    /// of events reaches its soft limit. Not encoded.
    /// </summary>
    internal bool IsRoot { get; set; }

    /// <inheritdoc cref="Events.WorkContext.FollowsEvent"/>
    internal bool FollowsEvent { get; set; }

    /// <summary>
    /// Whether the commit advances, ends or cancels work that the store has already accepted. Such a commit
    /// can use the reserve of a full disk. Not encoded.
    /// </summary>
    internal bool MayUseReserve { get; set; }

    /// <summary>
    /// This node's ownership of the partition, used as a fence when the node processes events. The
    /// commit is rejected if the ownership has ended, for example after a partition move. Null if no
    /// check is needed. Not encoded.
    /// </summary>
    internal PartitionOwnership? Ownership { get; set; }

    /// <summary>
    /// Database transaction of the function, which takes effect together with the commit. Null if
    /// there is none. Not encoded.
    /// </summary>
    internal Logs.IExternalTransaction? Transaction { get; set; }

    /// <summary>
    /// The function of <see cref="Transaction"/> if its call can run again on a new owner of the partition.
    /// Otherwise null. Not encoded.
    /// </summary>
    internal Apps.DeployedFunction? MovableFunction { get; set; }

    /// <summary>
    /// Receives the result of the commit before the commit is durable. Null if the caller waits until the
    /// commit is durable. Not encoded.
    /// </summary>
    internal EarlyResult? Early { get; set; }

    /// <summary>
    /// State that the writer has read before it was durable. The commit is rejected if that state is lost.
    /// Null if there is none. Not encoded.
    /// </summary>
    internal UnconfirmedState? Basis { get; set; }

    /// <summary>
    /// Called if early reads return the commit before it is durable. Must not block. Not encoded.
    /// </summary>
    internal Action? OnApplied { get; set; }

    /// <summary>
    /// Whether the store calls <see cref="OnApplied"/> before its sync, which the next commit can then share.
    /// Not encoded.
    /// </summary>
    internal bool SharesSync { get; set; }

    /// <summary>
    /// Set if the caller runs on a guest thread, which is allowed to block while the commit is written to
    /// disk. Otherwise null. Not encoded.
    /// </summary>
    internal Waverless.Concurrency.IGuestThreads? GuestThreads { get; set; }

    /// <summary>
    /// Whether the calling thread-pool thread may block until the commit has ended. Blocking on the
    /// disk write saves two thread switches. Not encoded.
    /// </summary>
    internal bool MayBlock { get; set; }

    /// <summary>Whether no thread blocks if the commit waits for a shared write. Not encoded.</summary>
    internal bool IsAwaited { get; set; }

    /// <summary><see cref="PartitionId.Epoch"/> of the commit's partition. Set by the engine.</summary>
    internal uint Epoch { get; set; }

    /// <summary>The <see cref="Apps.AppGeneration"/> to check. Set only in a cluster.</summary>
    internal long Generation { get; set; }

    /// <summary>Generation for which the commit was created. 0 to use the node's current one.</summary>
    internal long WriterGeneration { get; set; }

    /// <summary>Whether the writer adds its events again if the app's version changes. Not encoded.</summary>
    internal bool CanRebuild { get; set; }

    /// <summary>Set by the engine while it applies a commit with chunks of blobs. Not encoded.</summary>
    internal ICommitObjects? Objects { get; set; }

    /// <summary>Id by which the store detects that a commit is repeated.</summary>
    public CommandId CommandId => _buffer.CommandId;

    /// <summary>Store time of the commit in Unix milliseconds.</summary>
    public long StoreTimeMs => _buffer.StoreTimeMs;

    /// <summary>The encoded commit. Valid until this object is changed.</summary>
    public ReadOnlySpan<byte> Encoded => _buffer.Encoded;

    /// <summary>Size of the encoded commit in bytes.</summary>
    public int EncodedBytes => _buffer.Mark.Length;

    internal ref CommitBuffer Buffer => ref _buffer;

    /// <summary>The large payloads of the commit's events. Null if there are none. Not encoded.</summary>
    internal List<CarriedPayload>? Payloads { get; private set; }

    /// <summary>Whether no storage quota applies to the commit. Not encoded.</summary>
    internal bool IgnoresQuota { get; set; }

    /// <summary>Returns a reader for the operations.</summary>
    public CommitReader Read() => new(Encoded[HeaderBytes..]);

    /// <summary>
    /// Decodes a commit and checks all its operations. Returns false if the bytes are invalid.
    /// </summary>
    /// <param name="encoded">Bytes in the format of <see cref="Encoded"/>.</param>
    /// <param name="commit">The decoded commit.</param>
    /// <param name="error">Description of the error. Null if the bytes are valid.</param>
    public static bool TryDecode(ReadOnlySpan<byte> encoded, out Commit commit, out string? error)
    {
        commit = new Commit();
        error = commit._buffer.Load(encoded);
        return error is null;
    }

    /// <summary>Removes all operations, so that the object and its buffer can be reused.</summary>
    public void Clear()
    {
        _buffer.Clear();
        (Ownership, Transaction, Early, GuestThreads) = (null, null, null, null);
        (Basis, OnApplied, MovableFunction, OpenSends) = (null, null, null, null);
        Generation = WriterGeneration = 0;
        Payloads = null;
        IgnoresQuota = false;
        IsRoot = FollowsEvent = MayUseReserve = MayBlock = IsAwaited = SharesSync = false;
    }

    /// <summary>Sets the command id, store time and catalog version.</summary>
    /// <param name="commandId">
    /// Id that lets the store detect a retried commit. Pass <c>default</c> if the commit is never
    /// retried.
    /// </param>
    /// <param name="storeTimeMs">Store time of the commit in Unix milliseconds.</param>
    /// <param name="catalogVersion">
    /// Version of the catalog that determined which functions the commit triggers.
    /// </param>
    public void Stamp(CommandId commandId, long storeTimeMs, ulong catalogVersion)
    {
        _buffer.CommandId = commandId;
        _buffer.StoreTimeMs = storeTimeMs;
        _buffer.SetCatalogVersion(catalogVersion);
    }

    /// <summary>Appends all operations of another commit. The command id does not change.</summary>
    /// <param name="other">The other commit.</param>
    public void Append(Commit other)
    {
        ArgumentNullException.ThrowIfNull(other);
        foreach (var payload in CollectionsMarshal.AsSpan(other.Payloads))
        {
            (Payloads ??= []).Add(payload with { After = OperationCount + payload.After });
        }

        _buffer.Append(other._buffer);
        Ownership ??= other.Ownership;
        MayUseReserve |= other.MayUseReserve;
    }

    /// <summary>
    /// Requires that the key's value was written by the commit with revision
    /// <paramref name="number"/>.
    /// </summary>
    public void RequireRevision(
        ReadOnlySpan<byte> key,
        ulong number,
        KeyArea area = KeyArea.Data
    ) => _buffer.Begin(CommitTag.RequireRevision, area).Bytes(key).Number(number);

    /// <summary>Requires that the key is absent.</summary>
    public void RequireAbsent(ReadOnlySpan<byte> key, KeyArea area = KeyArea.Data) =>
        _buffer.Begin(CommitTag.RequireAbsent, area).Bytes(key);

    /// <summary>Requires that the key is present.</summary>
    public void RequirePresent(ReadOnlySpan<byte> key, KeyArea area = KeyArea.Data) =>
        _buffer.Begin(CommitTag.RequirePresent, area).Bytes(key);

    /// <summary>
    /// Requires that no key in the range [from, to) was changed after revision
    /// <paramref name="number"/>.
    /// </summary>
    public void RequireRangeUnchanged(
        ReadOnlySpan<byte> from,
        ReadOnlySpan<byte> to,
        ulong number
    ) => _buffer.Begin(CommitTag.RequireRangeUnchanged).Bytes(from).Bytes(to).Number(number);

    /// <summary>
    /// Requires that the record of an event still exists. If several runs process the same event
    /// concurrently, only the first commit that completes the event takes effect.
    /// </summary>
    /// <param name="function">Name of the function in UTF-8, within the partition's app.</param>
    /// <param name="state">State of the event's record.</param>
    /// <param name="position">Position of the event's record.</param>
    public void RequireEvent(
        ReadOnlySpan<byte> function,
        EventState state,
        EventPosition position
    ) => _buffer.BeginAt(CommitTag.RequireEvent, function, state, position);

    /// <summary>
    /// Sets the storage quota of the partition. A commit that adds data beyond the quota is
    /// rejected with <see cref="CommitRejection.QuotaExceeded"/>. The quota does not count as a
    /// condition.
    /// </summary>
    /// <param name="bytes">Maximum total size of keys, values and blobs in bytes.</param>
    /// <param name="keys">Maximum number of keys.</param>
    public void Quota(ulong bytes, ulong keys) =>
        _buffer.Begin(CommitTag.Quota).Number(bytes).Number(keys);

    /// <summary>
    /// Writes a value. If the commit changes a key several times, the last change takes effect.
    /// </summary>
    public void Put(
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value,
        KeyArea area = KeyArea.Data
    ) => _buffer.Begin(CommitTag.Put, area).Bytes(key).Bytes(value);

    /// <summary>
    /// Writes a value that expires at the given store time. If the commit changes a key several
    /// times, the last change takes effect.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value. Can be empty.</param>
    /// <param name="deadlineMs">Expiry time in Unix milliseconds, at least 1.</param>
    /// <param name="area">Area that contains the key.</param>
    public void PutUntil(
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value,
        long deadlineMs,
        KeyArea area = KeyArea.Data
    ) => PutExpiring(CommitTag.PutUntil, key, value, deadlineMs, area);

    /// <summary>
    /// Writes a value that expires after a time span. The span starts at the store time of this
    /// commit. If the commit changes a key several times, the last change takes effect.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value. Can be empty.</param>
    /// <param name="lifetimeMs">Time span in milliseconds, at least 1.</param>
    /// <param name="area">Area that contains the key.</param>
    public void PutFor(
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value,
        long lifetimeMs,
        KeyArea area = KeyArea.Data
    ) => PutExpiring(CommitTag.PutFor, key, value, lifetimeMs, area);

    /// <summary>Deletes a key. Has no effect if the key is absent.</summary>
    public void Delete(ReadOnlySpan<byte> key, KeyArea area = KeyArea.Data) =>
        _buffer.Begin(CommitTag.Delete, area).Bytes(key);

    /// <summary>
    /// Deletes a key only if its value was written by the commit with revision
    /// <paramref name="number"/>.
    /// </summary>
    public void DeleteIfRevision(
        ReadOnlySpan<byte> key,
        ulong number,
        KeyArea area = KeyArea.Data
    ) => _buffer.Begin(CommitTag.DeleteIfRevision, area).Bytes(key).Number(number);

    /// <summary>
    /// Permanently deletes an expired key. Has no effect if the key was written again.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="number">Revision number of the expired value.</param>
    /// <param name="deadlineMs">
    /// Expiry time of the value, as stored in the list of expiring keys.
    /// </param>
    /// <param name="area">Area that contains the key.</param>
    public void Expire(ReadOnlySpan<byte> key, ulong number, long deadlineMs, KeyArea area) =>
        _buffer.Begin(CommitTag.Expire, area).Bytes(key).Number(number).Number((ulong)deadlineMs);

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
        _buffer.BeginEvent(CommitTag.Event, when, state, priority, dueMs, target);
        _buffer.Bytes(function).Bytes(conditionKey);
        if (when is EventCondition.KeyHadRevision or EventCondition.KeyExpired)
        {
            _buffer.Number(conditionNumber);
        }

        _buffer.Record(record);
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
        const EventCondition When = EventCondition.RecordWasAbsent;
        _buffer.BeginEvent(CommitTag.Event, When, state, priority, dueMs, target);
        _buffer.Bytes(function).Once(once).Record(record);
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
        var when = once is null ? EventCondition.Always : EventCondition.RecordWasAbsent;
        _buffer.BeginEvent(CommitTag.Accept, when, state, priority, dueMs, source);
        _buffer.Number(sourceRevision).Number((ulong)sourceOrdinal).Bytes(function);
        if (once is { } present)
        {
            _buffer.Once(present);
        }

        _buffer.Record(record);
    }

    /// <summary>Completes an event and deletes its record.</summary>
    public void Complete(ReadOnlySpan<byte> function, EventState state, EventPosition position) =>
        _buffer.BeginAt(CommitTag.Complete, function, state, position);

    /// <summary>Replaces an event's record and delays the event until a new due time.</summary>
    public void Reschedule(
        ReadOnlySpan<byte> function,
        EventState state,
        EventPosition position,
        long newDueMs,
        EventRecord record
    ) =>
        _buffer
            .BeginAt(CommitTag.Reschedule, function, state, position)
            .Number((ulong)newDueMs)
            .Record(record);

    /// <summary>Moves an event to the dead letters and replaces its record.</summary>
    public void Bury(
        ReadOnlySpan<byte> function,
        EventState state,
        EventPosition position,
        EventRecord record
    )
    {
        _buffer.BeginAt(CommitTag.Bury, function, state, position).Record(record);
        MayUseReserve = true;
    }

    /// <summary>Removes an event from the outbox after its target accepted it.</summary>
    public void Sent(EventPosition position) =>
        _buffer.BeginAt(CommitTag.Sent, default, EventState.Outbox, position);

    /// <summary>Records that a function has no ready events below a position.</summary>
    public void Cursor(ReadOnlySpan<byte> function, EventPosition position) =>
        _buffer.BeginAt(CommitTag.Cursor, function, EventState.Ready, position);

    /// <summary>
    /// Returns the current position in the commit. <see cref="ResetTo"/> removes all operations
    /// that are added after it.
    /// </summary>
    internal CommitMark Mark() => _buffer.Mark;

    /// <summary>Removes all operations that were added after the mark.</summary>
    internal void ResetTo(CommitMark mark)
    {
        _buffer.ResetTo(mark);
        while (Payloads is [.., var last] && last.After >= mark.Operations)
        {
            Payloads.RemoveAt(Payloads.Count - 1);
            Payloads = Payloads.Count == 0 ? null : Payloads;
        }
    }

    /// <summary>Adds the payload of the event that is added next.</summary>
    internal void Carry(CarriedPayload payload) =>
        (Payloads ??= []).Add(payload with { After = OperationCount });

    private void PutExpiring(
        CommitTag tag,
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value,
        long ms,
        KeyArea area
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(ms, 1);
        _buffer.Begin(tag, area).Bytes(key).Bytes(value).Number((ulong)ms);
    }
}
