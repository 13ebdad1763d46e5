namespace Waverless.Hosting;

/// <summary>
/// Marks the folders of running processes whose data is in a database, so that the folders that
/// killed processes have left can be deleted.
/// </summary>
internal static class DisposableFolder
{
    private const string Names = "waverless-*";
    private const string ClaimFile = "IN-USE";

    /// <summary>Marks a folder as used until the result is disposed.</summary>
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
        foreach (var folder in Directory.EnumerateDirectories(parent, Names))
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
