using Waverless.Binary;
using Waverless.Events;

namespace Waverless.Kv;

public sealed partial class Commit
{
    /// <summary>
    /// Requires that the key's value was written by the commit with revision
    /// <paramref name="number"/>.
    /// </summary>
    public void RequireRevision(ReadOnlySpan<byte> key, ulong number, KeyArea area = KeyArea.Data)
    {
        Begin(CommitTag.RequireRevision, area, key.Length + 16);
        AppendBytes(key);
        AppendNumber(number);
        CountCondition();
    }

    /// <summary>Requires that the key is absent.</summary>
    public void RequireAbsent(ReadOnlySpan<byte> key, KeyArea area = KeyArea.Data)
    {
        Begin(CommitTag.RequireAbsent, area, key.Length + 8);
        AppendBytes(key);
        CountCondition();
    }

    /// <summary>Requires that the key is present.</summary>
    public void RequirePresent(ReadOnlySpan<byte> key, KeyArea area = KeyArea.Data)
    {
        Begin(CommitTag.RequirePresent, area, key.Length + 8);
        AppendBytes(key);
        CountCondition();
    }

    /// <summary>
    /// Requires that no key in the range [from, to) was changed after revision
    /// <paramref name="number"/>.
    /// </summary>
    public void RequireRangeUnchanged(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, ulong number)
    {
        Begin(CommitTag.RequireRangeUnchanged, KeyArea.Data, from.Length + to.Length + 24);
        AppendBytes(from);
        AppendBytes(to);
        AppendNumber(number);
        CountCondition();
    }

    /// <summary>
    /// Requires that the record of an event still exists. If several runs process the same event
    /// concurrently, only the first commit that completes the event takes effect.
    /// </summary>
    /// <param name="function">Name of the function in UTF-8, within the partition's app.</param>
    /// <param name="state">State of the event's record.</param>
    /// <param name="position">Position of the event's record.</param>
    public void RequireEvent(ReadOnlySpan<byte> function, EventState state, EventPosition position)
    {
        AddPosition(CommitTag.RequireEvent, function, state, position);
        CountCondition();
    }

    /// <summary>
    /// Sets the storage quota of the partition. A commit that adds data beyond the quota is
    /// rejected with <see cref="CommitRejection.QuotaExceeded"/>. The quota does not count as a
    /// condition.
    /// </summary>
    /// <param name="bytes">Maximum total size of keys, values and blobs in bytes.</param>
    /// <param name="keys">Maximum number of keys.</param>
    public void Quota(ulong bytes, ulong keys)
    {
        Begin(CommitTag.Quota, KeyArea.Data, 2 * Leb128.BytesMax);
        AppendNumber(bytes);
        AppendNumber(keys);
        ReadsBeforeWrite = true;
    }

    /// <summary>
    /// Sets the maximum number of timers and delayed messages in the partition. A commit that adds
    /// more is rejected. The limit does not count as a condition.
    /// </summary>
    /// <param name="allowed">Maximum number of timers and of delayed messages.</param>
    /// <param name="isReserve">
    /// Whether the limit includes the capacity reserved for triggered functions. If true, the
    /// rejection reason is <see cref="CommitRejection.StorageFull"/>. If false, the reason is
    /// <see cref="CommitRejection.Overloaded"/>.
    /// </param>
    internal void LimitDeferred(DeferredCounts allowed, bool isReserve)
    {
        Begin(CommitTag.DeferredMax, KeyArea.Data, (2 * Leb128.BytesMax) + 1);
        AppendNumber((ulong)allowed.Timers);
        AppendNumber((ulong)allowed.Messages);
        Reserve(1);
        _buffer[_length++] = isReserve ? (byte)1 : (byte)0;
    }

    /// <summary>
    /// Adds the id of the invocation that makes the commit. The store writes this id to the change
    /// log. Does not count as a condition.
    /// </summary>
    /// <param name="invocation">Id of the invocation.</param>
    /// <param name="function">Address of the function in UTF-8.</param>
    internal void SetWriter(in HistoryId invocation, ReadOnlySpan<byte> function)
    {
        Begin(CommitTag.Writer, KeyArea.Data, Leb128.BytesMax);
        var bytes =
            Leb128.Length(invocation.Node)
            + Leb128.Length((ulong)invocation.Boot)
            + Leb128.Length(invocation.Number)
            + function.Length;
        AppendNumber((ulong)bytes);
        AppendNumber(invocation.Node);
        AppendNumber((ulong)invocation.Boot);
        AppendNumber(invocation.Number);
        Reserve(function.Length);
        function.CopyTo(_buffer.AsSpan(_length));
        _length += function.Length;
    }

    private void CountCondition()
    {
        ConditionCount++;
        ReadsBeforeWrite = true;
    }
}
