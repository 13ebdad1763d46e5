using System.Buffers;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Invocations;

/// <summary>
/// Buffers the writes of an atomic function. The function can read its own writes. They are
/// committed when the function ends, together with the completion of its event.
/// </summary>
/// <param name="call">The run.</param>
/// <param name="numbersWrites">Whether reads return an <see cref="OwnRevision"/> instead of 0.</param>
internal sealed class AtomicBuffer(FunctionCall call, bool numbersWrites)
{
    // Estimated size of a message's record without its payload and headers.
    private const int MessageBytes = 128;

    // Estimated memory of the objects that track a write or a message.
    private const int EntryBytes = 192;

    // A buffer that grows by doubling, the copy for reads, and the copy in the store's batch.
    private const int Copies = 4;

    private readonly BatchSavepoint? _savepoint = call.Invocation.Batch is { } batch
        ? new BatchSavepoint(batch)
        : null;

    // Created with the first write, because most invocations write nothing.
    private Commit? _commit;
    private SortedDictionary<KvKey, byte[]?>? _written;
    private List<Message>? _messages;
    private long _messageBytes;

    // The written keys for range lookups, from the first lookup on. Can contain keys of failed events.
    private SortedSet<KvKey>? _ordered;
    private CommitMark? _completed;

    // Each write has its own array, which gets a number when it is first read.
    private Dictionary<byte[], ulong>? _numbers;

    /// <summary>Whether the function has added no batch.</summary>
    public bool IsReadOnly => _written is null;

    public bool HasWrites
    {
        get
        {
            DropFailed();
            return _commit is { OperationCount: > 0 } || _messages is { Count: > 0 };
        }
    }

    /// <summary>All keys that were written or deleted, in order.</summary>
    public IEnumerable<KvKey> WrittenKeys => _written?.Keys ?? Enumerable.Empty<KvKey>();

    /// <summary>Messages to send, in order.</summary>
    public IReadOnlyList<Message> Messages => _messages ?? [];

    /// <inheritdoc cref="CommitOrigin.NamedKeys"/>
    public Dictionary<KvKey, string>? NamedKeys { get; set; }

    /// <inheritdoc cref="CommitOrigin.KeyBaggage"/>
    public Dictionary<KvKey, Baggage>? KeyBaggage { get; private set; }

    public Commit Buffered => _commit ??= new Commit();

    /// <summary>Checks whether a batch can be added to the buffered writes.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The batch has a key in another partition or exceeds a size limit.
    /// </exception>
    public void Check(Commit batch, CommitPipeline commits)
    {
        DropFailed();
        call.Invocation.DemandOwn(batch);
        var home = call.Invocation.Home;
        var reader = batch.Read();
        while (reader.TryRead(out var operation))
        {
            if (!operation.HasDataKey)
            {
                continue;
            }

            if (commits.CheckSizes(operation) is { } tooLarge)
            {
                throw new InvocationRefusedException(InvocationStatus.TooLarge, tooLarge.Reason!);
            }

            var partition = commits.PartitionOf(home.App, operation.Key);
            if (partition != home && !DerivedKeys.IsPerPartition(operation.Key))
            {
                throw new InvocationRefusedException(
                    InvocationStatus.PermissionDenied,
                    KvRejection.OutsideHome(operation.Key, home, partition)
                );
            }
        }

        if (Buffered.OperationCount + batch.OperationCount > commits.Limits.BatchOperationsMax)
        {
            throw new InvocationRefusedException(
                InvocationStatus.TooLarge,
                $"The invocation has more than {commits.Limits.BatchOperationsMax} write operations. "
                    + "To write in several commits, use 'commit: immediate'."
            );
        }

        CheckBytes(batch.EncodedBytes, commits);
    }

    /// <summary>Counts messages toward the size of the commit.</summary>
    /// <exception cref="InvocationRefusedException">The commit would be too large.</exception>
    public void Reserve(IReadOnlyList<Message> messages, CommitPipeline commits)
    {
        var bytes = BytesOf(messages);
        CheckBytes(bytes, commits);
        _messageBytes += bytes;
    }

