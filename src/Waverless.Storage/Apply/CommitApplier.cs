using System.Buffers.Binary;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Storage.Jobs;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Objects;
using Waverless.Storage.Relocation;

namespace Waverless.Storage.Apply;

/// <summary>
/// Accepts or rejects commits, and converts accepted ones to records of a batch. The outcome
/// depends only on the state, the commit and <see cref="MessageKeys"/>. Replicas receive the records.
/// Calls must be in revision order. Not thread-safe: the partition's sequencer serializes the calls.
/// </summary>
internal sealed class CommitApplier
{
    private readonly IKeyspace _keyspace;
    private readonly PartitionKeys _keys;
    private readonly PartitionIdentity _identity;
    private readonly CommitCheck _check;
    private readonly UsageMeter _usage;
    private readonly DeferredMeter _deferred;
    private readonly RecordBatch _batch;
    private readonly GroupIndex _group;
    private readonly OldValues _old;
    private readonly MessageKeys _messageKeys;
    private readonly EventValues _events;
    private readonly ReferenceWriter _references;
    private readonly ChangeRecord _changes = new();

    // Keys of the deduplication records that the current commit has written. Used to detect duplicate
    // events within the commit.
    private readonly HashSet<byte[]> _once = new(SpanKeyComparer.Instance);

    /// <summary>Creates an applier that writes to the given batch.</summary>
    public CommitApplier(
        IKeyspace keyspace,
        PartitionKeys keys,
        PartitionIdentity identity,
        KvLimits limits,
        RecordBatch batch,
        MessageKeys messageKeys
    )
    {
        _keyspace = keyspace;
        _keys = keys;
        _identity = identity;
        _batch = batch;
        _messageKeys = messageKeys;
        _group = new GroupIndex(batch);
        _old = new OldValues(keyspace, keys, _group);
        _events = new EventValues(keys, _old, batch);
        _references = new ReferenceWriter(keys, _old, batch);
        _check = new CommitCheck(keyspace, keys, limits, _old, messageKeys);
        _usage = new UsageMeter(keyspace, keys, _old);
        _deferred = new DeferredMeter(keys, _old);
        Fence = new FenceKeeper(keys, _old, batch, identity.Id.App);
    }

    public FenceKeeper Fence { get; }

    public Func<IRecordIndex[]>? Indexes { get; init; }

    /// <summary>Null while the partition is being loaded, and has no readers.</summary>
    public SummaryKeeper? Jobs { get; init; }

    /// <summary>Clears the batch and starts a new group of commits.</summary>
    public void StartGroup()
    {
        _batch.Clear();
        _group.Clear();
    }

    /// <summary>Frees the memory of the last group. Called when the partition becomes idle.</summary>
    public void Release()
    {
        _batch.Release();
        _changes.Release();
        _group.Release();
    }

    /// <summary>
    /// Accepts or rejects the next commit of the group. An accepted commit advances
    /// <paramref name="state"/>.
    /// </summary>
    public ApplyDecision Apply(
        PartitionState state,
        Commit commit,
        SkippedOrdinals skipped,
        ApplyMode mode = ApplyMode.Whole
    )
    {
        skipped.Clear();
        _once.Clear();
        _group.StartCommit();
        if (
            commit.CommandId.IsPresent
            && CommitCheck.FindDuplicate(state, _identity, commit.CommandId) is { } response
        )
        {
            return ApplyDecision.FromResult(response);
        }

        _old.HeaderCache = state.HeaderCache;
        var storeTimeMs = _old.StoreTimeMs = StoreClock.Next(state.StoreTimeMs, commit.StoreTimeMs);
        if (mode == ApplyMode.Staged)
        {
            _old.StoreTimeMs = commit.StoreTimeMs;
            storeTimeMs = Math.Max(state.StoreTimeMs, commit.StoreTimeMs);
            _check.Waive(commit);
        }
        else if (
            (Fence.Decide(commit) ?? _check.Decide(state, commit, _batch.Count == 0)) is
            { } decision
        )
        {
            return decision;
        }

        if (_usage.Decide(state, commit, _check, _batch.Count == 0) is { } refusal)
        {
            return refusal;
        }

        if (_deferred.Decide(state, commit, _check) is { } full)
        {
            return full;
        }

        if (mode == ApplyMode.Check)
        {
            return new ApplyDecision(ApplyOutcome.Applied, default);
        }

        // A staged commit is already durable in its database transaction.
        var mayUseReserve = commit.MayUseReserve || mode == ApplyMode.Staged;
        _batch.MayUseReserve = mayUseReserve && (_batch.MayUseReserve || _batch.Count == 0);
        var revision = Fence.Apply(state, commit);
        var records = _batch.Count;
        _changes.Begin(storeTimeMs);
        _references.Begin(commit);
        var ordinal = 0;
        var number = revision;
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.Tag == CommitTag.Relocate)
            {
                number = operation.Number == 0 ? revision : operation.Number;
            }
            else if (operation.Tag == CommitTag.RequireEvent && Erasure.Of(commit) is not null)
            {
                _events.Erase(operation);
            }

