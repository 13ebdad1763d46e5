using System.Runtime.InteropServices;

namespace Waverless.Storage.Native;

/// <summary>Gives a file a second name.</summary>
internal static partial class HardLink
{
    /// <summary>Links a file, or copies it durably if the file system cannot link it.</summary>
    /// <exception cref="IOException">The file is missing, or cannot be copied.</exception>
    public static void CreateOrCopy(string file, string link)
    {
        var isLinked = OperatingSystem.IsWindows()
            ? CreateHardLinkW(link, file, 0) != 0
            : Posix.link(file, link) == 0;
        if (!isLinked)
        {
            File.Copy(file, link);
            using var copy = File.OpenHandle(link, FileMode.Open, FileAccess.Write);
            RandomAccess.FlushToDisk(copy);
        }
    }

    [LibraryImport("kernel32", StringMarshalling = StringMarshalling.Utf16)]
    private static partial int CreateHardLinkW(string link, string file, nint security);
}
