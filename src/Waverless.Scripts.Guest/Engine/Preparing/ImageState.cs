using System.Runtime.InteropServices;

namespace Waverless.Scripts.Engine;

/// <summary>Brings the sandbox into the state in which the host takes an image.</summary>
internal static unsafe class ImageState
{
    private const int ArenaBytes = 1 << 20;

    /// <summary>Up to this size, <c>malloc</c> has a list of free blocks for every multiple of 8.</summary>
    private const int SmallBytes = 256;

    public static void Settle()
    {
        FunctionCall.Current = null;
        Scheduler.Reset();

        // Random.Shared creates a generator with a new seed at its next use.
        Mono.CoreType("System.Random+ThreadSafeRandom")
            .GetField("t_random", Mono.Declared)!
            .SetValue(null, null);

        // A call that starts with an empty nursery rarely needs a collection.
        GC.Collect(0);
        FillGaps();
    }

    /// <summary>
    /// Allocates the gaps in the native heap, which <c>malloc</c> prefers. Later allocations are then
    /// adjacent, so the host has fewer pages to store and to restore.
    /// </summary>
    private static void FillGaps()
    {
        for (var size = ArenaBytes / 16; size >= 16; size -= size > SmallBytes ? size / 2 : 8)
        {
            var arena = (nuint)NativeMemory.Alloc(ArenaBytes);
            NativeMemory.Free((void*)arena);
            void* block;
            do
            {
                block = NativeMemory.Alloc((nuint)size - sizeof(int));
            } while ((nuint)block - arena >= ArenaBytes);
            NativeMemory.Free(block);
        }
    }
}
