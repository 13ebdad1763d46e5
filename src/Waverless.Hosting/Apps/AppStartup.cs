using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Hosting.Packages;
using Waverless.Runtime.Managed;

namespace Waverless.Hosting;

/// <summary>
/// Deploys the host's own apps and the uploaded apps when the node starts. The host's own apps come
/// from its code or folders. An uploaded version overrides the host's version until the host's
/// version changes.
/// </summary>
internal sealed class AppStartup(
    AppSources sources,
    NodeFolders folders,
    string contentRoot,
    PackageLimits limits,
    AppProblems problems,
    ILogger<AppStartup> logger
)
{
    /// <summary>With more uploaded apps, the start logs only their number.</summary>
    private const int LoggedApps = 100;

    private readonly Dictionary<string, AppPackage> _builtIn = new(StringComparer.Ordinal);

    // An empty path can be a volume that is not mounted, so a missing app does not prove a change.
    private bool _hasEmptyPath;

    /// <inheritdoc cref="WaverlessOptions.CodeVersion"/>
    public string? CodeVersion { get; init; }

    /// <summary>Root folder of the node's files.</summary>
    public string DataFolder => folders.Root;

    /// <summary>
    /// Returns the content hash of the package that <see cref="BuiltInOf"/> returns. Null if the host does
    /// not provide the app.
    /// </summary>
    public string? BuiltInHashOf(string app) =>
        _builtIn.TryGetValue(app, out var package) ? package.ContentHash : null;

    /// <summary>
    /// Returns the host's own package for an app, which comes from the host's code or folders.
    /// Uploaded versions are ignored. Null if the host does not provide the app.
    /// </summary>
    public AppPackage? BuiltInOf(string app) => _builtIn.GetValueOrDefault(app);

    /// <summary>Returns whether an app has failed to load.</summary>
    public bool HasFailedToLoad(string app) => problems.Contains(app);

    /// <summary>
    /// Deploys all apps. If an uploaded version is rejected, the rejection is logged and the host's
    /// own version is deployed instead. A rejection of the host's own version is an error.
    /// </summary>
    /// <returns>Number of deployed apps.</returns>
    /// <exception cref="AppRejectedException">
    /// At least one of the host's own apps cannot run. The message lists every reason.
    /// </exception>
    public async Task<int> DeployAsync(
        AppDeployer deployer,
        AppCatalog catalog,
        CancellationToken ct
    )
    {
        FindBuiltIn();
        deployer.Loader.Confinements.BuiltInHashOf = BuiltInHashOf;
        foreach (var (app, removal) in folders.Removals.Load())
        {
            catalog.SetRemoval(app, removal);
            if (removal.Phase == RemovalPhase.Kept && _builtIn.ContainsKey(app))
            {
                folders.Removals.End(app, removal, logger);
            }
        }

        var uploaded = FindUploaded();
        var rejections = new List<AppRejectedException>();
        var count = 0;
        deployer.DeployedLevel =
            uploaded.Count > LoggedApps ? LogLevel.Debug : LogLevel.Information;
        foreach (var app in _builtIn.Keys.Union(uploaded.Keys).Order(StringComparer.Ordinal))
        {
            if (catalog.Removals.GetValueOrDefault(app).Phase == RemovalPhase.Deleting)
            {
                continue;
            }

            if (
                uploaded.TryGetValue(app, out var upload)
                && await TryDeployUploadAsync(deployer, upload, ct)
            )
            {
                count++;
            }
            else if (_builtIn.TryGetValue(app, out var own))
            {
                count++;
                if (await TryDeployAsync(deployer, own, ct) is { } rejection)
                {
                    rejections.Add(rejection);
                }
            }
        }

        deployer.DeployedLevel = LogLevel.Information;
        ThrowIfAny(rejections);
        return count;
    }

    /// <summary>Rejects <c>drain</c> in a version of an app that the host provides.</summary>
    public static void ThrowIfDrains(AppPackage package)
    {
        if (package.Manifest.Drain is not null)
        {
            throw new AppRejectedException(
                package.Manifest.Name,
                AppRejectionCode.ManifestInvalid,
                [
                    "'drain' needs an app that is only uploaded. The code or the app folders of the host "
                        + "provide this app, so a restart can replace its version. Remove 'drain', or remove "
                        + "the app from the host and upload it.",
                ]
            );
        }
    }

    private static void ThrowIfAny(List<AppRejectedException> rejections)
    {
        if (rejections.Count == 0)
        {
            return;
        }

        if (rejections is [var only])
        {
            throw only;
        }

        throw new AppRejectedException(
            null,
            rejections[0].Code,
            rejections.Select(rejection => rejection.Message),
            rejections[0]
        );
    }

    private async Task<bool> TryDeployUploadAsync(
        AppDeployer deployer,
        AppPackage upload,
        CancellationToken ct
    )
    {
        if (await TryDeployAsync(deployer, upload, ct) is not { } rejection)
        {
            return true;
        }

        problems.Add(upload.Manifest.Name, rejection.Message);
        Log.AppNotLoaded(logger, upload.Manifest.Name, rejection.Message.TrimEnd('.'));
        return false;
    }

    private async Task<AppRejectedException?> TryDeployAsync(
        AppDeployer deployer,
        AppPackage package,
        CancellationToken ct
    )
    {
        try
        {
            var version = folders.Files.Provide(package, deployer.Loader);
            await deployer.DeployAsync(version, ct, () => folders.Files.Write(package));
            return null;
        }
        catch (AppRejectedException rejection)
        {
            return rejection;
        }
    }

    private void FindBuiltIn()
    {
        var paths = sources.FullPathsIn(contentRoot);
        var packages = ManagedApps
            .ToPackages(
                sources.MarkTenantKeys(),
                sources.Shares,
                sources.Settings,
                sources.Rules,
                sources.Tenants
            )
            .Select(package =>
                package.WithCode(CodeVersion is { Length: > 0 } set ? set : ProgramVersion.Current)
            )
            .Concat(paths.SelectMany(FindIn));
        foreach (var package in packages)
        {
            ThrowIfDrains(package);
            if (!_builtIn.TryAdd(package.Manifest.Name, package))
            {
                throw new AppRejectedException(
                    package.Manifest.Name,
                    AppRejectionCode.ManifestInvalid,
                    ["The app was added twice; expected one folder, zip or set of delegates."]
                );
            }
        }
    }

    /// <summary>
    /// Finds apps in a path. A path without apps is only logged, because apps can be uploaded
    /// later.
    /// </summary>
    private IReadOnlyList<AppPackage> FindIn(string path)
    {
        var found = AppFinder.FindAny(path, limits, isRestored: true);
        if (found.Count == 0)
        {
            _hasEmptyPath = true;
            Log.NoApps(logger, path);
        }

        return found;
    }

    /// <summary>
    /// Returns whether a content hash belongs to the host's own version of an app. If the host does
    /// not provide the app, returns true only for a null hash.
    /// </summary>
    private bool IsBuiltIn(string app, string? hash) =>
        BuiltInHashOf(app) == hash
        || (hash is not null && _builtIn.GetValueOrDefault(app)?.FormerHash == hash);

    private Dictionary<string, AppPackage> FindUploaded()
    {
        var found = new Dictionary<string, AppPackage>(StringComparer.Ordinal);
        foreach (var stored in folders.Packages.Load())
        {
            var (package, replacedHash) = stored;
            if (stored.IsDetached || IsBuiltIn(package.Manifest.Name, replacedHash))
            {
                found.Add(package.Manifest.Name, package);
            }
            else if (!_hasEmptyPath || _builtIn.ContainsKey(package.Manifest.Name))
            {
                folders.Packages.Supersede(package);
            }
        }

        return found;
    }
}
