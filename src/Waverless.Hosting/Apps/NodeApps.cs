using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Apps.Packaging;
using Waverless.Cluster;
using Waverless.Cluster.Deployment;
using Waverless.Cluster.Messages.Wire;
using Waverless.Concurrency;
using Waverless.Hosting.Packages;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Hosting;

/// <summary>Changes the apps of a node or its cluster, for host code and for the management API.</summary>
internal sealed class NodeApps(
    NodeSource nodes,
    AppProblems problems,
    IOptions<WaverlessOptions> options,
    IServiceProvider services,
    IHostApplicationLifetime? lifetime = null
) : IApps
{
    /// <summary>Time for which a stopping host waits for a change. A compilation can take minutes.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    private Node Node => nodes.Node;

    private AppInstaller Installer => field ??= services.GetRequiredService<AppInstaller>();

    private AppVersions Versions => field ??= services.GetRequiredService<AppVersions>();

    private LocalRemovals Local => field ??= services.GetRequiredService<LocalRemovals>();

    private ClusterCatalog? Shared => Node.Cluster?.Catalog;

    public async Task<string> DeployAsync(
        string app,
        AppSource source,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(app);
        ArgumentNullException.ThrowIfNull(source);
        CallerContext.Leave();
        var package = await source.ReadAsync(app, options.Value.Packages, services, ct);
        // Other nodes, and this node after a restart, get the package from its files alone.
        return PackageZip.Unpack(PackageZip.Pack(package), app).ContentHash == package.ContentHash
            ? await DeployAsync(package, ct)
            : throw new AppRejectedException(
                app,
                AppRejectionCode.PackageInvalid,
                ["The package's name or manifest differs from its files. Use AppSource.FromFiles."]
            );
    }

    /// <summary>Deploys a package that was read from its files.</summary>
    public Task<string> DeployAsync(AppPackage package, CancellationToken ct) =>
        ChangeAsync(
            package.Manifest.Name,
            async () =>
            {
                var pinned = ScriptDefaults.Pin(package);
                if (
                    pinned.ContentHash != package.ContentHash
                    && Node.Deployer.RuntimeOf(package) == "script"
                )
                {
                    package = pinned;
                }

                if (package.Replaces is not null && Shared is null)
                {
                    var current = AppVersions.CurrentOf(Versions.Of(package.Manifest.Name, null));
                    AppOperationException.ThrowIfChanged(package, current ?? "");
                }

                package = await Versions.KeepRulesAsync(package, CancellationToken.None);
                await Installer.InstallAsync(package, CancellationToken.None);
                return package.ContentHash;
            },
            ct
        );

    public Task<IReadOnlyList<AppDescription>> ListAsync(CancellationToken ct = default) =>
        RunAsync<IReadOnlyList<AppDescription>>(
            async () =>
            {
                var records = (Shared is null ? [] : await Shared.Store.AllAsync(ct)).ToDictionary(
                    record => record.App
                );
                return
                [
                    .. records
                        .Keys.Union(Node.Catalog.Current.Apps.Keys)
                        .Union(Node.Catalog.Removals.Keys)
                        .Union(problems.All.Select(problem => problem.Key))
                        .Order(StringComparer.Ordinal)
                        .Select(app => Describe(app, records.GetValueOrDefault(app)))
                        .OfType<AppDescription>(),
                ];
            },
            ct
        );

    public Task<AppDescription?> FindAsync(string app, CancellationToken ct = default) =>
        NameRules.RefuseApp(app) is not null
            ? Task.FromResult<AppDescription?>(null)
            : RunAsync(
                async () =>
                    Describe(
                        app,
                        Shared is null ? null : (await Shared.Store.FindAsync(app, ct))?.Record
                    ),
                ct
            );

    public Task<string> RollBackAsync(
        string app,
        string? version = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(app);
        return ChangeAsync(app, () => SwitchAsync(app, version), ct);
    }

    public Task<bool> RemoveAsync(
        string app,
        AppDataPolicy data = AppDataPolicy.Keep,
        CancellationToken ct = default
    ) =>
        !Enum.IsDefined(data) ? throw new ArgumentOutOfRangeException(nameof(data))
        : NameRules.RefuseApp(app) is not null ? Task.FromResult(false)
        : RunAsync(
            () =>
                Installer.IsBuiltIn(app)
                    ? throw AppOperationException.BuiltIn(app, "this host")
                    : Shared?.Removals.RemoveAsync(app, data, CancellationToken.None)
                        ?? Local.RemoveAsync(app, data),
            ct
        );

    private async Task<string> SwitchAsync(string app, string? hash)
    {
        if (await FindAsync(app) is not { Versions: { Count: > 0 } stored })
        {
            throw new AppOperationException(
                AppOperationError.NotFound,
                $"There is no app '{app}'."
            );
        }

        if (
            stored.FirstOrDefault(version =>
                hash is null ? !version.IsActive : version.Hash == hash
            )
            is not { } target
        )
        {
            var kept = string.Join(", ", stored.Select(version => version.Hash));
            var wanted = hash is null ? "An earlier version" : $"The version '{hash}'";
            throw new AppOperationException(
                AppOperationError.VersionNotKept,
                $"{wanted} of '{app}' is not available; expected one of: {kept}."
            );
        }

        try
        {
            await Versions.SwitchAsync(app, target, CancellationToken.None);
            return target.Hash;
        }
        catch (DeployException refused)
        {
            throw new AppOperationException(AppOperationError.NotSwitched, refused.Message);
        }
    }

    private AppDescription? Describe(string app, AppRecord? record)
    {
        AppState? state =
            (record?.IsRemoving ?? Local.IsRemoving(app)) ? AppState.Removing
            : Node.Catalog.Current.Apps.ContainsKey(app) ? AppState.Deployed
            : problems.Contains(app) ? AppState.Failed
            : record?.Active.Length > 0 ? AppState.Deployed
            : (record?.DataPhase ?? Node.Remover.Find(app).Phase) == RemovalPhase.Kept
                ? AppState.Removed
            : null;
        return state is { } found
            ? new(
                app,
                found,
                found is AppState.Removing or AppState.Removed ? [] : Versions.Of(app, record)
            )
            {
                IsBuiltIn = Installer.IsBuiltIn(app),
            }
            : null;
    }

    // In a cluster, the app's record orders the changes.
    private Task<T> ChangeAsync<T>(string app, Func<Task<T>> change, CancellationToken ct) =>
        RunAsync(
            () =>
                UntilStoppedAsync(
                    app,
                    Shared is null ? Local.RunExclusiveAsync(app, change) : change()
                ),
            ct
        );

    /// <summary>Ends the wait for a change, because the web server does not stop during a request.</summary>
    private async Task<T> UntilStoppedAsync<T>(string app, Task<T> changing)
    {
        const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing;
        Task ended = changing;
        await ended.WaitAsync(lifetime?.ApplicationStopping ?? default).ConfigureAwait(Quietly);

        // Compilations run in real time, also in a host with a test clock.
        await ended.WaitAsync(StopTimeout, TimeProvider.System).ConfigureAwait(Quietly);
        return changing.IsCompleted
            ? await changing
            : throw new StorageException(
                StorageError.Unavailable,
                $"The node is stopping, and the deployment of '{app}' has not ended. Deploy the app again "
                    + "on a running node."
            );
    }

    /// <summary>Opens the node, and runs work without the trace and state of a calling function.</summary>
    private async Task<T> RunAsync<T>(Func<Task<T>> work, CancellationToken ct)
    {
        CallerContext.Leave();
        await Node.Readiness.EnsureOpen().WaitAsync(ct);
        Task<T> running;
        using (ExecutionContext.SuppressFlow())
        {
            running = Task.Run(work, ct);
        }

        return await running.WaitAsync(ct);
    }
}
