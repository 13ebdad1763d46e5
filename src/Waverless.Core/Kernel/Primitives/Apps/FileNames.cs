namespace Waverless.Apps;

/// <summary>Checks names from users before they become the names of files or folders.</summary>
internal static class FileNames
{
    /// <summary>Completes a sentence whose subject is a path that is not <see cref="IsUsable"/>.</summary>
    public const string Unusable =
        "cannot be stored on Windows, which reserves device names such as 'nul', a final dot, "
        + "and the characters <>:\"|?*";

    /// <summary>Returns whether this system can store a relative path with forward slashes.</summary>
    public static bool IsUsable(string path) =>
        !OperatingSystem.IsWindows() || path.Split('/').All(IsKeptByWindows);

    // The device names differ between versions of Windows, so the system decides.
    private static bool IsKeptByWindows(string name) =>
        !name.AsSpan().ContainsAny(Path.GetInvalidFileNameChars())
        && Path.Join(Path.GetPathRoot(Environment.SystemDirectory), name) is var path
        && Path.GetFullPath(path) == path;
}
