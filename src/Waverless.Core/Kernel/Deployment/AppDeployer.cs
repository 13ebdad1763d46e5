using Microsoft.Extensions.Logging;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Runtime;

namespace Waverless.Apps;

/// <summary>
/// Deploys app versions. A version is validated and loaded first, then it replaces the previous
/// version atomically. The previous version is unloaded after its invocations have ended. A
/// rejected version changes nothing.
/// </summary>
/// <param name="catalog">Receives the deployed versions.</param>
/// <param name="loader">Validates and loads versions.</param>
/// <param name="time">Clock of the node.</param>
/// <param name="drainTimeout">
/// Time after which a warning is logged if a replaced version is still in use.
/// </param>
/// <param name="threads">Threads that run synchronous functions.</param>
/// <param name="logger">Logs deployments.</param>
/// <param name="deployed">
/// Called with the app's name after a new version was added to the catalog.
/// </param>
internal sealed class AppDeployer(
    AppCatalog catalog,
    AppLoader loader,
    TimeProvider time,
    TimeSpan drainTimeout,
    IGuestThreads threads,
    ILogger<AppDeployer> logger,
    Action<string> deployed
)
{
    /// <summary>Maximum time that a deployment waits for the new version to warm up.</summary>
    private static readonly TimeSpan WarmUpTimeout = TimeSpan.FromSeconds(10);

    private readonly Gate _deployGate = new(concurrency: 1, queueMax: int.MaxValue);
    private readonly ValidatedVersions _validated = new();
    private readonly Lock _lock = new();
    private readonly HashSet<Task> _retiring = [];
    private readonly HashSet<DeployedApp> _replaced = [];
    private bool _isStopping;
    private int _loading;
    private long _loadEnded = long.MinValue;

    /// <summary>Metrics that count deployments and rejections.</summary>
    public required DeploymentMetrics Metrics { get; init; }

    /// <summary>Checks whether a new version can still access the app's existing data.</summary>
    public required IDataCheck DataCheck { get; init; }

    /// <summary>Checks and receives the named limits of the versions.</summary>
    public required LimitCatalog Limits { get; init; }

    /// <summary>Level of the log line for each deployed version.</summary>
    public LogLevel DeployedLevel { get; set; } = LogLevel.Information;

    /// <summary>Null in a cluster, whose deployments drain all nodes together.</summary>
    public ICascadeDrain? Drains { get; set; }

    public AppLoader Loader => loader;

    /// <summary>
    /// Deploys a version. Returns the current version if it already has the same content.
    /// </summary>
    /// <param name="version">Version to deploy.</param>
    /// <param name="ct">
    /// Cancels the deployment. Has no effect after the version has replaced the previous one.
    /// </param>
    /// <param name="prepare">
    /// Called after the version was loaded and before it receives calls. If it throws, the
    /// deployment fails and changes nothing.
    /// </param>
    /// <exception cref="AppRejectedException">
    /// The version cannot run on this node. The exception lists all reasons.
    /// </exception>
    public async Task<DeployedApp> DeployAsync(
        AppVersion version,
        CancellationToken ct,
        Action? prepare = null
    )
    {
        version = loader.Adapt(version);
        await _deployGate.EnterAsync(ct);
        try
        {
            if (_isStopping)
            {
                throw new InvalidOperationException(
                    $"The node is stopping; '{version.App}' was not deployed."
                );
            }

            if (
                catalog.Current.Apps.TryGetValue(version.App, out var current)
                && current.Version.Hash == version.Hash
            )
            {
                // This version is already deployed. If ValidateAsync has loaded another copy of it, unload
                // that copy.
                Discard(_validated.Take(version.App, version.Hash));
                return current;
            }

            version = ConfineAndCheck(version);
            var tried = _validated.Take(version.App, version.Hash);
            var loaded = tried?.Loaded ?? await LoadAsync(version, ct);
            var app = await PrepareAsync(version, loaded, prepare, ct);
            await WarmUpAsync(app, Math.Max(current?.Warmth.Instances ?? 0, tried?.Instances ?? 0));
            await DataCheck.PrepareAsync(app);

            // The limits of both versions exist during the switch, so that no run is unlimited.
            Limits.Replace(null, app.Manifest);
            var replaced = catalog.Switch(app);
            Limits.Replace(replaced?.Manifest, app.Manifest);
            Log.Deployed(logger, DeployedLevel, version.App, version.Hash);
            Metrics.Deployed();
            deployed(version.App);
            if (replaced is not null)
            {
                Retire(replaced);
            }

            return app;
        }
        catch (AppRejectedException)
        {
            Metrics.Rejected();
            throw;
        }
        finally
        {
            Drains?.End(version.App);
            _deployGate.Exit();
        }
    }

    /// <summary>
    /// Checks whether a version can run on this node. The version stays loaded for
    /// <see cref="DeployAsync"/> until another version of the app is checked.
    /// </summary>
    /// <param name="version">Version to check.</param>
    /// <param name="mustStart">
    /// Whether to start the version even if the app is not in use on this node. If the app is in
    /// use, the version is always started.
    /// </param>
    /// <param name="ct">Cancels the check.</param>
    /// <exception cref="AppRejectedException">
    /// The version cannot run. The exception lists all reasons.
    /// </exception>
    public async Task ValidateAsync(AppVersion version, bool mustStart, CancellationToken ct)
    {
        version = loader.Adapt(version);
        catalog.Current.Apps.TryGetValue(version.App, out var current);
        if (current?.Version.Hash == version.Hash)
        {
            return;
        }

        try
        {
            version = ConfineAndCheck(version);
            await DataCheck.CheckAsync(version.Package.Manifest);
            var starts = mustStart || current?.Warmth.Instances > 0;
            var tried = await LoadAndStartAsync(version, starts, ct);
            Discard(_validated.Store(version.App, tried));
        }
        catch (AppRejectedException)
        {
            Metrics.Rejected();
            throw;
        }
    }

    /// <summary>
    /// Unloads the version that <see cref="ValidateAsync"/> has loaded for an app. Called if that
    /// version will not be deployed.
    /// </summary>
    public void DiscardValidated(string app) => Discard(_validated.Take(app));

    /// <summary>
    /// Returns the name of the runtime that can run a package, or null if there is none.
    /// </summary>
    public string? RuntimeOf(AppPackage package) => loader.RuntimeFor(package)?.Name;

    /// <summary>Returns whether a runtime was loading an app at any time after a timestamp.</summary>
    public bool WasLoadingAfter(long timestamp) =>
        Volatile.Read(ref _loading) > 0 || Volatile.Read(ref _loadEnded) > timestamp;

    /// <summary>Returns whether any version of an app has running or waiting invocations.</summary>
    public bool IsBusy(string app) =>
        catalog.Current.Apps.GetValueOrDefault(app)?.Active > 0 || ReplacedOf(app).Count > 0;

    /// <summary>
    /// Removes an app from the catalog and unloads it. A version with running invocations is unloaded later.
    /// </summary>
    /// <exception cref="OperationCanceledException">The node is stopping.</exception>
    public async Task RemoveAsync(string app)
    {
        var unloading = Task.CompletedTask;
        await _deployGate.EnterAsync(CancellationToken.None);
        try
        {
            if (_isStopping)
            {
                throw new OperationCanceledException(
                    $"The node stopped while '{app}' was being removed."
                );
            }

            DiscardValidated(app);
            ReplacedOf(app).ForEach(version => version.IsRemoved = true);
            if (catalog.Remove(app) is { } removed)
            {
                removed.IsRemoved = true;
                Limits.Replace(removed.Manifest, null);
                var retiring = RetireAsync(removed);
                TrackRetirement(retiring);
                unloading = removed.Drained.IsCompleted ? retiring : unloading;
                Log.Removed(logger, app);
            }
        }
        finally
        {
            _deployGate.Exit();
        }

        await unloading;
    }

    /// <summary>
    /// Stops accepting deployments, waits until all invocations have ended, and unloads all apps.
    /// Called when the node stops. The catalog is not changed, because running functions still need
    /// it to trigger events and to call other functions.
    /// </summary>
    public async Task RetireAllAsync()
    {
        await _deployGate.EnterAsync(CancellationToken.None);
        _isStopping = true;
        _deployGate.Exit();
        foreach (var tried in _validated.Close())
        {
            Discard(tried);
        }

        var apps = catalog.Current.Apps.Values;
        foreach (var app in apps)
        {
            app.Retire();
        }

        Task[] replaced;
        lock (_lock)
        {
            replaced = [.. _retiring];
        }

        foreach (var ended in apps.Select(app => app.Drained).Concat(replaced))
        {
            await ended;
        }

        foreach (var app in apps)
        {
            await app.Loaded.DisposeAsync();
        }
    }

    private async Task<ValidatedVersion> LoadAndStartAsync(
        AppVersion version,
        bool starts,
        CancellationToken ct
    )
    {
        var loaded = await LoadAsync(version, ct);
        try
        {
            if (starts)
            {
                await loaded.StartAsync(ct);
            }

            var instances = starts && loaded.Traits.Kind == InstanceKind.Shared ? 1 : 0;
            return new ValidatedVersion(version.Hash, loaded, instances);
        }
        catch
        {
            await loaded.DisposeAsync();
            throw;
        }
    }

    private async Task<ILoadedApp> LoadAsync(AppVersion version, CancellationToken ct)
    {
        // Wake a guest thread while the artifact is loading. A deployment is often followed by a
        // call, and the first calls of a function run on a guest thread.
        threads.ExpectWork();
        Interlocked.Increment(ref _loading);
        try
        {
            return await loader.LoadAsync(version, ct);
        }
        finally
        {
            Volatile.Write(ref _loadEnded, time.GetTimestamp());
            Interlocked.Decrement(ref _loading);
        }
    }

    private async Task<DeployedApp> PrepareAsync(
        AppVersion version,
        ILoadedApp loaded,
        Action? prepare,
        CancellationToken ct
    )
    {
        try
        {
            if (
                Drains is not null
                && catalog.Current.Apps.GetValueOrDefault(version.App)?.Manifest.Drain
                    is { } timeout
            )
            {
                await Drains.DrainAsync(version.App, timeout, ct);
            }

            // Check again that the new version can access the app's existing data. The app may have
            // stored data for the first time while the new version was loading.
            await DataCheck.CheckAsync(version.Package.Manifest);
            var app = new DeployedApp(
                version,
                new LoadedCode(loaded),
                loader.FindManifest,
                time,
                catalog.Plugins
            )
            {
                LayoutGate = catalog.GateOf(version.App),
                Generation = catalog.GenerationOf(version.App),
            };
            prepare?.Invoke();
            return app;
        }
        catch
        {
            await loaded.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Starts as many instances as the previous version has, so that the first calls do not wait
    /// for a cold start. If this fails or takes too long, the version is deployed anyway.
    /// </summary>
    private async Task WarmUpAsync(DeployedApp app, int instances)
    {
        if (instances == 0)
        {
            return;
        }

        try
        {
            await app
                .Loaded.WarmAsync(instances, CancellationToken.None)
                .AsTask()
                .WithinAsync(WarmUpTimeout, time);
            app.Warmth.OnPrewarmed(instances);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            Log.NotWarm(logger, failure, app.Manifest.Name, app.Version.Hash);
        }
    }

    private void Retire(DeployedApp app) => TrackRetirement(RetireAsync(app));

    /// <summary>
    /// Unloads a version that was never called. Does not wait until it is unloaded.
    /// </summary>
    private void Discard(ValidatedVersion? tried)
    {
        if (tried is not null)
        {
            TrackRetirement(tried.Loaded.DisposeAsync().AsTask());
        }
    }

    /// <summary>Registers a task that must end before the node stops.</summary>
    private void TrackRetirement(Task retiring)
    {
        lock (_lock)
        {
            _retiring.RemoveWhere(task => task.IsCompleted);
            _retiring.Add(retiring);
        }
    }

    private List<DeployedApp> ReplacedOf(string app)
    {
        lock (_lock)
        {
            return
            [
                .. _replaced.Where(version => version.Manifest.Name == app && !version.IsRemoved),
            ];
        }
    }

    private async Task RetireAsync(DeployedApp app)
    {
        lock (_lock)
        {
            _replaced.Add(app);
        }

        app.Retire();
        try
        {
            await app.Drained.WithinAsync(drainTimeout, time);
        }
        catch (TimeoutException)
        {
            // A removal logs its own warning.
            if (!app.IsRemoved)
            {
                Log.DrainTimedOut(logger, app.Manifest.Name, app.Version.Hash, drainTimeout);
            }

            await app.Drained;
        }

        lock (_lock)
        {
            _replaced.Remove(app);
        }

        await app.Loaded.DisposeAsync();
    }

    private AppVersion ConfineAndCheck(AppVersion version)
    {
        version = loader.Expand(loader.Confine(version));
        var manifest = version.Package.Manifest;
        loader.Check(manifest);
        Limits.Check(manifest);
        foreach (var rule in catalog.Plugins.Of<IDeploymentRule>())
        {
            rule.CheckKeys(manifest);
        }

        return version;
    }
}
