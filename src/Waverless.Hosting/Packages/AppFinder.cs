using Waverless.Apps;
using Waverless.Storage.Native;

namespace Waverless.Hosting.Packages;

/// <summary>Finds apps in the paths that the host specifies.</summary>
internal static class AppFinder
{
    /// <summary>
    /// Returns the packages found at a path, which can be an app's folder, a zip file, or a folder
    /// that contains app folders and zip files.
    /// </summary>
    /// <param name="path">Path to search.</param>
    /// <param name="limits">Size limits for each package.</param>
    /// <param name="isRestored">
    /// Whether the host may have accepted the packages in an earlier run. If true, the checks are
    /// more lenient.
    /// </param>
    /// <exception cref="AppRejectedException">
    /// The path contains no apps, or an invalid one.
    /// </exception>
    public static IEnumerable<AppPackage> Find(
        string path,
        PackageLimits limits,
        bool isRestored = false
    )
    {
        var found = FindAny(path, limits, isRestored);
        return found.Count > 0 ? found
            : Directory.Exists(path)
                ? throw Missing(
                    $"'{path}' contains no apps; expected folders with an 'app.yaml', or zip files."
                )
            : throw PathNotFound(path);
    }

    /// <summary>
    /// Returns the packages found at a path. Returns an empty list if the path is a folder without
    /// apps, or a folder that does not exist.
    /// </summary>
    /// <param name="path">Path to search.</param>
    /// <param name="limits">Size limits for each package.</param>
    /// <param name="isRestored">
    /// Whether the host may have accepted the packages in an earlier run. If true, the checks are
    /// more lenient.
    /// </param>
    /// <exception cref="AppRejectedException">
    /// A zip file is missing, or an app is invalid.
    /// </exception>
    public static IReadOnlyList<AppPackage> FindAny(
        string path,
        PackageLimits limits,
        bool isRestored = false
    )
    {
        if (!File.Exists(path) && (!Exists(path, isTolerant: false) || !Directory.Exists(path)))
        {
            return IsZip(path) ? throw PathNotFound(path) : [];
        }

        return
        [
            .. Locate(path, isTolerant: false)
                .Select(app =>
                    Directory.Exists(app)
                        ? AppPackageReader.FromFolder(app, null, limits, isRestored)
                        : FromZip(app, limits, isRestored)
                ),
        ];
    }

    /// <summary>Returns the accessible app folders and zip files at a path, without reading them.</summary>
    public static IEnumerable<string> Locate(string path) =>
        Path.Exists(path) ? Locate(path, isTolerant: true) : [];

    private static IEnumerable<string> Locate(string path, bool isTolerant) =>
        File.Exists(path) || IsApp(path, isTolerant)
            ? [path]
            : Directory
                .EnumerateDirectories(path)
                .Where(folder => IsApp(folder, isTolerant))
                .Order(StringComparer.Ordinal)
                .Concat(Directory.EnumerateFiles(path, "*.zip").Order(StringComparer.Ordinal));

    private static bool IsZip(string path) =>
        Path.GetExtension(path).Equals(".zip", StringComparison.OrdinalIgnoreCase);

    // A folder such as 'lost+found' cannot be an app, and so need not be accessible.
    private static bool IsApp(string folder, bool isTolerant)
    {
        var mayBeApp = NameRules.RefuseApp(Path.GetFileName(folder)) is null;
        return Has(Path.Combine(folder, "app.yaml")) || Has(Path.Combine(folder, "app.yml"));

        bool Has(string file) => (!mayBeApp || Exists(file, isTolerant)) && File.Exists(file);
    }

    private static bool Exists(string path, bool isTolerant)
    {
        try
        {
            return DiskFiles.Exists(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return isTolerant
                ? false
                : throw Missing(
                    $"'{path}' cannot be read: {e.Message} Give the process access to its folder."
                );
        }
    }

    private static AppPackage FromZip(string file, PackageLimits limits, bool isRestored) =>
        AppPackageReader.FromZip(
            File.ReadAllBytes(file),
            Path.GetFileNameWithoutExtension(file),
            limits,
            isRestored
        );

    private static AppRejectedException PathNotFound(string path) =>
        Missing(
            $"'{path}' does not exist; expected a folder with apps, the folder of an app or a zip "
                + "file."
        );

    private static AppRejectedException Missing(string reason) =>
        new(null, AppRejectionCode.PackageInvalid, [reason]);
}