    /// <summary>Returns the memory that a batch occupies until its commit has ended.</summary>
    public static long MemoryOf(Commit batch, IReadOnlyList<Message> messages) =>
        (Copies * (batch.EncodedBytes - Commit.HeaderBytes + BytesOf(messages)))
        + ((long)EntryBytes * (batch.OperationCount + messages.Count));

    private static long BytesOf(IReadOnlyList<Message> messages)
    {
        var bytes = 0L;
        for (var at = 0; at < messages.Count; at++)
        {
            bytes +=
                MessageBytes
                + messages[at].Payload.Length
                + messages[at].Options.Baggage.MemoryBytes;
        }

        return bytes;
    }

    private void CheckBytes(long added, CommitPipeline commits)
    {
        if (Buffered.EncodedBytes + _messageBytes + added > commits.Limits.BatchBytesMax)
        {
            throw new InvocationRefusedException(
                InvocationStatus.TooLarge,
                $"The invocation writes more than {commits.Limits.BatchBytesMax} bytes. "
                    + "To write in several commits, use 'commit: immediate'."
            );
        }
    }

    /// <summary>Adds a batch. Call <see cref="Check"/> first.</summary>
    /// <param name="batch">The writes.</param>
    /// <param name="messages">The messages.</param>
    /// <param name="baggage">Baggage of their events. Null for that of the run.</param>
    public void Add(Commit batch, IReadOnlyList<Message> messages, Baggage? baggage = null)
    {
        DropFailed();
        if (_savepoint is null || _savepoint.Begin(Buffered, Messages.Count))
        {
            TrackWrites(batch, baggage);
            Buffered.Append(batch);
            (_messages ??= []).AddRange(baggage is { } own ? From(own, messages) : messages);
        }
    }

    /// <summary>
    /// Returns true if the function has set the key, false if it has deleted the key, or null if it
    /// has done neither. Only the last write counts.
    /// </summary>
    public bool? Wrote(KvKey key)
    {
        DropFailed();
        return _written is not null && _written.TryGetValue(key, out var value)
            ? value is not null
            : null;
    }

