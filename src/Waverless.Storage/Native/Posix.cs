using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Waverless.Storage.Native;

/// <summary>Functions of the C library on Linux and macOS for which .NET has no equivalent.</summary>
internal static partial class Posix
{
    public const string Library = "libc";

    public const int AccessDenied = 13;

    // Registers the resolver before the first call.
    static Posix() => NativeLibraryResolver.EnsureRegistered();

    public static int WouldBlock => OperatingSystem.IsMacOS() ? 35 : 11;

    public static int QuotaExceeded => OperatingSystem.IsMacOS() ? 69 : 122;

    private static int CloseOnExec => OperatingSystem.IsMacOS() ? 0x100_0000 : 0x8_0000;

    /// <summary>Opens an existing file or folder. Unlike .NET, this method takes no lock.</summary>
    /// <exception cref="IOException">The path cannot be opened.</exception>
    public static SafeFileHandle Open(string path, bool canWrite) =>
        open(path, CloseOnExec | (canWrite ? 2 : 0)) is >= 0 and var descriptor
            ? new SafeFileHandle(descriptor, ownsHandle: true)
            : throw Failure($"{path} could not be opened");

    /// <summary>Returns the exception for the error of the last call.</summary>
    public static IOException Failure(string what)
    {
        var error = Marshal.GetLastPInvokeError();
        return new IOException($"{what}: {Marshal.GetPInvokeErrorMessage(error)}.", error);
    }

    [LibraryImport(Library, SetLastError = true)]
    public static partial int fsync(SafeFileHandle file);

    [LibraryImport(Library, SetLastError = true)]
    public static partial int fcntl(SafeFileHandle file, int command);

    [LibraryImport(Library, SetLastError = true)]
    public static partial int flock(SafeFileHandle file, int operation);

    [LibraryImport(Library, SetLastError = true)]
    public static partial int lockf(SafeFileHandle file, int command, nint length);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int link(string file, string name);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int sysctlbyname(
        string name,
        Span<byte> value,
        ref nuint length,
        nint newValue,
        nuint newLength
    );

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int statx(
        int folder,
        string path,
        int flags,
        uint mask,
        Span<byte> status
    );

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int open(string path, int flags);
}
