using Waverless.Events;
using Waverless.Invocations.Idempotency;
using Waverless.Kv;
using Waverless.Storage.Keyspaces;
using Waverless.Timers;

namespace Waverless.Storage.Apply;

/// <summary>
/// Counts the timers, delayed messages and idempotency keys of a partition, and rejects commits
/// that would exceed their limits. Commits that touch no such record need no extra reads. Not
/// thread-safe.
/// </summary>
internal sealed class DeferredMeter(PartitionKeys keys, OldValues old)
{
    /// <summary>
    /// For each timer or idempotency key that the commit changes: whether its record exists after the
    /// commit.
    /// </summary>
    private readonly Dictionary<byte[], bool> _existsAfter = new(SpanKeyComparer.Instance);

    /// <summary>Keys of the delayed messages that the commit has removed so far.</summary>
    private readonly HashSet<byte[]> _removed = new(SpanKeyComparer.Instance);

    private DeferredCounts _change;

    /// <summary>
    /// Checks whether a commit would exceed the partition's limits, and records how the commit changes
    /// the counts. Returns null if the commit is allowed.
    /// </summary>
    public ApplyDecision? Decide(PartitionState state, Commit commit, CommitCheck check)
    {
        _change = default;
        _removed.Clear();
        var change = check.TouchesCounted ? Measure(commit) : default;
        if (check.DeferredMax is { } allowed)
        {
            var after = state.Deferred.Timers + change.Timers;
            if (change.Timers > 0 && after > allowed.Timers)
            {
                return Reject(check, $"{after} timers", allowed.Timers);
            }

            var messages = CountDelayed(commit);
            after = state.Deferred.Messages + messages;
            if (messages > 0 && after > allowed.Messages)
            {
                return Reject(check, $"{after} delayed messages", allowed.Messages);
            }
        }

        _change = change;
        return null;
    }

    /// <summary>
    /// Increments the count of idempotency keys if the written record is a new idempotency key.
    /// </summary>
    public void OnWritten(ReadOnlySpan<byte> key)
    {
        if (IdempotencyScope.IsRecordKey(key) && !old.TryGet(KeyArea.System, key, out _))
        {
            _change += new DeferredCounts(0, 0, 1);
        }
    }

    /// <summary>Counts a new event if it is a delayed message.</summary>
    public void OnStored(EventState to)
    {
        if (to == EventState.Delayed)
        {
            _change += new DeferredCounts(0, 1);
        }
    }

    /// <summary>
    /// Decrements the count of delayed messages for an event that is about to be removed. Has no
    /// effect unless the event is a delayed message that still exists.
    /// </summary>
    public void OnRemoved(EventState from, ReadOnlySpan<byte> function, EventPosition position)
    {
        if (from != EventState.Delayed)
        {
            return;
        }

        var key = new byte[PartitionKeys.EventBytes(function)];
        keys.Event(key, from, function, position);
        if (old.Has(key) && _removed.Add(key))
        {
            _change += new DeferredCounts(0, -1);
        }
    }

    /// <summary>Adds the changes of an accepted commit to the stored counts.</summary>
    public void Apply(PartitionState state, RecordBatch batch)
    {
        if (_change == default)
        {
            return;
        }

        state.Deferred += _change;
        DeferredRecord.Write(batch, keys, state.Deferred);
    }

    private static ApplyDecision Reject(CommitCheck check, string what, long max) =>
        ApplyDecision.Reject(
            check.IsReserve ? CommitRejection.StorageFull : CommitRejection.Overloaded,
            $"commit: the partition would have {what}, but the limit is {max}"
        );

    /// <summary>
    /// Returns the number of delayed messages that the commit adds to this partition, including
    /// those that may later be skipped as duplicates.
    /// </summary>
    private static int CountDelayed(Commit commit)
    {
        var count = 0;
        var reader = commit.Read();
        while (reader.TryRead(out var o))
        {
            var isHere =
                o.Tag == CommitTag.Accept || (o.Tag == CommitTag.Event && o.PeerApp.IsEmpty);
            count += isHere && o.State == EventState.Delayed ? 1 : 0;
        }

        return count;
    }

    /// <summary>
    /// Returns by how much a commit changes the number of timers and idempotency keys. If several
    /// operations touch one record, only the last one counts.
    /// </summary>
    private DeferredCounts Measure(Commit commit)
    {
        _existsAfter.Clear();
        var byKey = _existsAfter.GetAlternateLookup<ReadOnlySpan<byte>>();
        var reader = commit.Read();
        while (reader.TryRead(out var o))
        {
            if (
                o.Tag.IsMutation()
                && DeferredRecord.OfValue(o.Area, o.Key) != default
                && ExistsAfter(o) is { } left
            )
            {
                byKey[o.Key] = left;
            }
        }

        var timers = 0;
        var keys = 0;
        foreach (var (key, left) in _existsAfter)
        {
            var more = (left ? 1 : 0) - (old.TryGet(KeyArea.System, key, out _) ? 1 : 0);
            if (TimerKeys.IsTimer(key))
            {
                timers += more;
            }
            else
            {
                keys += more;
            }
        }

        return new DeferredCounts(timers, 0, keys);
    }

    /// <summary>
    /// Returns whether a record exists after an operation. Null if the operation has no effect.
    /// </summary>
    private bool? ExistsAfter(in CommitOperation o)
    {
        switch (o.Tag)
        {
            case CommitTag.Delete:
                return false;
            case CommitTag.DeleteIfRevision:
                return old.TryGetRevision(o.Area, o.Key, out var found) && found == o.Number
                    ? false
                    : null;
            case CommitTag.Expire:
                return
                    old.TryGet(o.Area, o.Key, out var stored)
                    && stored.Revision == o.Number
                    && stored.HasExpired(old.StoreTimeMs)
                    ? false
                    : null;
            default:
                return true;
        }
    }
}
