using System.Runtime.InteropServices;

namespace Waverless.Scripts.Sandboxes;

/// <summary>Reads the processor time of the calling thread, in user and kernel mode.</summary>
/// <remarks>Windows counts in ticks of about 16 ms, so only sums of many short steps are accurate.</remarks>
internal static unsafe partial class ThreadClock
{
    private const int LinuxClock = 3;
    private const int MacClock = 16;
    private const nint CurrentThread = -2;

    public static TimeSpan Now
    {
        get
        {
            var parts = stackalloc long[4];
            if (OperatingSystem.IsWindows())
            {
                _ = GetThreadTimes(CurrentThread, parts, parts + 1, parts + 2, parts + 3);
                return new(parts[2] + parts[3]);
            }

            _ = GetTime(OperatingSystem.IsMacOS() ? MacClock : LinuxClock, parts);
            return new(
                (parts[0] * TimeSpan.TicksPerSecond) + (parts[1] / TimeSpan.NanosecondsPerTick)
            );
        }
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, long* secondsAndNanoseconds);

    [LibraryImport("kernel32", EntryPoint = "GetThreadTimes")]
    private static partial int GetThreadTimes(
        nint thread,
        long* created,
        long* exited,
        long* kernel,
        long* user
    );
}
