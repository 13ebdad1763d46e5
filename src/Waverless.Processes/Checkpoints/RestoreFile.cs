namespace Waverless.Processes.Checkpoints;

/// <summary>
/// File with the connection settings that a restored process needs to connect to the node.
/// </summary>
internal static class RestoreFile
{
    /// <summary>
    /// Environment variable that contains the path of the restore file. If the variable is not set
    /// for a process, no checkpoint of the process is created.
    /// </summary>
    public const string Variable = "WAVERLESS_RESTORE";

    /// <summary>
    /// Writes the file atomically, because a process may already be waiting for it.
    /// </summary>
    public static void Write(string path, string socket, string secret)
    {
        var temporary = $"{path}.new";
        File.WriteAllText(temporary, $"{socket}\n{secret}\n");
        File.Move(temporary, path, overwrite: true);
    }
}
