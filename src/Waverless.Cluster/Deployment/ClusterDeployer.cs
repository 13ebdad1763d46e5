using Waverless.Apps;
using Waverless.Cluster.Messages.Wire;
using Waverless.Kv;

namespace Waverless.Cluster.Deployment;

/// <summary>
/// Deploys a version to all nodes. First all nodes prepare the version, then all activate it. Nodes
/// that are down do both after their next start.
/// </summary>
internal sealed class ClusterDeployer(
    ClusterCatalog catalog,
    Func<IReadOnlyCollection<NodeId>> members,
    TimeProvider time
)
{
    private CatalogStore Store => catalog.Store;

    /// <summary>Deploys a package.</summary>
    /// <exception cref="AppRejectedException">
    /// This node cannot run the version. Nothing has changed.
    /// </exception>
    /// <exception cref="DeployException">
    /// Another node cannot run the version. Nothing has changed.
    /// </exception>
    /// <exception cref="StorageException">The cluster's metadata cannot be reached.</exception>
    public async Task DeployAsync(AppPackage package, CancellationToken ct)
    {
        await catalog.Removals.WaitAsync(package.Manifest.Name, ct);
        await SweepAsync(ct);
        var (app, hash) = (package.Manifest.Name, package.ContentHash);
        var packed = catalog.Depot.Pack(package);
        var upload = await Store.StoreAsync(hash, packed, time.GetUtcNow(), ct);
        try
        {
            await SwitchAsync(app, hash, package, ct);
        }
        finally
        {
            await FinishUploadAsync(app, upload);
        }
    }

    /// <summary>
    /// Returns the stored versions of an app, newest first, and which of them is active. Returns
    /// null if the app is unknown.
    /// </summary>
    /// <exception cref="StorageException">The cluster's metadata cannot be reached.</exception>
    public async Task<AppRecord?> FindAsync(string app, CancellationToken ct) =>
        (await Store.FindAsync(app, ct))?.Record;

    /// <summary>Activates a stored version again, or the version of the nodes' hosts.</summary>
    /// <exception cref="DeployException">
    /// The version is not stored, or a node cannot run it. Nothing has changed.
    /// </exception>
    /// <exception cref="StorageException">The cluster's metadata cannot be reached.</exception>
    public async Task RollBackAsync(string app, string hash, CancellationToken ct)
    {
        var record = await FindAsync(app, ct);
        var isStored = record?.Versions.Any(version => version.Hash == hash) == true;
        if (!isStored && catalog.Depot.BuiltInOf(app)?.ContentHash != hash)
        {
            var kept = string.Join(", ", record?.Versions.Select(version => version.Hash) ?? []);
            throw new DeployException(
                $"Version '{hash}' of '{app}' is not stored; expected one of: {kept}."
            );
        }

        await SwitchAsync(app, isStored ? hash : CatalogKeys.HostVersion, null, ct);
    }

    private async Task SwitchAsync(
        string app,
        string hash,
        AppPackage? upload,
        CancellationToken ct
    )
    {
        var trial = catalog.BeginTrial(app, hash);
        try
        {
            await SwitchAsync(app, hash, upload, trial, ct);
        }
        finally
        {
            catalog.EndTrial(app, hash);
        }
    }

    private async Task SwitchAsync(
        string app,
        string hash,
        AppPackage? upload,
        StartTrial trial,
        CancellationToken ct
    )
    {
        var begun = await Store.ChangeAsync(app, record => Begin(record, hash, upload), ct);
        var number = begun.Deployment;
        Dictionary<NodeId, string> unready;
        do
        {
            unready = await WaitAsync(app, number, DeployPhase.Ready, trial, ct);
        } while (IsStarting(app, number, trial, unready));

        if (unready.Values.Any(reason => reason.Length > 0))
        {
            await Store.ChangeAsync(app, record => Abandon(record, number), CancellationToken.None);
            throw trial.Rejection is null
                ? new DeployException(Describe(app, hash, unready))
                : trial.Rejection;
        }

        var dropped = new List<string>();
        var drainMs = upload is null
            ? catalog.Drains.TimeoutMsOf(begun, hash)
            : (long)(upload.Manifest.Drain?.TotalMilliseconds ?? 0);
        Action<AppRecord> activate = record => Activate(record, hash, drainMs, number, dropped);
        var now =
            begun.Active != hash && catalog.Drains.TimeoutMsOf(begun, begun.Active) > 0
                ? await catalog.Drains.SwitchAsync(begun, activate, ct)
                : await Store.ChangeAsync(app, activate, ct);
        if (now.ActiveDeployment != number)
        {
            throw upload?.Replaces is not null
                ? AppOperationException.Changed(app, "another deployment or a removal has begun")
                : new DeployException(
                    $"'{app}' {hash} was not deployed: a later deployment or removal has replaced it."
                );
        }

        await WaitAsync(app, number, DeployPhase.On, null, ct);
        foreach (var old in dropped)
        {
            await Store.DeleteAsync(old, ct);
        }
    }

    /// <summary>
    /// Returns whether this node is still starting the new app version. The deployment does not time
    /// out during the start, because the app's runtime has its own startup timeout.
    /// </summary>
    private bool IsStarting(
        string app,
        ulong number,
        StartTrial trial,
        Dictionary<NodeId, string> unready
    ) =>
        !trial.IsOver
        && catalog.IsPreparing
        && catalog.LatestOf(app) <= number
        && unready.ContainsKey(catalog.Self)
        && unready.Values.All(reason => reason.Length == 0);

    private async Task FinishUploadAsync(string app, Upload upload)
    {
        try
        {
            var record = await FindAsync(app, CancellationToken.None);
            await FinishUploadAsync(upload, record is null ? [] : [record], CancellationToken.None);
        }
        catch (StorageException)
        {
            // A failed cleanup must not hide the result of the deployment. A later deployment repeats
            // the cleanup.
        }
    }

    /// <summary>
    /// Cleans up after deployments that did not finish because their node failed.
    /// </summary>
    private async Task SweepAsync(CancellationToken ct)
    {
        var before = time.GetUtcNow() - DeployLimits.UploadLifetime;
        if (await Store.ListUnfinishedAsync(before, ct) is not { Count: > 0 } forgotten)
        {
            return;
        }

        var damaged = new HashSet<string>();
        var records = await Store.AllAsync(ct, damaged);
        if (damaged.Count > 0)
        {
            // A damaged record can refer to any package.
            return;
        }

        foreach (var upload in forgotten)
        {
            await FinishUploadAsync(upload, records, ct);
        }
    }

    /// <summary>
    /// Deletes an uploaded package if no stored app version uses it. Skips packages that are still
    /// being deployed.
    /// </summary>
    private async Task FinishUploadAsync(
        Upload upload,
        List<AppRecord> records,
        CancellationToken ct
    )
    {
        if (!records.Exists(record => record.Preparing == upload.Hash))
        {
            var isKept = records.Exists(record =>
                record.Versions.Any(version => version.Hash == upload.Hash)
            );
            await Store.FinishUploadAsync(upload, isKept, ct);
        }
    }

    private Task<Dictionary<NodeId, string>> WaitAsync(
        string app,
        ulong number,
        DeployPhase phase,
        StartTrial? trial,
        CancellationToken ct
    ) =>
        catalog.Acks.WaitAsync(
            members,
            node =>
                node == catalog.Self && trial is { IsOver: false }
                    ? ""
                    : CatalogKeys.AckOf(app, number, phase, node),
            () => catalog.LatestOf(app) > number,
            DeployLimits.PhaseTimeout,
            time,
            ct
        );

    /// <summary>
    /// Marks a version as being prepared and assigns a new deployment number. Does nothing if that
    /// version is already being prepared, so simultaneous deployments of a version share one number.
    /// </summary>
    private void Begin(AppRecord record, string hash, AppPackage? upload)
    {
        if (record.IsRemoving)
        {
            throw AppOperationException.Pending(record.App);
        }

        if (upload is not null)
        {
            var isOfHost = record.Active is "" or CatalogKeys.HostVersion;
            AppOperationException.ThrowIfChanged(
                upload,
                isOfHost ? catalog.Depot.BuiltInOf(record.App)?.ContentHash ?? "" : record.Active
            );
        }

        if (record.Preparing != hash)
        {
            record.Preparing = hash;
            record.Deployment++;
        }
    }

    private static void Abandon(AppRecord record, ulong number)
    {
        if (record.Deployment == number)
        {
            record.Preparing = "";
        }
    }

    private void Activate(
        AppRecord record,
        string hash,
        long drainMs,
        ulong number,
        List<string> dropped
    )
    {
        dropped.Clear();
        if (record.Deployment != number || record.ActiveDeployment == number)
        {
            return;
        }

        record.Active = hash;
        record.ActiveDeployment = number;
        record.Preparing = "";
        if (record.Versions.FirstOrDefault(version => version.Hash == hash) is { } known)
        {
            record.Versions.Remove(known);
        }

        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        record.Versions.Insert(
            0,
            new AppVersionRecord
            {
                Hash = hash,
                DeployedMs = now,
                DrainMs = drainMs,
            }
        );
        while (record.Versions.Count > DeployLimits.VersionsMax)
        {
            dropped.Add(record.Versions[^1].Hash);
            record.Versions.RemoveAt(record.Versions.Count - 1);
        }
    }

    private static string Describe(string app, string hash, Dictionary<NodeId, string> unready) =>
        $"'{app}' {hash} was not deployed: "
        + string.Join(
            "; ",
            unready
                .Where(node => node.Value.Length > 0)
                .Select(node => $"node {node.Key}: {node.Value}")
        );
}
