namespace Waverless.Apps;

/// <summary>Resolves all symbolic links in a path.</summary>
internal static class RealPath
{
    // The limit of Linux, which also ends cycles.
    private const int LinksMax = 40;

    /// <summary>
    /// Returns the full path without links, <c>.</c> and <c>..</c>. Null if the path does not exist.
    /// </summary>
    public static string? Resolve(string path)
    {
        var links = 0;
        return Follow(
            "",
            Path.IsPathRooted(path) ? path : Path.Join(Environment.CurrentDirectory, path),
            ref links
        );
    }

    // Path.GetFullPath would remove "link/..", which leads to the parent of the link's target.
    private static string? Follow(string folder, string path, ref int links)
    {
        var root = Path.GetPathRoot(path) ?? "";
        var real = root.Length > 0 ? root : folder;
        foreach (var name in path[root.Length..].Split([Path.DirectorySeparatorChar, '/']))
        {
            if (name is "" or "." or "..")
            {
                real =
                    !Directory.Exists(real) ? null
                    : name == ".." ? Path.GetDirectoryName(real) ?? real
                    : real;
            }
            else
            {
                var next = Path.Join(real, name);
                real =
                    !Path.Exists(next) ? null
                    : new FileInfo(next).LinkTarget is not { } target ? next
                    : ++links > LinksMax ? null
                    : Follow(real, target, ref links);
            }

            if (real is null)
            {
                return null;
            }
        }

        return real;
    }
}
