using Microsoft.Extensions.Logging;
using Waverless.Wasm.Platform;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Imports;

/// <summary>Imported functions for results, failures, the log, time and random numbers.</summary>
internal static class ControlImports
{
    private const int DeadlineClock = 2;

    internal static long ReadResult(ref ImportCall call) =>
        call.Result.IsPending
            ? call.Return()
            : throw PlatformException.InvalidState(
                "No result is waiting. Call result_read right after a result that did not fit."
            );

    internal static long ReadError(ref ImportCall call)
    {
        var failures = GuestFailures.Of(call.Guest);
        failures.MarkLatestHandled();
        return call.Return(failures.Latest?.Message);
    }

    internal static long Fail(ref ImportCall call)
    {
        var failures = GuestFailures.Of(call.Guest);
        throw failures.Stop(
            failures.ToResult(
                (PlatformError)call.I32(),
                GuestArguments.Excerpt(call.Bytes()),
                call.I64()
            )
        );
    }

    internal static long Log(ref ImportCall call)
    {
        var level = (LogLevel)
            GuestArguments.InRange(call.I32(), 0, (int)LogLevel.Critical, "level");
        call.Guest.Host.Log(level, GuestArguments.Excerpt(call.Bytes()));
        return 0;
    }

    internal static long Now(ref ImportCall call)
    {
        var clock = (uint)GuestArguments.InRange(call.I32(), 0, DeadlineClock, "clock");
        return clock == DeadlineClock
            ? long.CreateSaturating(GuestFacts.Remaining(call.Guest).TotalNanoseconds)
            : (long)WasiClock.Now(call.Guest, clock)!.Value;
    }

    internal static long FillRandom(ref ImportCall call)
    {
        WasiRandom.Fill(call.Guest, call.Bytes());
        return 0;
    }

    internal static long Sleep(ref ImportCall call)
    {
        var nanoseconds = GuestArguments.InRange(call.I64(), 0, long.MaxValue, "duration");
        var wanted = TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick);
        var time = call.Guest.App.Time;
        var start = time.GetTimestamp();
        for (var left = wanted; left > TimeSpan.Zero; left = wanted - time.GetElapsedTime(start))
        {
            // Timers round down to milliseconds, which would make the end of the wait a busy loop.
            WasiPoll.Wait(
                call.Guest,
                null,
                TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds))
            );
            call.Guest.ThrowIfInterrupted();
        }

        return 0;
    }
}
