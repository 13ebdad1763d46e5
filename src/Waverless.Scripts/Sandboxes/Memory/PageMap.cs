using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Waverless.Wasm.Engine;

namespace Waverless.Scripts.Sandboxes;

/// <summary>Asks Linux which pages of a private mapping have memory of their own. Thread-safe.</summary>
/// <remarks>Every page that was written is among them, regardless of the code that wrote it.</remarks>
internal static unsafe partial class PageMap
{
    private const ulong PresentOrSwapped = 3UL << 62;
    private const ulong FromFile = 1UL << 61;
    private const int EntriesPerRead = 4_096;
    private const uint CloseOnExec = 1;

    private static readonly SafeFileHandle? Entries = OperatingSystem.IsLinux() ? Open() : null;

    public static bool IsAvailable => Entries is not null;

    /// <summary>Creates a file in memory. Returns null if the system cannot do that.</summary>
    public static SafeFileHandle? CreateFile()
    {
        try
        {
            return
                OperatingSystem.IsLinux()
                && CreateMemoryFile("waverless-script\0"u8, CloseOnExec) is >= 0 and var descriptor
                ? new(descriptor, ownsHandle: true)
                : null;
        }
        catch (EntryPointNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Adds the numbers of the private pages. Returns false if they are unknown.</summary>
    public static bool TryFind(nint start, int pages, List<int> found) =>
        Entries is not null && TryFind(Entries, start, pages, found);

    [SkipLocalsInit]
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool TryFind(SafeFileHandle file, nint start, int pages, List<int> found)
    {
        var entries = stackalloc ulong[EntriesPerRead];
        for (var first = 0; first < pages; first += EntriesPerRead)
        {
            var count = Math.Min(EntriesPerRead, pages - first);
            var offset = ((start / ImagePages.PageBytes) + first) * sizeof(ulong);
            if (
                Read((int)file.DangerousGetHandle(), entries, count * sizeof(ulong), offset)
                != count * sizeof(ulong)
            )
            {
                return false;
            }

            for (var index = 0; index < count; index++)
            {
                if ((entries[index] & PresentOrSwapped) != 0 && (entries[index] & FromFile) == 0)
                {
                    found.Add(first + index);
                }
            }
        }

        return true;
    }

    private static SafeFileHandle? Open()
    {
        SafeFileHandle? entries = null;
        try
        {
            entries = File.OpenHandle("/proc/self/pagemap", share: FileShare.ReadWrite);
            if (IsAccurate(entries))
            {
                return entries;
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Some containers have no page map. Sandboxes then compare all pages.
        }

        entries?.Dispose();
        return null;
    }

    /// <summary>Tests the page map, because emulators can return that of another address space.</summary>
    private static bool IsAccurate(SafeFileHandle entries)
    {
        using var file = CreateFile();
        if (file is null)
        {
            return false;
        }

        var page = ImagePages.PageBytes;
        var half = 3 * page;
        RandomAccess.SetLength(file, half);
        var start = AddressSpace.Reserve((nuint)half * 2);
        if (start == 0)
        {
            return false;
        }

        try
        {
            HugePages.Avoid(start, (nuint)half * 2);
            if (
                !AddressSpace.TryMapCopy(start, (nuint)half, (int)file.DangerousGetHandle())
                || !AddressSpace.TryAllow(start + half, (nuint)half)
            )
            {
                return false;
            }

            var bytes = (byte*)start;
            bytes[page] = bytes[half + page] = (byte)(bytes[0] + 1);
            List<int> found = [];
            return TryFind(entries, start, 6, found) && found is [1, 4];
        }
        finally
        {
            AddressSpace.Release(start, (nuint)half * 2);
        }
    }

    [LibraryImport("libc", EntryPoint = "memfd_create")]
    private static partial int CreateMemoryFile(ReadOnlySpan<byte> name, uint flags);

    [LibraryImport("libc", EntryPoint = "pread")]
    private static partial nint Read(int descriptor, ulong* into, nint bytes, nint offset);
}
