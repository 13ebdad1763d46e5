using Waverless.Apps.Reading;

namespace Waverless.Apps.Packaging;

/// <summary>Collects the files of a package and enforces the package limits.</summary>
internal sealed class PackageContent(string app, PackageLimits limits)
{
    private static readonly (ArtifactKind Kind, string Path)[] Artifacts =
    [
        (ArtifactKind.Wasm, "app.wasm"),
        (ArtifactKind.Jar, "app.jar"),
        (ArtifactKind.Executable, "app"),
        (ArtifactKind.Node, "app.mjs"),
        (ArtifactKind.Python, "app.py"),
        (ArtifactKind.DotNet, "app.dll"),
    ];

    private static readonly string[] Manifests = ["app.yaml", "app.yml"];

    private readonly Dictionary<string, ReadOnlyMemory<byte>> _files = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _links = new(StringComparer.Ordinal);
    private readonly List<string> _warnings = [];

    // Some file systems ignore case. Names that differ only in case would overwrite each other.
    private readonly HashSet<string> _paths = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _folders = new(StringComparer.OrdinalIgnoreCase);
    private int _entries;
    private long _bytes;

    public string App { get; } = app;

    public PackageLimits Limits { get; } = limits;

    /// <inheritdoc cref="AppPackage.IsRestored"/>
    public bool IsRestored { get; init; }

    /// <inheritdoc cref="ErrorList.IsStored"/>
    public bool IsStored { get; init; }

    /// <summary>
    /// Whether the package was read from a folder and contains files whose names begin with a dot.
    /// </summary>
    public bool HasHiddenNames { get; set; }

    /// <summary>Maximum size of the next file in bytes.</summary>
    public long NextFileBytesMax => Math.Min(Limits.FileBytesMax, Limits.TotalBytesMax - _bytes);

    /// <summary>Selects further paths of a folder that are not read. Null for none.</summary>
    public Func<string, bool>? Excludes { get; init; }

    public IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Files => _files;

    public IReadOnlyCollection<string> LinkPaths => _links.Keys;

    public static bool IsManifest(string path) => Manifests.Contains(path);

    public static ArtifactKind ArtifactOf(Func<string, bool> exists)
    {
        foreach (var (kind, path) in Artifacts)
        {
            if (exists(path))
            {
                return kind;
            }
        }

        return default;
    }

    /// <summary>File names that are recognized as the app's code.</summary>
    public static string[] ArtifactPaths { get; } =
        Array.ConvertAll(Artifacts, artifact => artifact.Path);

    public static string? PathOf(ArtifactKind kind) =>
        kind == default ? null : Array.Find(Artifacts, artifact => artifact.Kind == kind).Path;

    public static void ThrowIfAmbiguous(string app, Predicate<string> exists)
    {
        ThrowIfSeveral(app, ArtifactPaths, exists);
        ThrowIfSeveral(app, Manifests, exists);
    }

    public static void ThrowIfSeveral(string app, string[] alternatives, Predicate<string> exists)
    {
        if (Array.FindAll(alternatives, exists) is { Length: > 1 } found)
        {
            var names = string.Join(" and ", found);
            var reason = $"The package contains {names}; expected only one of them.";
            throw new PackageException(app, PackageProblem.Ambiguous, found[1], reason);
        }
    }

    /// <summary>Checks and registers a path before its content is read.</summary>
    public void RegisterPath(string path, bool isFolder)
    {
        if (++_entries > Limits.EntriesMax)
        {
            var reason = $"The package has more than {Limits.EntriesMax} files and folders.";
            throw CreateError(PackageProblem.TooLarge, null, reason);
        }

        var trimmed = isFolder ? path[..^1] : path;
        if (EntryPath.Validate(trimmed) is { } cause)
        {
            throw CreateError(PackageProblem.PathInvalid, path, $"The path {cause}.");
        }

        var ancestors = trimmed.Contains('/') ? Ancestors(trimmed) : [];
        _folders.UnionWith(ancestors);
        if (isFolder)
        {
            _folders.Add(trimmed);
        }

        // A folder may be listed more than once, so it conflicts only with a file of the same path. A
        // file conflicts with any other file or folder of the same path.
        var taken = isFolder
            ? _paths.Contains(trimmed)
            : !_paths.Add(trimmed) || _folders.Contains(trimmed);
        if (taken || _paths.Overlaps(ancestors))
        {
            const string Reason =
                "Another entry has the same path, or a path that differs only in case.";
            throw CreateError(PackageProblem.Duplicate, path, Reason);
        }
    }

