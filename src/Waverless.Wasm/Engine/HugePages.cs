using System.Buffers;
using System.Runtime.InteropServices;

namespace Waverless.Wasm.Engine;

/// <summary>
/// Copies large payloads into huge pages. With small pages, the page faults of a new instance take several
/// times as long as the copy.
/// </summary>
internal static unsafe partial class HugePages
{
    private const uint PageBytes = 2 << 20;
    private const int PayloadBytesMin = 8 << 20;
    private const int UseHugePages = 14;
    private const int UseSmallPages = 15;

    private static bool? _isOnRequest;

    /// <summary>Copies bytes to a range of a guest's memory that has the same length.</summary>
    internal static void Copy(in ReadOnlySequence<byte> from, Span<byte> to)
    {
        if (to.Length < PayloadBytesMin || !(_isOnRequest ??= IsOnRequest()))
        {
            from.CopyTo(to);
            return;
        }

        fixed (byte* bytes = to)
        {
            var start = ((nuint)bytes + PageBytes - 1) / PageBytes * PageBytes;
            var length = ((nuint)(bytes + to.Length) - start) / PageBytes * PageBytes;
            _ = Advise(start, length, UseHugePages);
            from.CopyTo(to);

            // The advice would outlast the instance, and waste memory in the next one.
            _ = Advise(start, length, UseSmallPages);
        }
    }

    /// <summary>Keeps Linux from using huge pages for a range.</summary>
    internal static void Avoid(nint address, nuint bytes)
    {
        if (OperatingSystem.IsLinux())
        {
            _ = Advise((nuint)address, bytes, UseSmallPages);
        }
    }

    /// <summary>Returns whether Linux uses huge pages, but only for ranges that ask for them.</summary>
    private static bool IsOnRequest()
    {
        try
        {
            return OperatingSystem.IsLinux()
                && File.ReadAllText("/sys/kernel/mm/transparent_hugepage/enabled")
                    .Contains("[madvise]", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nuint address, nuint length, int advice);
}
