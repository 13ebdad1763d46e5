using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Apps.Packaging;
using Waverless.Runtime;
using Waverless.Scheduling;

namespace Waverless.Apps;

/// <summary>Loads app versions and rejects those that cannot run on this node.</summary>
/// <param name="catalog">Deployed apps, whose shared keys are checked.</param>
/// <param name="runtimes">
/// Available runtimes. The first runtime that recognizes a package loads it.
/// </param>
internal sealed class AppLoader(AppCatalog catalog, IReadOnlyList<IFunctionRuntime> runtimes)
{
    /// <summary>
    /// Schedulers that a manifest may name. Null if the scheduler's name is not checked.
    /// </summary>
    public SchedulerCatalog? Schedulers { get; init; }

    /// <summary>
    /// Receives warnings about accepted settings that have no effect. Default: no logging.
    /// </summary>
    public ILogger Logger { get; init; } = NullLogger.Instance;

    public ConfinementRules Confinements { get; init; } = new([]);

    private IDeploymentRule[] Rules => catalog.Plugins.Of<IDeploymentRule>();

    private string[] ArtifactFiles =>
        field ??= [
            .. PackageContent.ArtifactPaths.Union(
                runtimes.SelectMany(runtime => runtime.ArtifactFiles)
            ),
        ];

    /// <summary>Returns the runtime that can run a package, or null if there is none.</summary>
    public IFunctionRuntime? RuntimeFor(AppPackage package) =>
        runtimes.FirstOrDefault(runtime => runtime.Recognizes(package));

    /// <summary>
    /// Returns the manifest of a deployed app, or null if the app is not deployed.
    /// </summary>
    public AppManifest? FindManifest(string app) =>
        catalog.Current.Apps.TryGetValue(app, out var deployed) ? deployed.Manifest : null;

    /// <inheritdoc cref="IDeploymentRule.Adapt"/>
    public AppVersion Adapt(AppVersion version) =>
        Rules.Aggregate(version, (adapted, rule) => rule.Adapt(adapted));

    /// <inheritdoc cref="ConfinementRules.Find"/>
    public Confinement? FindGrants(string app, string hash) =>
        Confinements.Find(app, hash) is { } declared
            ? Rules.Aggregate(declared, (grants, rule) => rule.Grant(app, grants))
            : null;

    /// <summary>Applies the host's rules to a version, before any of its code runs.</summary>
    /// <exception cref="AppRejectedException">The version needs more than the host grants.</exception>
    public AppVersion Confine(AppVersion version)
    {
        var package = version.Package;
        var grants = FindGrants(version.App, version.Hash);
        var runtime = RuntimeFor(package);
        if (runtime is not ISandboxRuntime sandbox)
        {
            return grants is null ? version
                : runtime is null ? throw RuntimeMissing(version)
                : throw new AppRejectedException(
                    version.App,
                    AppRejectionCode.RuntimeMissing,
                    [
                        $"The app is confined, but its runtime '{runtime.Name}' has no sandbox; "
                            + "expected app.wasm or a script.",
                    ]
                );
        }

        var manifest = grants is null
            ? package.Manifest with
            {
                Boundary = sandbox.Boundary,
            }
            : new ConfinementCheck(
                package,
                grants,
                (sandbox.Boundary ?? AppBoundary.OfGuests).WithHeaders(grants.Headers) with
                {
                    Calls = grants.Calls,
                },
                sandbox.GeneratedLimits
            ).Apply();
        return WithManifest(version, manifest);
    }

    /// <inheritdoc cref="IDeploymentRule.Expand"/>
    public AppVersion Expand(AppVersion version) =>
        WithManifest(
            version,
            Rules.Aggregate(version.Package.Manifest, (app, rule) => rule.Expand(app))
        );

