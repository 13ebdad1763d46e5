using System.Buffers;
using System.Runtime.InteropServices;

namespace Waverless.Wasm.Modules;

/// <summary>A temporary buffer, because new large arrays are slow and cause full collections.</summary>
/// <remarks>A very large buffer is native memory, because the array pool would keep it for minutes.</remarks>
internal sealed unsafe class PooledBytes(int length) : MemoryManager<byte>
{
    private const int NativeFrom = 32 << 20;

    private byte[]? _array = length < NativeFrom ? ArrayPool<byte>.Shared.Rent(length) : null;
    private nint _native = length < NativeFrom ? 0 : (nint)NativeMemory.Alloc((nuint)length);

    internal Span<byte> Span =>
        _array is { } array ? array.AsSpan(0, length)
        : _native != 0 ? new((byte*)_native, length)
        : throw new ObjectDisposedException(nameof(PooledBytes));

    public override Span<byte> GetSpan() => Span;

    public override MemoryHandle Pin(int elementIndex = 0) =>
        _array?.AsMemory(elementIndex).Pin() ?? new((byte*)_native + elementIndex);

    public override void Unpin()
    {
        // The handle of an array releases it, and native memory never moves.
    }

    protected override void Dispose(bool disposing)
    {
        NativeMemory.Free((void*)Interlocked.Exchange(ref _native, 0));
        if (Interlocked.Exchange(ref _array, null) is { } array)
        {
            ArrayPool<byte>.Shared.Return(array);
        }
    }
}
