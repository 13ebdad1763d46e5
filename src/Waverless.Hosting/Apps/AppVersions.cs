using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Cluster.Deployment;
using Waverless.Cluster.Messages.Wire;
using Waverless.Nodes;

namespace Waverless.Hosting;

/// <summary>
/// Lists the stored versions of apps and switches between them, in a cluster or on a single node.
/// </summary>
internal sealed class AppVersions(
    Node node,
    NodeFolders folders,
    AppStartup startup,
    AppInstaller installer
)
{
    /// <summary>Returns the active version, or the newest one of an app that did not load.</summary>
    public static string? CurrentOf(IReadOnlyList<StoredVersion> versions) =>
        versions.OrderBy(version => !version.IsActive).FirstOrDefault()?.Hash;

    /// <summary>Reads a version that <see cref="ListAsync"/> has returned.</summary>
    /// <exception cref="AppRejectedException">The version is missing or damaged.</exception>
    public async Task<AppPackage> ReadAsync(string app, string hash, CancellationToken ct) =>
        startup.BuiltInOf(app) is { } own && own.ContentHash == hash ? own
        : node.Cluster?.Catalog is { } shared && await shared.Store.FetchAsync(hash, ct) is { } zip
            ? Packages.PackageZip.Unpack(zip, app)
        : folders.Packages.Read(app, hash);

    /// <summary>Returns a package with the rules of the stored version that has the same content.</summary>
    /// <remarks>
    /// Nodes do not load the active version again, so other rules would only apply after a restart.
    /// </remarks>
    /// <exception cref="Kv.StorageException">The cluster's metadata is unavailable.</exception>
    public async Task<AppPackage> KeepRulesAsync(AppPackage package, CancellationToken ct)
    {
        var stored = await FindManifestAsync(package.Manifest.Name, package.ContentHash, ct);
        return stored is { IsEarlierUpload: true } ? package.AsEarlierUpload() : package;
    }

    /// <summary>
    /// Returns the versions of an app, newest first. Empty if the app does not exist.
    /// </summary>
    /// <exception cref="Kv.StorageException">The cluster's metadata is unavailable.</exception>
    public async Task<IReadOnlyList<StoredVersion>> ListAsync(string app, CancellationToken ct)
    {
        var record = node.Cluster?.Deployer is { } cluster
            ? await cluster.FindAsync(app, ct)
            : null;
        return Of(app, record);
    }

    /// <summary>Like <see cref="ListAsync"/>, with the app's record in the cluster, or null.</summary>
    public IReadOnlyList<StoredVersion> Of(string app, AppRecord? record)
    {
        if (record is { Versions.Count: > 0 })
        {
            var own = startup.BuiltInHashOf(app);
            var stored = record.Versions.Select(version => new StoredVersion(
                version.Hash == CatalogKeys.HostVersion ? own ?? version.Hash : version.Hash,
                version.Hash == record.Active,
                DateTimeOffset.FromUnixTimeMilliseconds(version.DeployedMs)
            ));
            return own is null
                ? [.. stored]
                : [.. stored.Append(new(own, false, null)).DistinctBy(version => version.Hash)];
        }

        var active = node.Catalog.Current.Apps.GetValueOrDefault(app)?.Version.Hash;
        var versions = folders
            .Packages.Versions(app)
            .Select(version => new StoredVersion(
                version.Hash!,
                version.Hash == active,
                version.DeployedMs is { } ms
                    ? DateTimeOffset.FromUnixTimeMilliseconds(ms)
                    : folders.Packages.UploadedAt(app, version.Hash!)
            ))
            .ToList();
        foreach (var hash in new[] { active, startup.BuiltInHashOf(app) }.OfType<string>())
        {
            // A version that is defined by the host is not in the package folder and must be added here.
            if (versions.All(version => version.Hash != hash))
            {
                versions.Add(new StoredVersion(hash, hash == active, null));
            }
        }

        return versions;
    }

    /// <summary>
    /// Returns the time when the active version was deployed. Null if the time is unknown.
    /// </summary>
    public DateTimeOffset? DeployedAt(DeployedApp app) =>
        node.Cluster?.Catalog is { } catalog
            ? catalog.DeployedAt(app.Manifest.Name)
            : folders.Packages.UploadedAt(app.Manifest.Name, app.Version.Hash);

    /// <summary>Activates a stored version of an app on all nodes.</summary>
    /// <exception cref="AppRejectedException">
    /// This node cannot run the version. The active version has not changed.
    /// </exception>
    /// <exception cref="DeployException">
    /// Another node cannot run the version. The active version has not changed.
    /// </exception>
    /// <exception cref="Kv.StorageException">The cluster's metadata is unavailable.</exception>
    public async Task SwitchAsync(string app, StoredVersion version, CancellationToken ct)
    {
        if (version.IsActive)
        {
            return;
        }

        if (node.Cluster?.Deployer is { } cluster)
        {
            await cluster.RollBackAsync(app, version.Hash, ct);
            return;
        }

        if (startup.BuiltInOf(app) is { } own && own.ContentHash == version.Hash)
        {
            await installer.RevertToBuiltInAsync(own, ct);
            return;
        }

        await installer.InstallAsync(folders.Packages.Read(app, version.Hash), ct);
    }

    private async Task<AppManifest?> FindManifestAsync(
        string app,
        string hash,
        CancellationToken ct
    )
    {
        if (
            node.Catalog.Current.Apps.TryGetValue(app, out var active)
            && active.Version.Hash == hash
        )
        {
            return active.Manifest;
        }

        if ((await ListAsync(app, ct)).All(version => version.Hash != hash))
        {
            return null;
        }

        try
        {
            return (await ReadAsync(app, hash, ct)).Manifest;
        }
        catch (AppRejectedException)
        {
            // An upload replaces a damaged version.
            return null;
        }
    }
}