    /// <summary>Returns whether writes would replace the key event of an earlier event's write.</summary>
    public bool ReplacesEvent(Commit writes, KeyPatternIndex triggers)
    {
        var reader = writes.Read();
        while (triggers.Count > 0 && reader.TryRead(out var operation))
        {
            if (
                operation.ChangesData
                && triggers.Find(operation.Key).GetEnumerator().MoveNext()
                && new KvKey(operation.Key.ToArray()) is var key
                && Wrote(key) is not null
                && !_savepoint!.Contains(key)
            )
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the number of a written key, for a condition that expects a number.</summary>
    /// <remarks>0 is the revision in the result of a buffered commit, and matches any own write.</remarks>
    public ulong NumberFor(KvKey key, ulong expected) =>
        expected != 0 && _written![key] is { } value ? NumberOf(value) : 0;

    /// <summary>
    /// Reads a key from the buffered writes. Returns false if the function has not written the key.
    /// </summary>
    public bool TryRead(KvKey key, IBufferWriter<byte> into, out KvRead read)
    {
        DropFailed();
        if (_written is null || !_written.TryGetValue(key, out var value))
        {
            read = default;
            return false;
        }

        if (value is null)
        {
            read = KvRead.Absent;
            return true;
        }

        into.Write(value);
        read = new KvRead(true, NumberOf(value), value.Length);
        return true;
    }

    /// <summary>Returns the written and deleted keys of a range, in the order of its scan.</summary>
    public IEnumerable<KvKey> WrittenIn(KvRange range)
    {
        if (_written is not { Count: > 0 } written)
        {
            return [];
        }

        _ordered ??= new(written.Keys, KeyOrder.Instance);
        var last = range.To.Utf8.IsEmpty ? _ordered.Max : range.To;
        if (KeyOrder.Instance.Compare(range.From, last) > 0)
        {
            return [];
        }

        var view = _ordered.GetViewBetween(range.From, last);
        return (range.Reverse ? view.Reverse() : view).Where(key =>
            key != range.To && written.ContainsKey(key)
        );
    }

    /// <summary>Combines a page of committed entries with the buffered writes.</summary>
    public KvPage Merge(List<KvEntry> committed, KvRange range, KvKey? next)
    {
        DropFailed();
        if (_written is null)
        {
            return new KvPage(committed, next);
        }

        var merged = committed.Where(entry => !_written.ContainsKey(entry.Key)).ToList();
        var own = 0;
        foreach (var key in WrittenIn(range))
        {
            // One entry beyond the limit is the start of the next page.
            if (
                (next is { } end && Compare(key, end) >= 0)
                || (range.Limit > 0 && own > range.Limit)
            )
            {
                break;
            }

            if (_written[key] is { } value)
            {
                merged.Add(new KvEntry(key, value, NumberOf(value)));
                own++;
            }
        }

        merged.Sort((one, other) => Compare(one.Key, other.Key));
        if (range.Limit <= 0 || merged.Count <= range.Limit)
        {
            return new KvPage(merged, next);
        }

        next = merged[range.Limit].Key;
        merged.RemoveRange(range.Limit, merged.Count - range.Limit);
        return new KvPage(merged, next);

        // Compares two keys in the order of the scan.
        int Compare(KvKey one, KvKey other) =>
            range.Reverse
                ? KeyOrder.Instance.Compare(other, one)
                : KeyOrder.Instance.Compare(one, other);
    }

    /// <summary>
    /// Returns the buffered writes and, if the function runs for an event, the event's completion. A
    /// further call removes all operations that were appended to the result.
    /// </summary>
    public Commit Complete()
    {
        if (_completed is { } mark)
        {
            Buffered.ResetTo(mark);
            return Buffered;
        }

        DropFailed();
        Buffered.Ownership = call.Lane?.Partition.Ownership;
        if (call is { Lane: { } batched, Invocation.Batch: { } batch })
        {
            for (var index = 0; index < batch.Pending.Count; index++)
            {
                var item = batch.Pending[index];
                if (batch.Succeeded(index))
                {
                    Buffered.Complete(batched.Utf8Function, item.State, item.Position);
                }
            }
        }
        else if (call is { Lane: { } lane, Pending: { } pending })
        {
            Buffered.Complete(lane.Utf8Function, pending.State, pending.Position);
        }
        else if (call.Invocation.Batch?.Succeeded(0) != false)
        {
            call.Claim?.Complete(Buffered);
        }

        _completed = Buffered.Mark();
        return Buffered;
    }

    private ulong NumberOf(byte[] value)
    {
        if (!numbersWrites)
        {
            return 0;
        }

        _numbers ??= [];
        _numbers.TryAdd(value, OwnRevision.First + (ulong)_numbers.Count);
        return _numbers[value];
    }

    /// <summary>Removes the writes of an event that failed within a batch of events.</summary>
    private void DropFailed()
    {
        if (_written is not null)
        {
            _savepoint?.DropFailed(Buffered, _written, _messages, KeyBaggage);
        }
    }

    private static IEnumerable<Message> From(Baggage sender, IEnumerable<Message> messages) =>
        messages.Select(message => message with { SenderBaggage = sender });

    private void TrackWrites(Commit batch, Baggage? baggage)
    {
        _written ??= new SortedDictionary<KvKey, byte[]?>(KeyOrder.Instance);
        var reader = batch.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.Area == KeyArea.System)
            {
                continue;
            }

            if (operation.Tag.IsPut())
            {
                // ToArray would return the same array for all empty values.
                var value = new byte[operation.Value.Length];
                operation.Value.CopyTo(value);
                TrackWrites(new KvKey(operation.Key.ToArray()), value, baggage);
            }
            else if (operation.Tag is CommitTag.Delete or CommitTag.DeleteIfRevision)
            {
                TrackWrites(new KvKey(operation.Key.ToArray()), null, baggage);
            }
        }
    }

    private void TrackWrites(KvKey key, byte[]? value, Baggage? baggage)
    {
        _savepoint?.SavePrevious(key, _written!, KeyBaggage);
        _written![key] = value;
        _ordered?.Add(key);
        KeyBaggage?.Remove(key);
        if (baggage is { } own)
        {
            (KeyBaggage ??= [])[key] = own;
        }
    }
}
