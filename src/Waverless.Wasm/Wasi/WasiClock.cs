using System.Buffers.Binary;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Wasi;

/// <summary>WASI functions for the node's clocks. Times are in nanoseconds.</summary>
internal static class WasiClock
{
    internal const uint Realtime = 0;
    internal const uint Monotonic = 1;

    private const ulong ResolutionNanoseconds = 100;

    internal static WasiErrno GetResolution(WasiArguments call) =>
        (uint)call.I32(0) > Monotonic
            ? WasiErrno.InvalidArgument
            : Store(call, 1, ResolutionNanoseconds);

    internal static WasiErrno GetTime(WasiArguments call) =>
        Now(call.Guest, (uint)call.I32(0)) is { } now
            ? Store(call, 2, now)
            : WasiErrno.InvalidArgument;

    /// <summary>Returns the time of a clock. Null if the clock does not exist.</summary>
    internal static ulong? Now(GuestContext guest, uint clock)
    {
        var time = guest.App.Time;
        return clock switch
        {
            Realtime => (ulong)(time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks * 100,
            Monotonic => (ulong)(time.GetElapsedTime(0).Ticks + guest.App.ClockOffsetTicks) * 100,
            _ => null,
        };
    }

    private static WasiErrno Store(WasiArguments call, int index, ulong nanoseconds)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(call.Bytes(index, sizeof(ulong)), nanoseconds);
        return WasiErrno.Success;
    }
}
