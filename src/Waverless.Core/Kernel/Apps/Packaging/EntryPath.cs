namespace Waverless.Apps.Packaging;

/// <summary>
/// Normalizes and checks the paths of package entries. Paths must be relative and use forward
/// slashes.
/// </summary>
internal static class EntryPath
{
    public const int LengthMax = 512;
    public const int DepthMax = 32;
    private const int ShownMax = 255;

    /// <summary>Path of the package's root folder in zips created by <c>tar -a</c>.</summary>
    public const string Root = "./";

    /// <summary>
    /// Returns the path with forward slashes and without a leading <c>./</c>. <see cref="Root"/> is
    /// not changed.
    /// </summary>
    public static string Normalize(string path)
    {
        path = path.Replace('\\', '/');
        while (path.Length > Root.Length && path.StartsWith(Root, StringComparison.Ordinal))
        {
            path = path[Root.Length..];
        }

        return path;
    }

    /// <summary>
    /// Returns whether a file was created by a file manager and is not part of the app.
    /// </summary>
    public static bool IsFromFileManager(string path) =>
        path.StartsWith("__MACOSX/", StringComparison.Ordinal)
        || path[(path.LastIndexOf('/') + 1)..] is ".DS_Store" or "Thumbs.db" or "desktop.ini";

    /// <summary>
    /// Checks a path. Returns null if it is valid. Otherwise, returns a phrase that completes "the
    /// path ...".
    /// </summary>
    public static string? Validate(string path)
    {
        if (path.Length is 0 or > LengthMax)
        {
            return $"is empty or longer than {LengthMax} characters";
        }

        if (path[0] == '/' || path.Contains(':'))
        {
            return "is absolute; expected a path relative to the package";
        }

        if (path.Contains('\\'))
        {
            return "contains a backslash; expected forward slashes";
        }

        if (path.ContainsAnyInRange('\0', '\x1F') || path.ContainsAnyInRange('\x7F', '\x9F'))
        {
            return "contains a control character";
        }

        if (!path.Contains('/'))
        {
            return ValidateSegment(path);
        }

        var segments = path.Split('/');
        return segments.Length > DepthMax
            ? $"is nested more than {DepthMax} levels deep"
            : segments.Select(ValidateSegment).FirstOrDefault(reason => reason is not null);
    }

    /// <summary>
    /// Formats a path for messages. Long paths are shortened and control characters are replaced.
    /// </summary>
    public static string Format(string path)
    {
        var shown = path.Length <= ShownMax ? path : path[..ShownMax] + "...";
        return string.Create(
            shown.Length,
            shown,
            (target, source) =>
            {
                for (var i = 0; i < target.Length; i++)
                {
                    target[i] = char.IsControl(source[i]) ? '\uFFFD' : source[i];
                }
            }
        );
    }

    private static string? ValidateSegment(string segment) =>
        segment switch
        {
            "" => "has an empty segment",
            "." or ".." => "has the segment '.' or '..', which could point outside the package",
            _ when segment[^1] is ' ' or '.' => "has a segment that ends with a space or a dot",
            _ => null,
        };
}
