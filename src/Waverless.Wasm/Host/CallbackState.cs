using System.Runtime.InteropServices;

namespace Waverless.Wasm.Host;

/// <summary>Passes an object to a native callback.</summary>
internal static class CallbackState
{
    /// <summary>Returns the state of a callback, which Wasmtime later passes to <see cref="Free"/>.</summary>
    internal static nint Keep(object target) => GCHandle.ToIntPtr(GCHandle.Alloc(target));

    internal static object TargetOf(nint state) => GCHandle.FromIntPtr(state).Target!;

    [UnmanagedCallersOnly]
    internal static void Free(nint state) => GCHandle.FromIntPtr(state).Free();
}
