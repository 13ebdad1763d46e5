using System.Runtime.InteropServices;

namespace Waverless.Diagnostics;

/// <summary>Sets options of glibc's allocator for the process, unless the user has set the option.</summary>
internal static class NativeAllocator
{
    private const int TrimThreshold = -1;
    private const int MapThreshold = -3;
    private const int ArenasMax = -8;
    private const int InitialThresholdBytes = 128 << 10;

    public static void LimitArenas(int count) =>
        Set(ArenasMax, count, "MALLOC_ARENA_MAX", "arena_max");

    /// <summary>Makes the allocator return large blocks to the system as soon as they are freed.</summary>
    /// <remarks>By default, the thresholds rise, and the arena of each thread keeps its blocks.</remarks>
    public static void ReturnLargeBlocks()
    {
        Set(MapThreshold, InitialThresholdBytes, "MALLOC_MMAP_THRESHOLD_", "mmap_threshold");
        Set(TrimThreshold, InitialThresholdBytes, "MALLOC_TRIM_THRESHOLD_", "trim_threshold");
    }

    private static unsafe void Set(int option, int value, string variable, string tunable)
    {
        var tunables = Environment.GetEnvironmentVariable("GLIBC_TUNABLES") ?? "";
        if (
            OperatingSystem.IsLinux()
            && Environment.GetEnvironmentVariable(variable) is null
            && !tunables.Contains($"glibc.malloc.{tunable}=", StringComparison.Ordinal)
            && NativeLibrary.TryGetExport(
                NativeLibrary.GetMainProgramHandle(),
                "mallopt",
                out var set
            )
        )
        {
            _ = ((delegate* unmanaged<int, int, int>)set)(option, value);
        }
    }
}
