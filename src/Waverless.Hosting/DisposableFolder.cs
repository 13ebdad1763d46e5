namespace Waverless.Hosting;

/// <summary>
/// Cleans up the local folders of nodes that store their data in a database. A running process marks
/// its folder as in use. If the process is killed, another process can detect and delete the
/// abandoned folder.
/// </summary>
internal static class DisposableFolder
{
    private const string SearchPattern = "waverless-*";
    private const string ClaimFile = "IN-USE";

    /// <summary>Marks a folder as in use until the returned stream is disposed.</summary>
    public static FileStream Claim(string folder) =>
        new(
            Path.Combine(folder, ClaimFile),
            FileMode.OpenOrCreate,
            FileAccess.ReadWrite,
            FileShare.None
        );

    /// <summary>
    /// Deletes the subfolders that were marked by <see cref="Claim"/> and that no process uses
    /// anymore.
    /// </summary>
    public static void DeleteAbandoned(string parent)
    {
        foreach (var folder in Directory.EnumerateDirectories(parent, SearchPattern))
        {
            try
            {
                if (File.Exists(Path.Combine(folder, ClaimFile)))
                {
                    Claim(folder).Dispose();
                    Directory.Delete(folder, recursive: true);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The folder is in use by another process or belongs to another user.
            }
        }
    }
}
