using System.Runtime.InteropServices;

namespace Waverless.Storage.Native;

/// <summary>
/// Syncs the file names in a folder to disk. Without this, a power failure can undo a completed
/// rename. Does nothing on Windows, where it is not necessary.
/// </summary>
internal static partial class FolderSync
{
    public const string Library = "libc";

    private const int ReadOnly = 0;

    /// <summary>Syncs the file names in a folder to disk.</summary>
    /// <exception cref="IOException">The sync failed.</exception>
    public static void Flush(string folder)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        NativeLibraryResolver.EnsureRegistered();
        var descriptor = open(folder, ReadOnly);
        if (descriptor < 0)
        {
            throw Failure(folder);
        }

        try
        {
            if (fsync(descriptor) != 0)
            {
                throw Failure(folder);
            }
        }
        finally
        {
            _ = close(descriptor);
        }
    }

    private static IOException Failure(string folder) =>
        new(
            $"The folder {folder} could not be synced to disk: {Marshal.GetLastPInvokeErrorMessage()}."
        );

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int open(string path, int flags);

    [LibraryImport(Library, SetLastError = true)]
    private static partial int fsync(int descriptor);

    [LibraryImport(Library)]
    private static partial int close(int descriptor);
}