            if (operation.Area == KeyArea.System && operation.Tag.IsMutation())
            {
                Jobs?.OnChanging(operation.Key, revision);
            }

            Write(state, operation, number, ref ordinal, skipped);
        }

        if (_batch.Count == records && CommitCheck.IsErasure(commit))
        {
            // The commit asked only to erase a key's history, and there was nothing to erase. Do not
            // assign a revision, because each revision pushes an older record out of the change log.
            return ApplyDecision.FromResult(
                CommitResult.Committed(_identity.At(state.LastRevision))
            );
        }

        foreach (var index in Indexes?.Invoke() ?? [])
        {
            var writer = new IndexWriter(_keyspace, _keys, _old, _batch);
            writer.Write(index, commit, state.LastRevision, revision);
        }

        _usage.Apply(state, _batch);
        _deferred.Apply(state, _batch);
        var log = commit.IsRelocation
            ? _changes.Encoded[..ChangeRecord.TimeBytes]
            : _changes.Encoded;
        var key = _batch.Put(PartitionKeys.PrefixBytes + sizeof(ulong), log.Length, out var record);
        _keys.ChangeLog(key, revision);
        log.CopyTo(record);
        state.AddedChangeBytes += key.Length + log.Length;
        state.QuotaBytes =
            log.Length > ChangeRecord.TimeBytes ? _check.QuotaBytes : state.QuotaBytes;
        if (commit.CommandId.IsPresent)
        {
            state.Commands.Record(_batch, _keys, commit.CommandId, revision);
        }

        state.HeaderCache?.Apply(commit, revision);
        state.LastRevision = revision;
        state.StoreTimeMs = storeTimeMs;
        return new ApplyDecision(
            ApplyOutcome.Applied,
            CommitResult.Committed(_identity.At(revision))
        );
    }

    private void Write(
        PartitionState state,
        in CommitOperation o,
        ulong revision,
        ref int ordinal,
        SkippedOrdinals skipped
    )
    {
        switch (o.Tag)
        {
            case >= CommitTag.Put and <= CommitTag.Expire:
                Mutate(o, revision);
                break;
            case CommitTag.Writer:
                _changes.SetWriter(o.Value);
                break;
            case CommitTag.Event:
                if (!AddEvent(state, o, revision, ordinal))
                {
                    skipped.Add(ordinal);
                }

                ordinal++;
                break;
            case CommitTag.Accept:
                if (!Accept(state, o, revision, ordinal))
                {
                    skipped.Add(ordinal);
                }

                ordinal++;
                break;
            default:
                Complete(state, o);
                break;
        }
    }

    private void Mutate(in CommitOperation o, ulong revision)
    {
        if (o.Area == KeyArea.System && BlobKeys.IsChunk(o.Key))
        {
            _references.Free(o.Key, revision);
            if (o.Tag == CommitTag.Put && _references.TryPut(o.Key, revision))
            {
                return;
            }
        }

        switch (o.Tag)
        {
            case CommitTag.Put:
                Put(o, revision, deadlineMs: 0);
                break;
            case CommitTag.PutUntil:
                Put(o, revision, o.DeadlineMs);
                break;
            case CommitTag.PutFor:
                Put(o, revision, ComputeDeadline(_old.StoreTimeMs, o.DeadlineMs));
                break;
            case CommitTag.Expire:
                Expire(o);
                break;
            case CommitTag.DeleteIfRevision
                when !_old.TryGetRevision(o.Area, o.Key, out var found) || found != o.Number:
                break;
            default:
                Delete(o.Area, o.Key);
                if (o.Area == KeyArea.Data)
                {
                    _changes.Delete(o.Key);
                }
                else
                {
                    Unlist(o.Key);
                }

                break;
        }
    }

    private void Put(in CommitOperation o, ulong revision, long deadlineMs)
    {
        o.Value.CopyTo(PutValue(o.Area, o.Key, o.Value.Length, revision, deadlineMs));
        if (o.Area == KeyArea.Data)
        {
            _changes.Set(o.Key, o.Value, deadlineMs);
        }
    }

    /// <summary>
    /// Adds a record for a value, and an entry to the deadline list if the value has a deadline.
    /// Returns the span that the value must be copied to.
    /// </summary>
    private Span<byte> PutValue(
        KeyArea area,
        ReadOnlySpan<byte> name,
        int valueBytes,
        ulong revision,
        long deadlineMs
    )
    {
        if (deadlineMs != 0)
        {
            // Add the entry to the deadline list before adding the value, because the span that this
            // method returns becomes invalid when another record is added to the batch.
            var listed = _batch.Put(
                PartitionKeys.DeadlineBytes(name),
                sizeof(ulong),
                out var number
            );
            _keys.Deadline(listed, deadlineMs, area, name);
            BinaryPrimitives.WriteUInt64LittleEndian(number, revision);
        }

        var key = _batch.Put(
            PartitionKeys.PrefixBytes + name.Length,
            StoredValue.HeaderBytes(deadlineMs) + valueBytes,
            out var stored
        );
        _keys.Value(key, area, name);
        return StoredValue.WriteHeader(stored, revision, deadlineMs);
    }

    private void Delete(KeyArea area, ReadOnlySpan<byte> key) =>
        _keys.Value(_batch.Delete(PartitionKeys.PrefixBytes + key.Length), area, key);

    /// <summary>
    /// Removes a system record from the deadline list when the record is deleted before it expires.
    /// Otherwise, the list would accumulate entries for finished timers.
    /// </summary>
    private void Unlist(ReadOnlySpan<byte> key)
    {
        if (_old.TryGet(KeyArea.System, key, out var found) && found.DeadlineMs != 0)
        {
            var listed = _batch.Delete(PartitionKeys.DeadlineBytes(key));
            _keys.Deadline(listed, found.DeadlineMs, KeyArea.System, key);
        }
    }

    /// <summary>Deletes an expired key and its entry in the deadline list.</summary>
    /// <remarks>
    /// <paramref name="o"/> contains the expired revision, or 0 to delete only the entry. If the
    /// key has a newer value, the key is kept. The entry is then deleted, unless the newer value
    /// has the same deadline and still needs it.
    /// </remarks>
    private void Expire(in CommitOperation o)
    {
        var stored = _old.TryGet(o.Area, o.Key, out var found);
        var expires = stored && found.Revision == o.Number && found.HasExpired(_old.StoreTimeMs);
        var isAnothers = stored && found.Revision != o.Number && found.DeadlineMs == o.DeadlineMs;
        if (o.Number == 0 || !isAnothers)
        {
            var listed = _batch.Delete(PartitionKeys.DeadlineBytes(o.Key));
            _keys.Deadline(listed, o.DeadlineMs, o.Area, o.Key);
        }

        if (!expires)
        {
            return;
        }

        Delete(o.Area, o.Key);
        if (o.Area == KeyArea.Data)
        {
            _changes.Expire(o.Key);
        }
    }

    private bool AddEvent(PartitionState state, in CommitOperation o, ulong revision, int ordinal)
    {
        if (
            o.When is not (EventCondition.Always or EventCondition.RecordWasAbsent)
            && !_check.AllowsEvent(o)
        )
        {
            return false;
        }

        if (IsLocal(o) && !IsFirst(o, revision, ordinal))
        {
            return false;
        }

        if (EventRecordCodec.WantsOldValue(o.Value))
        {
            var bytesMax =
                EventRecordCodec.WantsWholeValue(o.Value)
                && _old.TryGet(KeyArea.Data, o.Key, out var found)
                    ? found.ValueBytes
                    : 0;
            var old = _old.Read(KeyArea.Data, o.Key, Math.Max(bytesMax, EventRecord.ValueBytesMax));
            var complete = o;
            complete.Value = EventRecordCodec.WithOldValue(o.Value, old);
            StoreEvent(state, complete, revision, ordinal);
        }
        else
        {
            StoreEvent(state, o, revision, ordinal);
        }

        return true;
    }

    private void StoreEvent(PartitionState state, in CommitOperation o, ulong revision, int ordinal)
    {
        var position = o.Position with { Revision = revision, Ordinal = ordinal };
        if (IsLocal(o))
        {
            Store(state, o.State, o.Function, position, o.Value);
            return;
        }

        position = PartitionKeys.Canonical(EventState.Outbox, position);
        state.Functions.Add(_batch, _keys, EventState.Outbox, default, position);
        var key = _batch.Put(
            PartitionKeys.EventBytes(default),
            OutboxRecord.Bytes(o),
            out var record
        );
        _keys.Event(key, EventState.Outbox, default, position);
        OutboxRecord.Write(record, o);
    }

    private bool IsLocal(in CommitOperation o) =>
        o.PeerApp.IsEmpty || _identity.Is(o.PeerApp, o.PeerPartition);

    private bool Accept(PartitionState state, in CommitOperation o, ulong revision, int ordinal)
    {
        if (!state.Accepted.TryAdd(_batch, _keys, o) || !IsFirst(o, revision, ordinal))
        {
            return false;
        }

        var position = o.Position with { Revision = revision, Ordinal = ordinal };
        Store(state, o.State, o.Function, position, o.Value);
        return true;
    }

    /// <summary>
    /// Returns false if an event is a duplicate. Otherwise, returns true and, if the event uses
    /// deduplication, writes its deduplication record.
    /// </summary>
    private bool IsFirst(in CommitOperation o, ulong revision, int ordinal)
    {
        if (o.When != EventCondition.RecordWasAbsent)
        {
            return true;
        }

        var written = _once.GetAlternateLookup<ReadOnlySpan<byte>>();
        if (_messageKeys.IsDuplicate(o, _old, _once) || !written.Add(o.Key))
        {
            return false;
        }

        _deferred.OnWritten(o.Key);
        var valueBytes = o.Fingerprint.Length + EventOnce.IdentityBytes;
        var value = PutValue(
            KeyArea.System,
            o.Key,
            valueBytes,
            revision,
            ComputeDeadline(_old.StoreTimeMs, o.DeadlineMs)
        );
        o.Fingerprint.CopyTo(value);
        value = value[o.Fingerprint.Length..];
        BinaryPrimitives.WriteUInt64LittleEndian(value, revision);
        BinaryPrimitives.WriteInt32LittleEndian(value[sizeof(ulong)..], ordinal);
        return true;
    }

    private void Complete(PartitionState state, in CommitOperation o)
    {
        switch (o.Tag)
        {
            case CommitTag.Complete or CommitTag.Sent:
                Remove(o.State, o.Function, o.Position);
                break;
            case CommitTag.Reschedule:
                Remove(o.State, o.Function, o.Position);
                var due = o.Position with { DueMs = o.NewDueMs };
                Store(state, EventState.Due, o.Function, due, _events.ReplacementOf(o));
                break;
            case CommitTag.Bury:
                Remove(o.State, o.Function, o.Position);
                Store(state, EventState.Dead, o.Function, o.Position, _events.ReplacementOf(o));
                break;
            case CommitTag.Cursor:
                state.Functions.MoveCursor(_batch, _keys, o.Function, o.Position);
                break;
            case CommitTag.Forget or CommitTag.ForgetTenant:
                ValueHistory.Remove(_keyspace, _keys, _batch, o);
                break;
            default:
                // The remaining operations are conditions, which were already checked.
                break;
        }
    }

    private void Store(
        PartitionState state,
        EventState to,
        ReadOnlySpan<byte> function,
        EventPosition position,
        ReadOnlySpan<byte> record
    )
    {
        _deferred.OnStored(to);
        position = PartitionKeys.Canonical(to, position);
        state.Functions.Add(_batch, _keys, to, function, position);
        var key = _batch.Put(PartitionKeys.EventBytes(function), record.Length, out var value);
        _keys.Event(key, to, function, position);
        record.CopyTo(value);
    }

    private void Remove(EventState from, ReadOnlySpan<byte> function, EventPosition position)
    {
        _deferred.OnRemoved(from, function, position);
        _keys.Event(_batch.Delete(PartitionKeys.EventBytes(function)), from, function, position);
    }

    private static long ComputeDeadline(long storeTimeMs, long lifetimeMs) =>
        storeTimeMs > long.MaxValue - lifetimeMs ? long.MaxValue : storeTimeMs + lifetimeMs;
}