    /// <summary>
    /// Adds the content of a file whose path was passed to <see cref="RegisterPath"/>.
    /// </summary>
    public void Add(string path, ReadOnlyMemory<byte> content)
    {
        if (content.Length > NextFileBytesMax)
        {
            throw TooLarge(path);
        }

        _bytes += content.Length;
        _files.Add(path, content);
    }

    /// <summary>
    /// Adds a link whose path was passed to <see cref="RegisterPath"/>. The link's target must be
    /// within the package.
    /// </summary>
    public void AddLink(string path, string target)
    {
        if (path.StartsWith(AppPackage.FilesFolder, StringComparison.Ordinal))
        {
            const string Reason =
                "The entry is a link; expected only files and folders in 'files/'.";
            throw CreateError(PackageProblem.NotRegularFile, path, Reason);
        }

        if (EntryLink.Normalize(path, target) is not { } normal)
        {
            var reason =
                $"The entry is a link to '{EntryPath.Format(target)}', which is outside the package; "
                + "expected a copy of the target.";
            throw CreateError(PackageProblem.NotRegularFile, path, reason);
        }

        _links.Add(path, normal);
    }

    /// <summary>
    /// Adds a warning about a file name, which is logged when the package is deployed.
    /// </summary>
    public void Warn(string warning)
    {
        if (_warnings.Count < ErrorList.CountMax)
        {
            _warnings.Add(warning);
        }
    }

    public AppPackage ToPackage()
    {
        ThrowIfAmbiguous(App, _files.ContainsKey);
        var name = Manifests.FirstOrDefault(_files.ContainsKey);
        if (name is null)
        {
            var nested = _files.Keys.Order(StringComparer.Ordinal).FirstOrDefault(IsNestedManifest);
            var reason =
                "The package has no manifest; expected app.yaml at its root"
                + (nested is null ? "." : $", but found it at '{EntryPath.Format(nested)}'.");
            if (ScriptFiles.EntryOf(_files.ContainsKey) is not null)
            {
                reason +=
                    " A script needs none if you deploy it with 'waverless deploy' or the Script class.";
            }

            throw CreateError(PackageProblem.ManifestMissing, null, reason);
        }

        var errors = new ErrorList(name) { AcceptsIneffective = IsRestored, IsStored = IsStored };
        var apps = ManifestReader.Parse(_files[name], App, errors);
        if (apps.FirstOrDefault(app => app.Name == App) is { } manifest)
        {
            return AppPackage.Create(manifest, _files, _links) with
            {
                IsRestored = IsRestored,
                NameWarnings = [.. _warnings],
                SettingWarnings = [.. errors.Warnings.Select(error => error.ToString())],
                FormerHash = FormerHash(manifest),
            };
        }

        var found = string.Join(", ", apps.Select(app => $"'{app.Name}'"));
        throw CreateError(
            PackageProblem.WrongApp,
            name,
            $"The manifest is for {found}; expected the app '{App}' or a top-level 'fns' key."
        );
    }

    private static bool IsNestedManifest(string path) =>
        !path.Contains("node_modules/", StringComparison.Ordinal)
        && IsManifest(path[(path.LastIndexOf('/') + 1)..]);

    /// <summary>
    /// Returns the package hash as earlier versions of Waverless computed it. Those versions
    /// ignored hidden files. Null if the package has no hidden files.
    /// </summary>
    private string? FormerHash(AppManifest manifest)
    {
        if (!HasHiddenNames)
        {
            return null;
        }

        var shown = _files.Where(file => !IsHidden(file.Key)).ToDictionary();
        return PackageHash.Compute(manifest, shown, []);
    }

    private static bool IsHidden(string path) =>
        path.StartsWith('.') || path.Contains("/.", StringComparison.Ordinal);

    public PackageException TooLarge(string path) =>
        CreateError(
            PackageProblem.TooLarge,
            path,
            $"The file is too large; expected at most {Limits.FileBytesMax} bytes per file and "
                + $"{Limits.TotalBytesMax} bytes in total."
        );

    public PackageException CreateError(
        PackageProblem problem,
        string? entry,
        string reason,
        Exception? inner = null
    ) => new(App, problem, entry is null ? null : EntryPath.Format(entry), reason, inner);

    private static IEnumerable<string> Ancestors(string path)
    {
        for (var at = path.IndexOf('/'); at >= 0; at = path.IndexOf('/', at + 1))
        {
            yield return path[..at];
        }
    }
}
