using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Waverless.Storage.Native;

/// <summary>
/// A monotonic clock that also advances while the machine is suspended. Leases need both
/// properties.
/// </summary>
internal static partial class SuspendAwareClock
{
    private const int BootTimeLinux = 7;
    private const int MonotonicRawMac = 4;

    /// <summary>Time since an unspecified moment.</summary>
    public static TimeSpan Now
    {
        get
        {
            var clock = OperatingSystem.IsMacOS() ? MonotonicRawMac : BootTimeLinux;
            if (
                (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS())
                && GetTime(clock, out var time) == 0
            )
            {
                return new TimeSpan(
                    (time.Seconds * TimeSpan.TicksPerSecond)
                        + (time.Nanoseconds / TimeSpan.NanosecondsPerTick)
                );
            }

            // On Windows, Stopwatch keeps advancing while the machine is suspended.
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
