using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>Implements <c>wasi:clocks/monotonic-clock</c> with the node's clock.</summary>
internal static class MonotonicClockInterface
{
    internal static void Declare(WitInterface wit)
    {
        wit.Use("wasi:io/poll", "pollable");
        wit.Function("now", "() -> u64", (guest, _) => Now(guest));
        wit.Function("resolution", "() -> u64", (_, _) => TimeSpan.NanosecondsPerTick);
        wit.Function(
            "subscribe-instant",
            "(u64) -> pollable",
            (_, arguments) => Pollable.At(arguments[0].U64)
        );
        wit.Function(
            "subscribe-duration",
            "(u64) -> pollable",
            (guest, arguments) => After(guest, arguments[0].U64)
        );

        // The function of 0.2.0-rc-2023-10-18.
        wit.Function(
            "subscribe",
            "(when: u64, absolute: bool) -> pollable",
            (guest, arguments) =>
                arguments[1].Bool ? Pollable.At(arguments[0].U64) : After(guest, arguments[0].U64)
        );
    }

    internal static void DeclareAsync(WitInterface wit)
    {
        wit.Function("now", "() -> u64", (guest, _) => Now(guest));
        wit.Function("get-resolution", "() -> u64", (_, _) => TimeSpan.NanosecondsPerTick);
        wit.AsyncFunction(
            "wait-until",
            "async (u64)",
            (_, arguments, ct) => WaitAsync(arguments[0].U64, ct)
        );
        wit.AsyncFunction(
            "wait-for",
            "async (u64)",
            (guest, arguments, ct) => WaitAsync(InstantAfter(guest, arguments[0].U64), ct)
        );

        static async HostTask<WitValue> WaitAsync(ulong instant, CancellationToken ct) =>
            await EventLoop.Current.Timers.WaitAsync(instant, ct);
    }

    /// <summary>Returns the time in nanoseconds.</summary>
    internal static ulong Now(GuestContext guest) =>
        WasiClock.Now(guest, WasiClock.Monotonic)!.Value;

    private static WitValue After(GuestContext guest, ulong duration) =>
        Pollable.At(InstantAfter(guest, duration));

    private static ulong InstantAfter(GuestContext guest, ulong duration) =>
        ulong.CreateSaturating((UInt128)Now(guest) + duration);
}
