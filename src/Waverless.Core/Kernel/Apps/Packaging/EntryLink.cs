namespace Waverless.Apps.Packaging;

/// <summary>
/// Checks symbolic links within a package, such as those created by package managers like pnpm.
/// </summary>
internal static class EntryLink
{
    /// <summary>Maximum length of a link target in bytes.</summary>
    public const int TargetBytesMax = 4_096;

    /// <summary>
    /// Returns a link target as a normalized relative path, or null if the target is outside the
    /// package.
    /// </summary>
    /// <param name="path">Path of the link within the package.</param>
    /// <param name="target">Target as stored in the link.</param>
    public static string? Normalize(string path, string target)
    {
        target = target.Replace('\\', '/');
        if (target.Length == 0 || target[0] == '/' || target.Contains(':'))
        {
            return null;
        }

        var folder = path.Split('/')[..^1];
        var parts = new List<string>(folder);
        foreach (var part in target.Split('/'))
        {
            if (part == "..")
            {
                if (parts.Count == 0)
                {
                    return null;
                }

                parts.RemoveAt(parts.Count - 1);
            }
            else if (part is not ("" or "."))
            {
                parts.Add(part);
            }
        }

        var shared = 0;
        while (shared < folder.Length && shared < parts.Count && folder[shared] == parts[shared])
        {
            shared++;
        }

        var steps = Enumerable.Repeat("..", folder.Length - shared).Concat(parts.Skip(shared));
        var normal = string.Join('/', steps);
        return normal.Length == 0 || parts.Exists(part => part.Any(char.IsControl)) ? null : normal;
    }
}
