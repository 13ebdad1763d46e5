using System.Globalization;
using System.Security.Cryptography;

namespace Waverless.Processes.Checkpoints;

/// <summary>
/// Detects missing or changed files in a folder by comparing the folder with a recorded file list. An
/// incomplete checkpoint must not be used: CRIU could wait forever, or the restored JVM could crash.
/// </summary>
internal static class Seal
{
    private const string FileName = "waverless-seal";

    /// <summary>Records all files in a folder.</summary>
    /// <param name="folder">Folder whose files have all been written.</param>
    /// <param name="use">
    /// Single-line string that identifies the environment in which the files are valid.
    /// </param>
    public static void Write(string folder, string use)
    {
        var path = Path.Combine(folder, FileName);
        var files = Directory
            .EnumerateFiles(folder, "*", SearchOption.AllDirectories)
            .Where(file => file != path)
            .Order(StringComparer.Ordinal)
            .Select(file =>
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{new FileInfo(file).Length} {HashOf(file)} {Path.GetRelativePath(folder, file)}"
                )
            )
            .ToList();
        File.WriteAllLines($"{path}.new", [use, .. files]);
        File.Move($"{path}.new", path, overwrite: true);
    }

    /// <summary>Returns whether a folder is complete and valid for an environment.</summary>
    /// <param name="folder">Folder to check.</param>
    /// <param name="use">Key of the environment.</param>
    /// <param name="isThorough">
    /// Whether to compare the hashes of the files. Otherwise only their lengths are compared.
    /// </param>
    public static bool IsValid(string folder, string use, bool isThorough)
    {
        try
        {
            var path = Path.Combine(folder, FileName);
            return File.Exists(path)
                && File.ReadAllLines(path) is [var first, .. var files]
                && first == use
                && files.All(file => FileMatches(folder, file.Split(' ', 3), isThorough));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static bool FileMatches(string folder, string[] line, bool isThorough) =>
        line is [var length, var hash, var name]
        && new FileInfo(Path.Combine(folder, name)) is { Exists: true } file
        && file.Length.ToString(CultureInfo.InvariantCulture) == length
        && (!isThorough || HashOf(file.FullName) == hash);

    private static string HashOf(string file)
    {
        using var stream = File.OpenRead(file);
        return Convert.ToHexString(SHA256.HashData(stream));
    }
}
