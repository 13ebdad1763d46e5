using System.Globalization;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Waverless.Cluster;
using Waverless.Hosting.Admission;
using Waverless.Hosting.Cluster;
using Waverless.Hosting.Entities;
using Waverless.Hosting.Joining;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Storage;

namespace Waverless.Hosting;

/// <summary>
/// Opens the node once: when its host starts, or earlier if the host's code uses the node before
/// that. Thread-safe.
/// </summary>
internal sealed class NodeStart(
    Node node,
    DeferredStart deferred,
    AppStartup startup,
    LocalRemovals removals,
    ClusterSetup cluster,
    IOptions<WaverlessOptions> options,
    SettingsCheck settings,
    StoreAdmission admission,
    IStorageEngine engine,
    TimeProvider time,
    ILogger<NodeLifetime> logger,
    IHostApplicationLifetime? lifetime = null
)
{
    private readonly Lock _lock = new();
    private Task? _opening;

    /// <summary>
    /// Opens the store and deploys the apps. Events and timers are not processed yet.
    /// </summary>
    /// <param name="ct">Cancels the start. Only the token of the first call is used.</param>
    /// <exception cref="Apps.AppRejectedException">
    /// One of the host's own apps cannot run.
    /// </exception>
    /// <exception cref="StorageException">The store cannot be opened.</exception>
    public Task OpenAsync(CancellationToken ct)
    {
        lock (_lock)
        {
            // Open the node on the thread pool, so that the startup code does not run under _lock or
            // on the thread of a caller that only reads a key.
            return _opening ??= Task.Run(() => OpenUntilStoppingAsync(ct), CancellationToken.None);
        }
    }

    // A start can wait for other nodes without a limit, and an early use of the node passes no token.
    private async Task OpenUntilStoppingAsync(CancellationToken ct)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(
            ct,
            lifetime?.ApplicationStopping ?? default
        );
        await OpenOnceAsync(either.Token);
    }

    /// <summary>Returns null without a lasting folder. A database admits its hosts when they join.</summary>
    private FolderMark? FindFolderMark() =>
        node.Cluster?.Leases is null
        && options.Value.DataFolder is not null
        && engine.As<RocksDbStorageEngine>() is { } store
            ? new(startup.DataFolder, node.Triggers, store)
            : null;

    private async Task OpenOnceAsync(CancellationToken ct)
    {
        var began = time.GetTimestamp();
        if (node.Cluster is { } member && cluster.Joined is { } folder)
        {
            new KnownNodesWriter(member, folder, logger).Start();
        }

        if (cluster.CanExpire)
        {
            new CertificateIssuer(node.Cluster!, cluster).Serve();
        }

        var apps = 0;
        try
        {
            deferred.SetJoined();
            var mark = FindFolderMark();
            await node.OpenAsync(
                async () =>
                {
                    if (mark is not null)
                    {
                        await admission.AdmitAsync(mark);
                    }

                    apps = await startup.DeployAsync(node.Deployer, node.Catalog, ct);
                    removals.Resume();
                },
                () => ShapeCheck.RunAsync(node),
                ct
            );
        }
        catch (Exception failure)
        {
            // Report the failure before stopping the node, so that callers that are waiting for the
            // node receive this exception.
            node.Readiness.Fail(failure);

            // The host does not stop services that failed to start, so the store must be closed
            // here.
            await node.StopAsync(new CancellationToken(canceled: true));
            throw;
        }

        if (cluster.CanExpire)
        {
            new CertificateRenewal(node, cluster, time, logger).Start();
        }

        var data =
            node.Cluster?.Leases is not null ? "in the cluster's database"
            : options.Value.DataFolder is null ? "in memory only"
            : startup.DataFolder;
        var count =
            apps == 1 ? "1 app" : string.Create(CultureInfo.InvariantCulture, $"{apps} apps");
        Log.Ready(logger, count, time.GetElapsedTime(began).TotalSeconds, data);
        settings.CheckNames(node.Catalog);
        deferred.SetOpen();
    }
}
