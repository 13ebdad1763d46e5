using Waverless.Kv;
using Waverless.Maintenance;

namespace Waverless.Storage;

/// <summary>Keeps scratch files in a folder, with a subfolder for each group. Thread-safe.</summary>
/// <param name="root">The folder, which is created on first use.</param>
internal sealed class ScratchFolder(string root) : IScratchFiles
{
    public Stream Create(string group, string name)
    {
        PrivateFiles.CreateFolder(root);
        PrivateFiles.CreateFolder(Path.Combine(root, group));
        return Open(Path.Combine(root, group, name), FileMode.Create, FileAccess.Write);
    }

    public Stream? OpenRead(string group, string name)
    {
        try
        {
            return Open(Path.Combine(root, group, name), FileMode.Open, FileAccess.Read);
        }
        catch (IOException missing)
            when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    public Stream CreateTemporary()
    {
        PrivateFiles.CreateFolder(root);
        var path = Path.Combine(root, Path.GetRandomFileName());
        var file = Open(path, FileMode.CreateNew, FileAccess.ReadWrite);

        // The open file stays usable, and a killed process leaves nothing behind.
        File.Delete(path);
        return file;
    }

    public IReadOnlyList<string> ListGroups() =>
        Directory.Exists(root)
            ? [.. new DirectoryInfo(root).EnumerateDirectories().Select(group => group.Name)]
            : [];

    public void Delete(string group)
    {
        try
        {
            Directory.Delete(Path.Combine(root, group), recursive: true);
        }
        catch (DirectoryNotFoundException)
        {
            // The node has no files of this group.
        }
    }

    private static FileStream Open(string path, FileMode mode, FileAccess access) =>
        new(path, mode, access, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
}
