namespace Waverless.Processes.Packages;

/// <summary>
/// Bytecode that Python writes to a <c>__pycache__</c> folder next to the source files.
/// </summary>
internal static class Bytecode
{
    private const string Folder = "__pycache__";

    /// <summary>Returns whether a file is in a bytecode folder.</summary>
    public static bool IsBytecode(string file) =>
        Path.GetFileName(Path.GetDirectoryName(file)) == Folder;

    /// <summary>Moves all bytecode folders to the same relative paths in another folder.</summary>
    public static void Move(string from, string to)
    {
        if (!Directory.Exists(from))
        {
            return;
        }

        try
        {
            foreach (
                var found in Directory
                    .EnumerateDirectories(from, Folder, SearchOption.AllDirectories)
                    .ToList()
            )
            {
                var target = Path.Combine(to, Path.GetRelativePath(from, found));
                if (!Directory.Exists(target))
                {
                    AppFolder.Create(Path.GetDirectoryName(target)!);
                    Directory.Move(found, target);
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Ignore the error. Python compiles missing files again.
        }
    }
}
