using System.Runtime.InteropServices;

namespace Waverless.Wasm.Native;

/// <summary>Keeps <see cref="DivideByZeroException"/> catchable in a process that uses Wasmtime.</summary>
/// <remarks>
/// Wasmtime handles SIGFPE on the thread's small signal stack, and passes the host's faults on to .NET.
/// Exception handling and the catch block would then run on that stack, and overflow it.
/// </remarks>
internal static unsafe partial class DivisionSignal
{
    private const int Number = 8;
    private const int OnSignalStack = 0x0800_0000;

    /// <summary>Makes the current handler run on the thread's normal stack.</summary>
    internal static void UseNormalStack()
    {
        // Other processors do not signal a division by zero.
        if (
            !OperatingSystem.IsLinux()
            || RuntimeInformation.ProcessArchitecture != Architecture.X64
        )
        {
            return;
        }

        var action = default(SignalAction);
        if (Exchange(Number, null, &action) == 0 && (action.Flags & OnSignalStack) != 0)
        {
            action.Flags &= ~OnSignalStack;
            _ = Exchange(Number, &action, null);
        }
    }

    [LibraryImport("libc", EntryPoint = "sigaction")]
    private static partial int Exchange(int signal, SignalAction* next, SignalAction* previous);

    /// <summary><c>struct sigaction</c> of glibc and musl.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 152)]
    private struct SignalAction
    {
        [FieldOffset(136)]
        public int Flags;
    }
}
