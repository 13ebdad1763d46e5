using Waverless.Apps;
using Waverless.Timers;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Wit;

/// <summary>Implements <c>waverless:platform/timers</c>.</summary>
internal static class TimersInterface
{
    internal static void Declare(WitInterface wit)
    {
        wit.Use(PlatformWorld.Types, "failure");
        wit.Use(PlatformWorld.Store, "batch");
        wit.Type("cron", "record { expression: string, zone: option<string> }");
        wit.Type("schedule", "variant { at(u64), after(u64), every(u64), cron(cron) }");
        wit.Type("misfire", "enum { last, skip, all }");
        wit.Type(
            "timer",
            "record { name: string, target: string, payload: list<u8>, schedule: schedule, misfire:"
                + " option<misfire>, overlap: option<bool> }"
        );
        wit.Function(
            "set",
            "(timer: timer, batch: option<borrow<batch>>) -> result<_, failure>",
            Fallible.Write(Set)
        );
        wit.Function(
            "remove",
            "(name: string, batch: option<borrow<batch>>) -> result<_, failure>",
            Fallible.Write(Remove)
        );
    }

    private static WitValue Set(GuestBatch batch, ReadOnlySpan<WitValue> arguments)
    {
        var timer = arguments[0];
        var schedule = ToSchedule(batch.Guest, timer[3].Case, timer[3].Payload) with
        {
            Misfire = GuestArguments.Misfire(timer[4].CaseOrNull()),
            MayOverlap = timer[5].IsTrue(),
        };
        batch.SetTimer(
            new NamedTimer(timer[0].ToText(), timer[1].ToText(), schedule),
            timer[2].Span
        );
        return default;
    }

    private static WitValue Remove(GuestBatch batch, ReadOnlySpan<WitValue> arguments)
    {
        batch.DeleteTimer(arguments[0].ToText());
        return default;
    }

    private static FunctionTimer ToSchedule(GuestContext guest, int kind, WitValue value) =>
        kind switch
        {
            0 => FunctionTimer.Once(GuestArguments.Time(value.ToNumber(), "time")),
            1 => GuestWork.OnceAfter(guest, value.ToNumber()),
            2 => FunctionTimer.Every(GuestArguments.Duration(value.ToNumber(), "interval")),
            _ => FunctionTimer.ByCron(value[0].ToText(), value[1].TextOrNull() ?? "UTC"),
        };
}
