using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Host;

/// <summary>
/// Entry points that native code calls. They catch all exceptions, because an exception that
/// reached native code would end the process.
/// </summary>
internal static unsafe class HostEntry
{
    /// <summary>
    /// Runs the host function with the index <paramref name="function"/>. Returns a trap, or 0 if
    /// the function succeeded.
    /// </summary>
    [UnmanagedCallersOnly]
    [SuppressMessage("Design", "CA1031", Justification = "Exceptions must not reach native code.")]
    internal static nint Call(nint function, nint caller, RawValue* values, nuint count)
    {
        GuestContext? guest = null;
        try
        {
            guest = GuestOf(caller, out var context);
            guest.EnterHost(caller, context);
            return HostFunctions.All[(int)function].Run(guest, new(values, (int)count));
        }
        catch (Exception e)
        {
            RecordFailure(guest, e);
            return NewTrap();
        }
    }

    /// <summary>
    /// Called once per epoch while a guest is running. Lets other guests use the processor and
    /// checks the deadline and cancellation. Returns an error, or 0 if the guest may continue.
    /// </summary>
    [UnmanagedCallersOnly]
    [SuppressMessage("Design", "CA1031", Justification = "Exceptions must not reach native code.")]
    internal static nint OnEpoch(nint context, nint state, ulong* ticksUntilNext, byte* kind)
    {
        GuestContext? guest = null;
        try
        {
            guest = GuestContext.From(state);
            *ticksUntilNext = 1;
            EndSlice(guest);
            return 0;
        }
        catch (Exception e)
        {
            RecordFailure(guest, e);
            return NewError();
        }
    }

    /// <summary>Lets other guests use the processor. Throws at the deadline and on cancellation.</summary>
    internal static void EndSlice(GuestContext guest)
    {
        guest.Host.Yield();
        GuestResponse.WhileBusy(guest);
        guest.ThrowIfInterrupted();
    }

    /// <summary>
    /// Records the failure of a host call. Also handles exceptions whose <c>Message</c> property
    /// throws.
    /// </summary>
    [SuppressMessage("Design", "CA1031", Justification = "Exceptions must not reach native code.")]
    internal static void RecordFailure(GuestContext? guest, Exception reason)
    {
        try
        {
            guest?.Fail(reason);
        }
        catch (Exception)
        {
            guest?.FailWithoutReason();
        }
    }

    // The JIT does not inline native calls in a try block. Here they are plain calls without a transition.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static GuestContext GuestOf(nint caller, out nint context)
    {
        context = InstanceNative.CallerContext(caller);
        return GuestContext.From(StoreNative.State(context));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    internal static nint NewTrap()
    {
        // The trap's message is never read, because the actual failure is stored in the GuestContext.
        var message = "host"u8;
        fixed (byte* text = message)
        {
            return TrapNative.New(text, (nuint)message.Length);
        }
    }

    internal static nint NewError()
    {
        fixed (byte* text = "host\0"u8)
        {
            return TrapNative.NewError(text);
        }
    }
}
