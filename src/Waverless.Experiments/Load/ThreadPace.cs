using System.Runtime.InteropServices;

namespace Waverless.Experiments.Load;

/// <summary>
/// Sleeps with a precision of about 50 µs where the system supports it. The runtime's own sleep has
/// a resolution of 1 ms, which would distort the latency of fast functions.
/// </summary>
internal sealed partial class ThreadPace(TimeProvider time) : IPace
{
    private const long NanosecondsPerSecond = 1_000_000_000;

    /// <summary>
    /// Maximum length of a single sleep. Longer waits are split, so that clock drift is corrected.
    /// </summary>
    private static readonly TimeSpan MaxSleepDuration = TimeSpan.FromMilliseconds(200);

    private static readonly ManualResetEventSlim Never = new();

    public void WaitUntil(long timestamp)
    {
        while (
            time.GetElapsedTime(time.GetTimestamp(), timestamp) is var left && left > TimeSpan.Zero
        )
        {
            Sleep(left < MaxSleepDuration ? left : MaxSleepDuration);
        }
    }

    private static void Sleep(TimeSpan time)
    {
        if (OperatingSystem.IsWindows())
        {
            Never.Wait(time > TimeSpan.FromMilliseconds(2) ? 1 : 0);
            return;
        }

        var nanoseconds = (long)time.TotalNanoseconds;
        var wanted = new TimeSpec(
            (nint)(nanoseconds / NanosecondsPerSecond),
            (nint)(nanoseconds % NanosecondsPerSecond)
        );
        _ = NanoSleep(wanted, 0);
    }

    [LibraryImport("libc", EntryPoint = "nanosleep")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int NanoSleep(in TimeSpec wanted, nint rest);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
