using System.Text;
using Waverless.Events;
using Waverless.Invocations.Idempotency;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>
/// Keeps the idempotency records of a partition's messages and jobs valid beyond their deadlines, as long
/// as their work waits. Thread-safe.
/// </summary>
/// <remarks>
/// The stored work decides, so nothing needs a renewal that a stopped host would miss. Running work does not
/// block its expired key, because a function can schedule its next run with that key.
/// </remarks>
/// <param name="keyspace">The store.</param>
/// <param name="keys">Keys of the partition.</param>
/// <param name="id">The partition.</param>
/// <param name="node">Null if the engine runs without a node. Records then end at their deadlines.</param>
/// <param name="written">Returns a revision that the store contains.</param>
internal sealed class MessageKeys(
    IKeyspace keyspace,
    PartitionKeys keys,
    PartitionId id,
    INodeWork? node,
    Func<ulong> written
)
{
    private HashSet<CommitOrder>? _completed;

    private WaitingMessages Messages =>
        LazyInitializer.EnsureInitialized(ref field, () => new(keyspace, keys, id, written));

    /// <summary>Notes the messages that a staged commit of an earlier owner completes.</summary>
    /// <remarks>They are still stored, and this node does not know their runs. Not thread-safe.</remarks>
    public void OnRecovered(Commit commit)
    {
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.Tag == CommitTag.Complete)
            {
                (_completed ??= []).Add(CommitOrder.Of(operation.Position));
            }
        }
    }

    /// <summary>Returns whether a record whose deadline has passed still counts as present.</summary>
    public bool IsHeld(KeyArea area, ReadOnlySpan<byte> key) =>
        FindWork(area, key) is { } work
        && (
            !IdempotencyScope.IsMessageKey(key)
            // The work can have ended between the first two checks.
            || (
                !node!.IsRunning(id, IdempotencyScope.FunctionOf(key), work)
                && FindWork(area, key) is not null
            )
        );

    /// <summary>Returns whether the deletion of an expired record must wait for its work.</summary>
    public bool PostponesExpiry(KeyArea area, ReadOnlySpan<byte> key, long deadlineMs)
    {
        if (FindWork(area, key) is null || StoredValue.DeadlineMs(Read(key) ?? [0]) != deadlineMs)
        {
            return false;
        }

        node!.OnDeadlineSkipped(id, deadlineMs);
        return true;
    }

    /// <summary>Returns whether an event with an idempotency key repeats an earlier event.</summary>
    public bool IsDuplicate(in CommitOperation o, OldValues old, HashSet<byte[]> added)
    {
        var isStored = old.TryGet(KeyArea.System, o.Key, out var found);
        if (isStored && !found.HasExpired(old.StoreTimeMs))
        {
            return true;
        }

        // The conditions of a job's commit have decided, and that commit also stores the job's status.
        return ((isStored && IsHeld(KeyArea.System, o.Key)) || HasOtherName(o.Key, old, added))
            && JobTag.Of(EventRecord.Decode(o.Value)) is null;
    }

    /// <summary>Returns whether a key has a value that has not expired, or that is held.</summary>
    public bool IsPresent(KeyArea area, ReadOnlySpan<byte> key, OldValues old) =>
        old.TryGet(area, key, out var found)
        && (!found.HasExpired(old.StoreTimeMs) || IsHeld(area, key));

    // The sender's reads miss concurrent messages, and those in an outbox.
    private bool HasOtherName(ReadOnlySpan<byte> key, OldValues old, HashSet<byte[]> added)
    {
        if (node?.FindRenamed(id.App) is not { } app || !IdempotencyScope.IsMessageKey(key))
        {
            return false;
        }

        foreach (var name in app.OtherNamesOf(IdempotencyScope.FunctionOf(key)))
        {
            var other = IdempotencyScope.WithFunction(key, name);
            if (added.Contains(other) || IsPresent(KeyArea.System, other, old))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns a test for the event of a record. Null if the work has ended.</summary>
    private Func<PendingEvent, bool>? FindWork(KeyArea area, ReadOnlySpan<byte> key)
    {
        if (area != KeyArea.System || node is null)
        {
            return null;
        }

        if (key.StartsWith(IdempotencyScope.JobPrefix))
        {
            return FindJob(Read(key));
        }

        if (!IdempotencyScope.IsMessageKey(key) || Read(key) is not { } record)
        {
            return null;
        }

        var name = Read(IdempotencyScope.JobOf(key));
        if (name is not null && StoredValue.DeadlineMs(name) == StoredValue.DeadlineMs(record))
        {
            return FindJob(name);
        }

        return FindMessage(IdempotencyScope.FunctionOf(key), record);
    }

    private Func<PendingEvent, bool>? FindMessage(string function, byte[] record) =>
        Messages.Find(function, record) is { } order && _completed?.Contains(order) != true
            ? pending => pending.Order == order
            : null;

    private Func<PendingEvent, bool>? FindJob(byte[]? name)
    {
        if (name is null)
        {
            return null;
        }

        // The status of a job gets a deadline when the job ends.
        var job = Encoding.UTF8.GetString(StoredValue.Bytes(name));
        Span<byte> head = stackalloc byte[StoredValue.HeaderBytesMax];
        return
            keyspace.GetHead(FullKeyOf(JobRecords.StoreKeyOf(job)), head) >= 0
            && StoredValue.DeadlineMs(head) == 0
            ? pending => pending.Job?.Key == job
            : null;
    }

    private byte[]? Read(ReadOnlySpan<byte> key)
    {
        using var value = keyspace.Pin(FullKeyOf(key));
        return value.IsFound ? value.Bytes.ToArray() : null;
    }

    private byte[] FullKeyOf(ReadOnlySpan<byte> key)
    {
        var full = new byte[PartitionKeys.PrefixBytes + key.Length];
        keys.Value(full, KeyArea.System, key);
        return full;
    }
}
