namespace Waverless.Apps.Packaging;

/// <summary>
/// Finds the app's files within a zip. Zips from file managers, GitHub and other tools can have an
/// extra top-level folder, or contain files that do not belong to the app.
/// </summary>
internal sealed class PackageLayout
{
    private readonly string _top;
    private readonly bool _isExact;

    private PackageLayout(string top, bool isExact)
    {
        _top = top;
        _isExact = isExact;
    }

    /// <summary>Determines the layout of a zip.</summary>
    /// <param name="paths">Paths of all entries.</param>
    /// <param name="isRestored">
    /// True if the package was accepted before. If such a package has its manifest at the root, no
    /// entries are filtered out, because that would change the package's hash.
    /// </param>
    public static PackageLayout Of(IReadOnlyCollection<string> paths, bool isRestored)
    {
        if (paths.Any(PackageContent.IsManifest))
        {
            return new PackageLayout("", isRestored);
        }

        var own = paths.Where(path =>
            path.Length > 0 && path != EntryPath.Root && !EntryPath.IsFromFileManager(path)
        );
        var first = own.FirstOrDefault() ?? "";
        var top = first[..(first.IndexOf('/') + 1)];
        var hasTop =
            top.Length > 0
            && own.All(path => path.StartsWith(top, StringComparison.Ordinal))
            && own.Any(path => PackageContent.IsManifest(path[top.Length..]));
        return new PackageLayout(hasTop ? top : "", isExact: false);
    }

    /// <summary>
    /// Returns the path of an entry within the app, or null if the entry does not belong to the
    /// app.
    /// </summary>
    public string? PathOf(string path) =>
        path == EntryPath.Root ? null
        : _isExact ? path
        : path.Length > 0 && EntryPath.IsFromFileManager(path) ? null
        : path.Length > 0 && path == _top ? null
        : path[_top.Length..];
}