    /// <summary>Checks the parts of a manifest that do not depend on the artifact.</summary>
    /// <exception cref="AppRejectedException">
    /// The manifest is not valid on this node. The exception lists all reasons.
    /// </exception>
    public void Check(AppManifest manifest)
    {
        SharingRules.Check(manifest, FindManifest);
        KeySetRules.Check(manifest);
        EveryNodeRules.Check(manifest);
        foreach (var rule in Rules)
        {
            rule.CheckFunctions(manifest);
        }

        if (manifest.Scheduler is { } name && Schedulers?.Names.Contains(name) == false)
        {
            throw new AppRejectedException(
                manifest.Name,
                AppRejectionCode.SchedulerUnknown,
                [
                    $"'scheduler: {name}' names an unknown scheduler; expected one of: "
                        + $"{string.Join(", ", Schedulers.Names)}.",
                ]
            );
        }
    }

    /// <summary>Loads a version and checks whether its runtime supports the manifest.</summary>
    /// <exception cref="AppRejectedException">
    /// The version cannot run on this node. The exception lists all reasons.
    /// </exception>
    public async Task<ILoadedApp> LoadAsync(AppVersion version, CancellationToken ct)
    {
        version = WithManifest(
            version,
            version.Package.Manifest.Unexpanded ?? version.Package.Manifest
        );
        PackageContent.ThrowIfSeveral(
            version.App,
            ArtifactFiles,
            version.Package.Files.ContainsKey
        );
        var runtime = RuntimeFor(version.Package) ?? throw RuntimeMissing(version);
        foreach (var warning in version.Package.NameWarnings)
        {
            Log.NameGuessed(Logger, version.App, warning);
        }

        foreach (var warning in version.Package.SettingWarnings)
        {
            Warn(warning);
        }

        var loaded = await runtime.LoadAsync(version, ct);
        var unrestricted = version.Package.Manifest.Functions.Where(f =>
            !f.HttpOut.IsEmpty && !loaded.Traits.IsSandboxed
        );
        if (unrestricted.Select(function => function.Name).ToList() is { Count: > 0 } names)
        {
            Log.HttpOutIgnored(Logger, version.App, string.Join(", ", names));
        }

        try
        {
            GuestSettings.Check(version.Package, loaded.Traits, Warn);
            DirectRules.Check(version.Package.Manifest, loaded.Traits);
            SharingRules.CheckCommits(version.Package.Manifest, loaded.Traits);
            return loaded;
        }
        catch
        {
            await loaded.DisposeAsync();
            throw;
        }

        void Warn(string warning) => Log.WithoutEffect(Logger, version.App, warning);
    }

    private static AppVersion WithManifest(AppVersion version, AppManifest manifest) =>
        ReferenceEquals(manifest, version.Package.Manifest)
            ? version
            : version with
            {
                Package = version.Package with { Manifest = manifest },
            };

    private AppRejectedException RuntimeMissing(AppVersion version)
    {
        var files = version.Package.Files;
        var code =
            ArtifactFiles.FirstOrDefault(files.ContainsKey)
            ?? files
                .Keys.Where(path =>
                    path.StartsWith("app.", StringComparison.Ordinal)
                    && !PackageContent.IsManifest(path)
                )
                .Min(StringComparer.Ordinal);
        var expected =
            $"expected one of the files {string.Join(", ", ArtifactFiles)} next to the manifest.";
        var reason = code is null
            ? $"The package contains no program; {expected}"
            : $"No runtime on this node can run '{EntryPath.Format(code)}'; {expected} "
                + $"Available runtimes: {string.Join(", ", runtimes.Select(runtime => runtime.Name))}. "
                + "For other files, call AddRuntime in the host of every node.";
        if (ScriptFiles.EntryOf(files.ContainsKey) is { } entry)
        {
            reason = ScriptFiles.DescribeSetup(entry) + (code is null ? "" : $" {reason}");
        }

        return new(version.App, AppRejectionCode.RuntimeMissing, [reason]);
    }
}
