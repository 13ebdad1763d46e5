using Waverless.Wasm.Binary;

namespace Waverless.Wasm.Modules;

/// <summary>What a module allocates in Wasmtime's garbage-collected heap.</summary>
internal enum HeapUse
{
    None,
    Exceptions,
    Objects,
}

/// <summary>Divides <c>limits: memory</c> between the memories of an instance and its heap.</summary>
/// <remarks>The shares are fixed, because Wasmtime's C API does not report the size of the heap.</remarks>
internal readonly record struct GuestMemoryBudget(long MemoryBytes, long HeapBytes)
{
    private const long ExceptionBytesMax = 1 << 20;

    internal static GuestMemoryBudget Of(HeapUse use, long limit)
    {
        var heap = use switch
        {
            HeapUse.None => 0,
            HeapUse.Exceptions => Math.Clamp(limit / 16, SizeLimits.PageBytes, ExceptionBytesMax),
            _ => limit / 2,
        };
        return new(limit - heap, heap);
    }
}
