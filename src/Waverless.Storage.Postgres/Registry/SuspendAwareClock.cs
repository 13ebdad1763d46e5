using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Waverless.Storage.Postgres.Registry;

/// <summary>
/// A monotonic clock that also advances while the machine is suspended. Leases need both
/// properties.
/// </summary>
internal static partial class SuspendAwareClock
{
    private const int BootTime = 7;

    /// <summary>Time since an unspecified moment.</summary>
    public static TimeSpan Now
    {
        get
        {
            if (OperatingSystem.IsLinux() && GetTime(BootTime, out var time) == 0)
            {
                return new TimeSpan(
                    (time.Seconds * TimeSpan.TicksPerSecond)
                        + (time.Nanoseconds / TimeSpan.NanosecondsPerTick)
                );
            }

            // On Windows and macOS, Stopwatch keeps advancing while the machine is suspended.
            return Stopwatch.GetElapsedTime(0);
        }
    }

    [SuppressGCTransition]
    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetTime(int clock, out TimeSpec time);

    [StructLayout(LayoutKind.Sequential)]
    private struct TimeSpec
    {
        public nint Seconds;
        public nint Nanoseconds;
    }
}
