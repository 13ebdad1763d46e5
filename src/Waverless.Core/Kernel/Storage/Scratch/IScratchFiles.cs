namespace Waverless.Kv;

/// <summary>Files of one node that no commit depends on, and that are never synced. Thread-safe.</summary>
/// <remarks>
/// After a power failure, a file can be missing or damaged. Names of groups and files are valid file names.
/// The streams can seek, and have no buffer. A failed or full disk throws <see cref="IOException"/>.
/// </remarks>
internal interface IScratchFiles
{
    /// <summary>Creates a file for writing, in place of any file with that name.</summary>
    Stream Create(string group, string name);

    /// <summary>Opens a file for reading. Returns null if the file does not exist.</summary>
    Stream? OpenRead(string group, string name);

    /// <summary>Creates a file for writing and reading, which disappears when it is closed.</summary>
    Stream CreateTemporary();

    /// <summary>Returns the groups that have files.</summary>
    IReadOnlyList<string> ListGroups();

    /// <summary>Deletes the files of a group.</summary>
    void Delete(string group);
}
