using Waverless.Processes.Packages;

namespace Waverless.Processes.Checkpoints;

/// <summary>
/// Folder with files that let the processes of one app version start faster. Only the node's user can
/// access the folder, because a checkpoint contains the whole memory of a process, including secrets.
/// </summary>
/// <param name="path">Path of the folder. No other loaded version uses it.</param>
internal sealed class StartFolder(string path)
{
    public string Path => path;

    /// <summary>Folder for the checkpoint.</summary>
    public string Image => System.IO.Path.Combine(path, "image");

    /// <summary>Folder for the class archive of a JVM.</summary>
    public string Classes => System.IO.Path.Combine(path, "classes");

    /// <summary>
    /// Folder for the compile cache of Node.js. A Python app's bytecode is also moved here when the
    /// node stops, and is moved back when the app is loaded again.
    /// </summary>
    public string Compiled => System.IO.Path.Combine(path, "compiled");

    private string TimestampFile => GetPath("date");

    /// <summary>File from which a restored process reads the address to connect to.</summary>
    public string RestoreFile => System.IO.Path.Combine(path, "restore");

    /// <summary>Returns the path of a temporary file or folder.</summary>
    public string GetPath(string name) => System.IO.Path.Combine(path, name);

    /// <summary>
    /// Resets the app's files to the modification time that they had on first use. The JVM and Python
    /// reuse cached classes and bytecode only if that time is unchanged.
    /// </summary>
    /// <param name="version">Folder with the files of the app version.</param>
    /// <param name="artifact">Path of the app's artifact in this folder.</param>
    public void SetTimestamp(string version, string artifact)
    {
        var unpacked = File.GetLastWriteTimeUtc(System.IO.Path.Combine(version, artifact));
        SetTimestamp(version, File.Exists(TimestampFile) ? GetTimestamp() : unpacked);
    }

    /// <summary>
    /// Sets the modification time of all files of an app version. Also saves this time, so that it
    /// can be restored after the node restarts.
    /// </summary>
    public void SetTimestamp(string version, DateTime time)
    {
        File.WriteAllText(TimestampFile, "");
        File.SetLastWriteTimeUtc(TimestampFile, time);
        foreach (var file in Directory.EnumerateFiles(version, "*", SearchOption.AllDirectories))
        {
            File.SetLastWriteTimeUtc(file, time);
        }
    }

    /// <summary>Returns the stored modification time of the app's files.</summary>
    public DateTime GetTimestamp() => File.GetLastWriteTimeUtc(TimestampFile);

    /// <summary>
    /// Deletes the checkpoint and the restore file. The restore file tells a restored process which
    /// address to connect to. A later process must not read an outdated address from it.
    /// </summary>
    public void RemoveImage()
    {
        AppFolder.Remove(Image);
        try
        {
            File.Delete(RestoreFile);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Ignore the error. The next checkpoint then fails, and the app is started normally.
        }
    }
}
