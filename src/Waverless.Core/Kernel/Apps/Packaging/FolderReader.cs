namespace Waverless.Apps.Packaging;

/// <summary>
/// Reads the files of a folder and its subfolders. Most files and folders whose names begin with a
/// dot are ignored, because they usually contain tool settings or secrets.
/// </summary>
internal static class FolderReader
{
    public static void Read(string folder, PackageContent content)
    {
        var open = new Stack<string>();
        open.Push("");
        while (open.TryPop(out var path))
        {
            try
            {
                ReadFolder(folder, path, content, open);
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
            {
                var shown = path.Length == 0 ? null : path;
                var reason = $"The folder cannot be read: {fault.Message}";
                throw content.CreateError(PackageProblem.Unreadable, shown, reason, fault);
            }
        }
    }

    private static void ReadFolder(
        string root,
        string path,
        PackageContent content,
        Stack<string> open
    )
    {
        var entries = new DirectoryInfo(Path.Combine(root, path)).EnumerateFileSystemInfos();
        foreach (var entry in entries.OrderBy(entry => entry.Name, StringComparer.Ordinal))
        {
            var inside = path + entry.Name;
            if (IsExcluded(path, entry.Name) || content.Excludes?.Invoke(inside) == true)
            {
                continue;
            }

            content.HasHiddenNames |= entry.Name.StartsWith('.');

            // On Windows, files of OneDrive and deduplicated files are reparse points too.
            if (
                entry.Attributes.HasFlag(FileAttributes.ReparsePoint)
                && entry.LinkTarget is not null
            )
            {
                content.RegisterPath(inside, isFolder: false);
                content.AddLink(inside, TargetOf(root, entry));
                continue;
            }

            if (entry is DirectoryInfo)
            {
                content.RegisterPath(inside + "/", isFolder: true);
                open.Push(inside + "/");
                continue;
            }

            content.RegisterPath(inside, isFolder: false);
            content.Add(inside, ReadFile(entry.FullName, inside, content));
        }
    }

    private static bool IsExcluded(string folder, string name) =>
        name.StartsWith('.')
        && (
            folder.Length == 0
            || name is ".git" or ".DS_Store" or ".cache"
            || !IsInNodeModules(folder)
        );

    /// <summary>
    /// Returns whether a folder is within <c>node_modules</c>, where package managers and code
    /// generators use names that begin with a dot.
    /// </summary>
    private static bool IsInNodeModules(string folder) =>
        $"/{folder}".Contains("/node_modules/", StringComparison.Ordinal);

    /// <summary>
    /// Returns the target of a link. An absolute target within the package is converted to a path
    /// relative to the link's folder.
    /// </summary>
    private static string TargetOf(string root, FileSystemInfo link)
    {
        var target = link.LinkTarget ?? "";
        var folder = Path.GetDirectoryName(link.FullName)!;
        var top = Path.TrimEndingDirectorySeparator(Path.GetFullPath(root));
        return
            Path.IsPathRooted(target)
            && target.StartsWith(top + Path.DirectorySeparatorChar, StringComparison.Ordinal)
            ? Path.GetRelativePath(folder, target)
            : target;
    }

    private static byte[] ReadFile(string file, string path, PackageContent content)
    {
        using var stream = File.OpenRead(file);
        if (stream.Length > content.NextFileBytesMax)
        {
            throw content.TooLarge(path);
        }

        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return bytes;
    }
}
