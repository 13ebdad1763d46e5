using System.Buffers;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Value of the key that caused an event. When the event runs on another node, the partition's owner
/// sends the value along. This saves a network call if the function's first request reads that key.
/// The commit validates this read like any other read. Later requests do not use the value, because
/// it could be older than data that the function has already read or written.
/// </summary>
/// <param name="key">The key, as stored by the partition's owner.</param>
/// <param name="read">Result of the owner's read.</param>
/// <param name="value">The value. Empty if the key no longer exists.</param>
internal sealed class CarriedValue(KvKey key, KvRead read, ReadOnlyMemory<byte> value)
{
    /// <summary>
    /// Maximum size in bytes of a value that is sent with an event to another node. At 1 GB/s, sending
    /// this many bytes takes about one round trip, so little time is lost if the function never reads
    /// the value. Memory use is also limited: a partition's owner runs at most 32 events per function
    /// and partition on other nodes at once.
    /// </summary>
    public const int BytesMax = 256 * 1024;

    private int _isOver;

    /// <summary>Whether the function has read the value.</summary>
    public bool WasRead { get; private set; }

    /// <summary>
    /// Returns the value that was sent with the event, if this is the function's first request and
    /// <paramref name="asked"/> is the event's key. Otherwise returns null, and the caller must read
    /// the key from the partition's owner.
    /// </summary>
    public KvRead? Take(KvKey asked, IBufferWriter<byte> into)
    {
        if (Interlocked.Exchange(ref _isOver, 1) != 0 || !asked.Equals(key))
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
    public void Drop() => Volatile.Write(ref _isOver, 1);
}
