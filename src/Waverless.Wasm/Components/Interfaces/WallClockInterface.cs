using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>Implements <c>wasi:clocks/wall-clock</c> with the node's clock.</summary>
internal static class WallClockInterface
{
    internal static void Declare(WitInterface wit)
    {
        wit.Type("datetime", "record { seconds: u64, nanoseconds: u32 }");
        wit.Function("now", "() -> datetime", (guest, _) => ToValue(guest.App.Time.GetUtcNow()));
        wit.Function(
            "resolution",
            "() -> datetime",
            (_, _) => WitValue.Record(0, TimeSpan.NanosecondsPerTick)
        );
    }

    internal static WitValue ToValue(DateTimeOffset time)
    {
        var ticks = Math.Max(0, (time - DateTimeOffset.UnixEpoch).Ticks);
        var (seconds, rest) = Math.DivRem(ticks, TimeSpan.TicksPerSecond);
        return WitValue.Record(seconds, rest * TimeSpan.NanosecondsPerTick);
    }
}
