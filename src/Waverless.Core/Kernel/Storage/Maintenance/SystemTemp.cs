namespace Waverless.Maintenance;

/// <summary>Creates temporary files and folders that only the current user can access.</summary>
internal static class SystemTemp
{
    /// <summary>Name of the environment variable that selects the temporary folder.</summary>
    public static string Variable => OperatingSystem.IsWindows() ? "TMP" : "TMPDIR";

    /// <exception cref="IOException">The temporary folder is missing or read-only.</exception>
    public static DirectoryInfo CreateFolder(string prefix) =>
        Create(() => Directory.CreateTempSubdirectory(prefix));

    /// <summary>Creates a file that disappears when it is closed, even if the process is killed.</summary>
    /// <exception cref="IOException">The temporary folder is missing or read-only.</exception>
    public static FileStream CreateFile(int bufferBytes)
    {
        var file = new FileStream(
            Create(Path.GetTempFileName),
            FileMode.Open,
            FileAccess.ReadWrite,
            FileShare.None,
            bufferBytes,
            OperatingSystem.IsWindows() ? FileOptions.DeleteOnClose : FileOptions.None
        );
        if (!OperatingSystem.IsWindows())
        {
            File.Delete(file.Name);
        }

        return file;
    }

    private static T Create<T>(Func<T> create)
    {
        try
        {
            return create();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException(
                $"The temporary folder {Path.GetTempPath()} cannot be used. Set {Variable} to a writable "
                    + $"folder. {e.Message}",
                e
            );
        }
    }
}
