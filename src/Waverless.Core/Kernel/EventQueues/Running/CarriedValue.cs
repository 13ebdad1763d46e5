using System.Buffers;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// The value of an event's key, sent with the event to the node that runs the function. It saves a
/// network call if the function reads that key first. The commit validates this read like any
/// other. Later reads ignore the value, because it may be stale by then.
/// </summary>
/// <param name="key">The key, as stored by the partition's owner.</param>
/// <param name="read">Result of the owner's read.</param>
/// <param name="value">The value. Empty if the key no longer exists.</param>
internal sealed class CarriedValue(KvKey key, KvRead read, ReadOnlyMemory<byte> value)
{
    /// <summary>
    /// Maximum size in bytes of a value that is sent with an event to another node.
    /// </summary>
    /// <remarks>
    /// The limit keeps the cost low if the function never reads the value: at 1 GB/s, sending the
    /// largest value takes about one round trip. The limit also bounds memory use, because at most 32
    /// events per function and partition run remotely at once.
    /// </remarks>
    public const int BytesMax = 256 * 1024;

    private int _isConsumed;

    public int Length => value.Length;

    /// <summary>Whether the function has read the value.</summary>
    public bool WasRead { get; private set; }

    /// <summary>
    /// Returns the value that was sent with the event, if this is the function's first request and
    /// <paramref name="asked"/> is the event's key. Otherwise, returns null, and the caller must read
    /// the key from the partition's owner.
    /// </summary>
    public KvRead? Take(KvKey asked, IBufferWriter<byte> into)
    {
        if (Interlocked.Exchange(ref _isConsumed, 1) != 0 || !asked.Equals(key))
        {
            return null;
        }

        WasRead = true;
        into.Write(value.Span);
        return read;
    }

    /// <summary>
    /// Discards the value, so that all further reads go to the partition's owner.
    /// </summary>
    public void Drop() => Volatile.Write(ref _isConsumed, 1);
}
