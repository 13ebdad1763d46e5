using System.Runtime.InteropServices;

namespace Waverless.Wasm.Native;

/// <summary>Frees the signal stack that .NET has given a thread, once Wasmtime has replaced it.</summary>
/// <remarks>
/// When a thread ends, .NET frees its signal stack only if the thread still uses it. Each thread that has run
/// a guest would leave two mappings behind, and Linux allows a process 65,530 by default.
/// </remarks>
[StructLayout(LayoutKind.Sequential)]
internal readonly unsafe partial struct SignalStack
{
    [ThreadStatic]
    private static bool t_isSettled;

    // The fields of stack_t.
    private readonly nint _start;
    private readonly int _flags;
    private readonly nuint _length;

    /// <summary>Call before native code that can run a guest. Empty if nothing needs freeing.</summary>
    internal static SignalStack Remember() => t_isSettled ? default : Find();

    /// <summary>Call after the native code has returned.</summary>
    internal void FreeIfReplaced()
    {
        if (_start != 0)
        {
            Free();
        }
    }

    private static SignalStack Find()
    {
        var stack = default(SignalStack);

        // Only .NET registers its guard page as a part of the stack, so that a write to its start fails.
        // Other owners free their stacks themselves.
        t_isSettled =
            !OperatingSystem.IsLinux()
            || Exchange(null, &stack) != 0
            || stack._flags != 0
            || Exchange(null, (SignalStack*)stack._start) == 0;
        return t_isSettled ? default : stack;
    }

    [LibraryImport("libc", EntryPoint = "sigaltstack")]
    private static partial int Exchange(SignalStack* next, SignalStack* previous);

    [LibraryImport("libc", EntryPoint = "munmap")]
    private static partial int Unmap(nint start, nuint length);

    private void Free()
    {
        var current = default(SignalStack);
        if (Exchange(null, &current) == 0 && current._start != _start)
        {
            t_isSettled = true;
            _ = Unmap(_start, _length);
        }
    }
}
