using System.Buffers;
using Waverless.Concurrency;

namespace Waverless.Wasm.Instances;

/// <summary>
/// A buffer that grows up to a maximum size. Invocations reuse the buffer. Between invocations, the
/// buffer keeps its memory only if the capacity is at most <see cref="BytesKept"/>.
/// </summary>
/// <param name="bytesMax">Maximum number of bytes.</param>
/// <param name="refuse">Creates the exception that is thrown if the maximum is exceeded.</param>
internal sealed class ByteBuffer(int bytesMax, Func<Exception> refuse) : IBufferWriter<byte>
{
    /// <summary>Maximum capacity that <see cref="Clear"/> keeps.</summary>
    internal const int BytesKept = 64 << 10;

    private const int PooledBytesMax = 2 << 20;

    // The shared pool would keep 4 MiB for each guest thread. This one keeps a sixteenth of the heap at most.
    private static readonly ArrayPool<byte> Pool = ArrayPool<byte>.Create(
        PooledBytesMax,
        (int)
            Math.Clamp(
                MemoryBudget.OfProcess.HeapBytes / 16 / (2 * PooledBytesMax),
                1,
                4 * Environment.ProcessorCount
            )
    );

    private byte[] _bytes = [];
    private int _heldBytes;

    /// <summary>Counts a capacity above <see cref="BytesKept"/>. Null if it is not counted.</summary>
    internal GuestAccount? Account { get; set; }

    internal int Length { get; private set; }

    internal ReadOnlySpan<byte> Written => _bytes.AsSpan(0, Length);

    internal ReadOnlyMemory<byte> Memory => _bytes.AsMemory(0, Length);

    internal void Write(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(GetSpan(bytes.Length));
        Advance(bytes.Length);
    }

    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, _bytes.Length - Length);
        if (Length + count > bytesMax)
        {
            throw refuse();
        }

        Length += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsMemory(Length);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsSpan(Length);
    }

    internal void Truncate(int length) => Length = length;

    internal void Clear()
    {
        Length = 0;
        if (_bytes.Length > BytesKept)
        {
            Replace([]);
        }
    }

    private void Reserve(int sizeHint)
    {
        var needed = (long)Length + Math.Max(sizeHint, 1);
        if (needed <= _bytes.Length)
        {
            return;
        }

        // Allows one byte more than the maximum, because a writer may request space that it does
        // not use.
        if (needed - 1 > bytesMax)
        {
            throw refuse();
        }

        var capacity = Math.Clamp(Math.Max(needed, _bytes.Length * 2L), 256, bytesMax + 1L);
        var held = capacity > BytesKept ? (int)capacity : 0;
        Account?.Hold(held);
        var larger = IsPooled((int)capacity)
            ? Pool.Rent((int)capacity)
            : GC.AllocateUninitializedArray<byte>((int)capacity);
        Written.CopyTo(larger);
        Replace(larger);
        _heldBytes = held;
    }

    private void Replace(byte[] bytes)
    {
        if (IsPooled(_bytes.Length))
        {
            Pool.Return(_bytes);
        }

        Account?.Hold(-_heldBytes);
        (_bytes, _heldBytes) = (bytes, 0);
    }

    /// <summary>
    /// Returns whether arrays of this length are rented from the pool. Allocating large arrays is
    /// expensive, because they must be cleared and cause full garbage collections. Arrays above
    /// <see cref="PooledBytesMax"/> are not pooled, because the pool would retain too much memory.
    /// </summary>
    private static bool IsPooled(int length) => length is > BytesKept and <= PooledBytesMax;
}
