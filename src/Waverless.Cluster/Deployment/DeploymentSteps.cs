using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Cluster.Messages.Wire;
using Waverless.Kv;

namespace Waverless.Cluster.Deployment;

/// <summary>Runs this node's steps of deployments, and acknowledges each step once. Thread-safe.</summary>
internal sealed class DeploymentSteps(
    CatalogStore catalog,
    IPackageDepot depot,
    NodeId self,
    ILogger logger
)
{
    private readonly ConcurrentDictionary<(string App, DeployPhase Phase), ulong> _acknowledged =
    [];

    /// <inheritdoc cref="ClusterCatalog.Acks"/>
    public DeploymentAcks Acks { get; } = new();

    /// <summary>Drops the steps of a removed app.</summary>
    public void Forget(string app)
    {
        _acknowledged.TryRemove((app, DeployPhase.Ready), out _);
        _acknowledged.TryRemove((app, DeployPhase.On), out _);
    }

    /// <summary>Sends the acknowledgements that <see cref="RunAsync"/> has added to a page.</summary>
    public async Task AcknowledgeAsync(CatalogPage page, CancellationToken ct)
    {
        if (page.Activated.Count == 0)
        {
            return;
        }

        await catalog.AckAsync(page.Activated.Select(KeyOf), "", ct);
        foreach (var record in page.Activated)
        {
            Acks.Add(KeyOf(record), "");
            _acknowledged[(record.App, DeployPhase.On)] = record.ActiveDeployment;
        }

        string KeyOf(AppRecord record) =>
            CatalogKeys.AckOf(record.App, record.ActiveDeployment, DeployPhase.On, self);
    }

    /// <summary>
    /// Runs a deployment step, unless the step is already complete, and sends this node's
    /// acknowledgement. Returns whether the step succeeded.
    /// </summary>
    /// <remarks>With a page, a successful activation is acknowledged together with that page.</remarks>
    public async Task<bool> RunAsync(
        AppRecord record,
        string hash,
        ulong deployment,
        DeployPhase phase,
        bool isDone,
        Func<AppPackage, CancellationToken, Task> work,
        CatalogPage? page,
        CancellationToken ct
    )
    {
        var app = record.App;
        var reason = isDone ? "" : await TryAsync(app, hash, work, page, ct);
        if (reason.Length > 0)
        {
            // A failure to prepare a version is not logged as a warning: the active version is
            // unchanged, and the caller of the deployment receives the error.
            var level = phase == DeployPhase.Ready ? LogLevel.Information : LogLevel.Warning;
            Log.DeploymentFailed(logger, level, app, hash, phase, reason);
        }
        else if (_acknowledged.GetValueOrDefault((app, phase)) == deployment)
        {
            return true;
        }
        else if (page is not null)
        {
            page.Activated.Add(record);
            return true;
        }

        var key = CatalogKeys.AckOf(app, deployment, phase, self);
        await catalog.AckAsync([key], reason, ct);
        Acks.Add(key, reason);
        if (reason.Length == 0)
        {
            _acknowledged[(app, phase)] = deployment;
        }

        return reason.Length == 0;
    }

    private async Task<string> TryAsync(
        string app,
        string hash,
        Func<AppPackage, CancellationToken, Task> work,
        CatalogPage? page,
        CancellationToken ct
    )
    {
        try
        {
            if (hash == CatalogKeys.HostVersion)
            {
                if (depot.BuiltInOf(app) is not { } own)
                {
                    return "its host does not provide the app";
                }

                await work(own, ct);
                return "";
            }

            if ((page?.Find(hash) ?? await catalog.FetchAsync(hash, ct)) is not { } packed)
            {
                return "its package was deleted";
            }

            var package = depot.Unpack(packed, app);
            if (package.ContentHash != hash)
            {
                return $"its package has the hash {package.ContentHash}";
            }

            await work(package, ct);
            return "";
        }
        catch (Exception failure)
            when (failure is not (StorageException or OutOfMemoryException)
                && !(failure is OperationCanceledException && ct.IsCancellationRequested)
            )
        {
            // Return the error as a message, because an exception would stop the node from watching
            // the catalog.
            return failure.Message;
        }
    }
}
