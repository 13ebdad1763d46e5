using System.Buffers;

namespace Waverless.Wasm.Modules;

/// <summary>
/// A buffer for compiled code, rented from the array pool. Compiled code is large. New arrays of that
/// size are slow to zero and cause full garbage collections.
/// </summary>
internal sealed class PooledBytes(int length) : IDisposable
{
    private byte[]? _array = ArrayPool<byte>.Shared.Rent(length);

    internal Span<byte> Span =>
        _array is { } array
            ? array.AsSpan(0, length)
            : throw new ObjectDisposedException(nameof(PooledBytes));

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _array, null) is { } array)
        {
            ArrayPool<byte>.Shared.Return(array);
        }
    }
}
