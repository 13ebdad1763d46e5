using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>Implements <c>wall-clock</c> and <c>system-clock</c> with the node's clock.</summary>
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

    internal static void DeclareSystem(WitInterface wit)
    {
        wit.Type("instant", "record { seconds: s64, nanoseconds: u32 }");
        wit.Function("now", "() -> instant", (guest, _) => ToValue(guest.App.Time.GetUtcNow()));
        wit.Function("get-resolution", "() -> u64", (_, _) => TimeSpan.NanosecondsPerTick);
    }

    internal static WitValue ToValue(DateTimeOffset time)
    {
        var ticks = Math.Max(0, (time - DateTimeOffset.UnixEpoch).Ticks);
        var (seconds, rest) = Math.DivRem(ticks, TimeSpan.TicksPerSecond);
        return WitValue.Record(seconds, rest * TimeSpan.NanosecondsPerTick);
    }
}
