using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Cluster.Deployment;
using Waverless.Diagnostics;
using Waverless.Nodes;

namespace Waverless.Hosting;

/// <summary>
/// Deploys the packages that are uploaded while the node runs, one at a time, and stores them so
/// that they are deployed again after a restart.
/// </summary>
internal sealed class AppInstaller(
    Node node,
    NodeFolders folders,
    AppStartup startup,
    AppProblems problems
) : IDisposable
{
    private readonly SemaphoreSlim _installLock = new(1, 1);

    /// <summary>
    /// Deploys a package to this node or, in a cluster, to all nodes. A rejected package changes
    /// nothing.
    /// </summary>
    /// <exception cref="AppRejectedException">
    /// A node cannot run the app. The message lists every reason.
    /// </exception>
    /// <exception cref="IOException">
    /// The disk is full or has failed. The installed version has not changed.
    /// </exception>
    /// <exception cref="Kv.StorageException">The cluster's metadata is unavailable.</exception>
    public async Task InstallAsync(AppPackage package, CancellationToken ct)
    {
        // An uploaded app has passed this check.
        var app = package.Manifest.Name;
        if (IsBuiltIn(app) || !node.Catalog.Current.Apps.ContainsKey(app))
        {
            folders.ThrowIfTaken(app);
        }

        if (IsBuiltIn(app))
        {
            AppStartup.ThrowIfDrains(package);
        }

        if (node.Cluster?.Deployer is not { } cluster)
        {
            await LoadAndInstallAsync(package, ct);
            return;
        }

        try
        {
            await cluster.DeployAsync(package, ct);
        }
        catch (DeployException refused)
        {
            throw new AppRejectedException(
                package.Manifest.Name,
                AppRejectionCode.ArtifactInvalid,
                [refused.Message],
                refused
            );
        }
    }

    /// <summary>
    /// Validates and loads a package, then deploys it to this node. A rejected package changes
    /// nothing.
    /// </summary>
    /// <exception cref="AppRejectedException">
    /// This node cannot run the app. The message lists every reason.
    /// </exception>
    /// <exception cref="IOException">
    /// The disk is full or has failed. The installed version has not changed.
    /// </exception>
    public async Task<DeployedApp> InstallLocalAsync(AppPackage package, CancellationToken ct)
    {
        await _installLock.WaitAsync(ct);
        try
        {
            var deployed = await InstallAsync(package, folders.Packages, ct);
            problems.Remove(package.Manifest.Name);
            return deployed;
        }
        finally
        {
            _installLock.Release();
        }
    }

    /// <summary>
    /// Replaces an uploaded app version on this node with the version that is built into the host.
    /// </summary>
    /// <exception cref="AppRejectedException">
    /// This node cannot run the host's version. The installed version has not changed.
    /// </exception>
    public async Task RevertToBuiltInAsync(AppPackage own, CancellationToken ct)
    {
        await _installLock.WaitAsync(ct);
        try
        {
            // An upload that stayed current would return at the next start.
            await DeployAsync(own, ct, () => folders.Packages.Retire(own.Manifest.Name));

            // The deployer skips the callback if the version is already running.
            folders.Packages.Retire(own.Manifest.Name);
            problems.Remove(own.Manifest.Name);
        }
        finally
        {
            _installLock.Release();
        }
    }

    /// <summary>
    /// Installs a package. Loads the package before taking the installation lock, so that a slow load
    /// does not delay the installation of other apps.
    /// </summary>
    private async Task LoadAndInstallAsync(AppPackage package, CancellationToken ct)
    {
        try
        {
            await node.Deployer.ValidateAsync(
                folders.Files.Provide(package, node.Deployer.Loader),
                mustStart: true,
                ct
            );
            await InstallLocalAsync(package, ct);
        }
        catch
        {
            node.Deployer.DiscardValidated(package.Manifest.Name);
            throw;
        }
    }

    /// <summary>Runs an operation while no installation is in progress.</summary>
    public async Task<T> RunExclusiveAsync<T>(Func<Task<T>> work, CancellationToken ct)
    {
        await _installLock.WaitAsync(ct);
        try
        {
            return await work();
        }
        finally
        {
            _installLock.Release();
        }
    }

    /// <inheritdoc cref="IPackageDepot.IsBuiltIn"/>
    public bool IsBuiltIn(string app) => startup.BuiltInOf(app) is not null;

    /// <inheritdoc cref="IPackageDepot.BuiltInOf"/>
    public AppPackage? BuiltInOf(string app) => startup.BuiltInOf(app);

    /// <inheritdoc cref="IPackageDepot.RemoveAsync"/>
    public async Task RemoveLocalAsync(string app, AppRemoval removal)
    {
        await _installLock.WaitAsync();
        try
        {
            if (removal.Phase != RemovalPhase.Deleting && startup.BuiltInOf(app) is { } own)
            {
                // The app was added to the host after the removal.
                var ended = new AppRemoval(RemovalPhase.None, removal.DeletedMicros);
                folders.Removals.Save(app, ended);
                await DeployAsync(own, CancellationToken.None);
                folders.Packages.Retire(app);
                node.Catalog.SetRemoval(app, ended);
                return;
            }

            var known = node.Remover.Find(app);
            var deletes =
                removal.DeletedMicros > known.DeletedMicros || known.Phase == RemovalPhase.Deleting;
            // After a crash, this phase makes the node delete the files again. The number is stored last,
            // because a package next to the number counts as a later deployment.
            var first = removal with
            {
                Phase = deletes ? RemovalPhase.Deleting : removal.Phase,
                Number = known.Number,
            };
            if (first != known)
            {
                folders.Removals.Save(app, first);
                Failpoints.Hit(Failpoint.RemovalRecorded);
            }

            await node.Remover.UnloadAsync(app, first);
            problems.Remove(app);
            folders.Delete(app, withFiles: deletes);
            Failpoints.Hit(Failpoint.RemovalUnloaded);
            if (first != removal)
            {
                folders.Removals.Save(app, removal);
                await node.Remover.UnloadAsync(app, removal);
            }
        }
        finally
        {
            _installLock.Release();
        }
    }

    public void Dispose() => _installLock.Dispose();

    /// <summary>Installs a package. The caller must hold the installation lock.</summary>
    /// <remarks>
    /// The package is marked as current only after it is stored and deployed. After a crash, the node
    /// therefore restarts with a version that has run before.
    /// </remarks>
    private async Task<DeployedApp> InstallAsync(
        AppPackage package,
        Packages.PackageFolder packages,
        CancellationToken ct
    )
    {
        // If the node has no data folder, reading this property creates a temporary one.
        _ = folders.Root;
        await packages.StoreAsync(package, ct);
        Failpoints.Hit(Failpoint.PackageStored);
        DeployedApp deployed;
        try
        {
            deployed = await DeployAsync(package, ct);
        }
        catch
        {
            packages.Discard(package);
            throw;
        }

        await packages.SwitchAsync(package, startup.BuiltInHashOf(package.Manifest.Name));
        Failpoints.Hit(Failpoint.CatalogSwitched);
        return deployed;
    }

    private Task<DeployedApp> DeployAsync(
        AppPackage package,
        CancellationToken ct,
        Action? beforeSwitch = null
    ) =>
        node.Deployer.DeployAsync(
            folders.Files.Provide(package, node.Deployer.Loader),
            ct,
            () =>
            {
                folders.Files.Write(package);
                beforeSwitch?.Invoke();
            }
        );
}
