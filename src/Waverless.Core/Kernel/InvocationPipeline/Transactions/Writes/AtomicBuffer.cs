using System.Buffers;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Transactions;

/// <summary>
/// Buffers the writes of an atomic function. The function can read its own writes. They are
/// committed when the function ends, together with the completion of its event.
/// </summary>
/// <param name="call">The run.</param>
/// <param name="numbersWrites">Whether reads return an <see cref="OwnRevision"/> instead of 0.</param>
internal sealed class AtomicBuffer(Invocation call, bool numbersWrites)
{
    // Estimated size of a message's record without its payload and headers.
    private const int MessageBytes = 128;

    // Estimated memory of the objects that track a write or a message.
    private const int EntryBytes = 192;

    // A buffer that grows by doubling, the copy for reads, and the copy in the store's batch.
    private const int Copies = 4;

    // Created with the first write, because most invocations write nothing.
    private Commit? _commit;
    private List<Message>? _messages;
    private WriteIndex? _index;
    private long _messageBytes;
    private CommitMark? _completed;

    /// <summary>Whether the function has added no batch.</summary>
    public bool IsReadOnly { get; private set; } = true;

    public bool HasWrites
    {
        get
        {
            DropFailed();
            return _commit is { OperationCount: > 0 } || _messages is { Count: > 0 };
        }
    }

    /// <summary>All keys that were written or deleted, in order.</summary>
    public IEnumerable<KvKey> WrittenKeys => IsReadOnly ? [] : Index.Keys;

    /// <summary>Messages to send, in order.</summary>
    public IReadOnlyList<Message> Messages => (IReadOnlyList<Message>?)_messages ?? [];

    /// <inheritdoc cref="CommitOrigin.NamedKeys"/>
    public Dictionary<KvKey, string>? NamedKeys { get; set; }

    /// <inheritdoc cref="CommitOrigin.KeyBaggage"/>
    public Dictionary<KvKey, Baggage>? KeyBaggage => _index?.KeyBaggage;

    public Commit Buffered => _commit ??= new Commit();

    // Most runs never look up their writes. The operations after the completion are not the function's.
    private WriteIndex Index =>
        _index ??= new(
            Buffered,
            _completed?.Operations ?? Buffered.OperationCount,
            call,
            numbersWrites
        );

    /// <summary>Checks whether a batch can be added to the buffered writes.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The batch has a key in another partition or exceeds a size limit.
    /// </exception>
    public void Check(Commit batch, CommitPipeline commits)
    {
        DropFailed();
        call.DemandOwn(batch);
        var home = call.Home;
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
        + ((long)EntryBytes * (batch.OperationCount + messages.Count))
        + LargeBytesOf(messages);

    /// <summary>Returns the size of the payloads that the commit only refers to.</summary>
    private static long LargeBytesOf(IReadOnlyList<Message> messages)
    {
        var bytes = 0L;
        for (var at = 0; at < messages.Count; at++)
        {
            bytes += messages[at].IsLarge ? messages[at].Payload.Length : 0;
        }

        return bytes;
    }

    private static long BytesOf(IReadOnlyList<Message> messages)
    {
        var bytes = 0L;
        for (var at = 0; at < messages.Count; at++)
        {
            bytes +=
                MessageBytes
                + (messages[at].IsLarge ? 0 : messages[at].Payload.Length)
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
        var index = call.Batch is null && baggage is null ? _index : Index;
        if (index?.Savepoint?.Begin(Buffered, Messages.Count) == false)
        {
            return;
        }

        IsReadOnly = false;
        index?.Add(batch, batch.OperationCount, baggage);
        Buffered.Append(batch);
        if (messages.Count > 0)
        {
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
        return !IsReadOnly && Index.TryGetValue(key, out var value) ? value is not null : null;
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
                && !Index.Savepoint!.Contains(key)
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
        expected != 0 && Index.TryGetValue(key, out var value) && value is not null
            ? Index.NumberOf(value)
            : 0;

    /// <summary>
    /// Reads a key from the buffered writes. Returns false if the function has not written the key.
    /// </summary>
    public bool TryRead(KvKey key, IBufferWriter<byte> into, out KvRead read)
    {
        DropFailed();
        if (IsReadOnly || !Index.TryGetValue(key, out var value))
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
        read = new KvRead(true, Index.NumberOf(value), value.Length, Index.DeadlineOf(value));
        return true;
    }

    /// <inheritdoc cref="WriteIndex.WrittenIn"/>
    public IEnumerable<KvKey> WrittenIn(KvRange range) => IsReadOnly ? [] : Index.WrittenIn(range);

    /// <inheritdoc cref="WriteIndex.Merge"/>
    public KvPage Merge(List<KvEntry> committed, KvRange range, KvKey? next)
    {
        DropFailed();
        return IsReadOnly ? new KvPage(committed, next) : Index.Merge(committed, range, next);
    }

    /// <summary>
    /// Returns the buffered writes and, if the function runs for an event, the event's completion. A
    /// further call removes all operations that were appended to the result.
    /// </summary>
    public Commit Complete(in FunctionCall attempt)
    {
        if (_completed is { } mark)
        {
            Buffered.ResetTo(mark);
            return Buffered;
        }

        DropFailed();
        Buffered.Ownership = attempt.Lane?.Partition.Ownership;
        if (attempt is { Lane: { } batched, Invocation.Batch: { } batch })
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
        else if (attempt is { Lane: { } lane, Pending: { } pending })
        {
            Buffered.Complete(lane.Utf8Function, pending.State, pending.Position);
        }
        else if (attempt.Invocation.Batch?.Succeeded(0) != false)
        {
            attempt.Claim?.Complete(Buffered);
        }

        _completed = Buffered.Mark();
        return Buffered;
    }

    /// <summary>Removes the writes of an event that failed within a batch of events.</summary>
    private void DropFailed()
    {
        if (!IsReadOnly)
        {
            _index?.DropFailed(Buffered, _messages);
        }
    }

    private static IEnumerable<Message> From(Baggage sender, IEnumerable<Message> messages) =>
        messages.Select(message => message with { SenderBaggage = sender });
}
