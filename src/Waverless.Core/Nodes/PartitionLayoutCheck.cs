using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Nodes;

/// <summary>
/// Rejects an app version if its partition settings would map existing keys to a different partition.
/// The app would no longer find those keys.
/// </summary>
/// <param name="local">The node's own store.</param>
/// <param name="parts">
/// The dependencies of the node. <c>parts.Engine</c> is the store of the whole cluster, or
/// <paramref name="local"/> on a single node.
/// </param>
internal sealed class PartitionLayoutCheck(IStorageEngine local, NodeParts parts) : IDataCheck
{
    /// <summary>Maximum number of keys that are read at once.</summary>
    private const int PageKeysMax = 1_000;

    // Apps that were deployed with changed partition settings during this node's startup. Their data
    // on other nodes has not been checked yet.
    private readonly Dictionary<string, (AppManifest Next, PartitionLayout Before)> _unchecked =
        new(StringComparer.Ordinal);
    private volatile bool _isStarting = true;

    private bool IsInCluster => !ReferenceEquals(local, parts.Engine);

    /// <inheritdoc/>
    public ValueTask CheckAsync(
        AppManifest next,
        AppManifest? current,
        bool isTrial,
        CancellationToken ct
    )
    {
        if (IsInCluster && !_isStarting && !isTrial)
        {
            // No check is needed here. The node that began the deployment has checked the data of all
            // nodes.
            return default;
        }

        var after = PartitionLayout.Of(next);
        var before = current is null
            ? FindStoredLayout(next.Name, after)
            : PartitionLayout.Of(current);
        if (before is null || before.IsSameAs(after))
        {
            return default;
        }

        var isNew = current is null && parts.Layouts.Find(next.Name) is null;
        return CheckAsync(next, before, after, isNew, ct);
    }

    /// <inheritdoc/>
    public void Deployed(AppManifest manifest)
    {
        if (!_isStarting || !_unchecked.ContainsKey(manifest.Name))
        {
            SaveLayout(manifest);
        }
    }

    /// <summary>
    /// Runs <paramref name="deploy"/>, which deploys the node's initial apps. During this deployment,
    /// the layout check reads only this node's own data.
    /// </summary>
    public async Task StartAsync(Func<Task> deploy)
    {
        await deploy();
        _isStarting = false;
    }

    /// <summary>
    /// Checks the data on other nodes for apps whose partition settings changed at node startup.
    /// Called once the cluster is reachable.
    /// </summary>
    /// <param name="catalog">The deployed apps.</param>
    /// <param name="ct">Cancels the check.</param>
    /// <exception cref="AppRejectedException">
    /// Existing keys would be in the wrong partition.
    /// </exception>
    public async Task CheckClusterAsync(AppCatalog catalog, CancellationToken ct)
    {
        foreach (var (app, (next, before)) in _unchecked)
        {
            var current = catalog.Current.Apps.GetValueOrDefault(app)?.Manifest;
            if (!ReferenceEquals(current, next))
            {
                // Skip the app, because the cluster has deployed another version since this node started.
                continue;
            }

            try
            {
                var after = PartitionLayout.Of(next);
                var partitions = after.PartitionsMovedFrom(before);
                await CheckAsync(parts.Engine, partitions, next, before, after, ct);
                SaveLayout(next);
            }
            catch (StorageException failure)
            {
                // Only log the failure, because the other nodes may still be starting. Each node
                // checks its own data, and this node repeats the cluster-wide check at its next
                // start.
                Log.DataUnchecked(parts.Loggers.CreateLogger<Node>(), app, failure.Message);
            }
        }

        _unchecked.Clear();
    }

    private void SaveLayout(AppManifest manifest)
    {
        var layout = PartitionLayout.Of(manifest);
        var kept = parts.Layouts.Find(manifest.Name);

        // A cluster node stores the layout even if an app has only one partition, because the app's
        // data may be on another node.
        if (kept is null ? IsInCluster || layout.Count > 1 : !kept.IsSameAs(layout))
        {
            parts.Layouts.Save(manifest.Name, layout);
        }
    }

    /// <summary>
    /// Returns the partition layout of an app's stored data, or null if the layout is unknown. Used
    /// when the app is not currently deployed.
    /// </summary>
    private PartitionLayout? FindStoredLayout(string app, PartitionLayout after) =>
        parts.Layouts.Find(app)
        ?? (
            after.Count == 1 || local.Partitions.Any(one => one.App == app && one.Number > 0)
                ? null
                : PartitionLayout.Single
        );

    private async ValueTask CheckAsync(
        AppManifest next,
        PartitionLayout before,
        PartitionLayout after,
        bool isNew,
        CancellationToken ct
    )
    {
        if (!IsInCluster || _isStarting)
        {
            var own = local.Partitions.Where(one => one.App == next.Name).Select(one => one.Number);
            await CheckAsync(local, own.Order(), next, before, after, ct);
            if (IsInCluster && !isNew)
            {
                _unchecked[next.Name] = (next, before);
            }

            return;
        }

        try
        {
            var partitions = after.PartitionsMovedFrom(before);
            await CheckAsync(parts.Engine, partitions, next, before, after, ct);
        }
        catch (StorageException) when (isNew)
        {
            // The data could not be read. Accept the version anyway: the app is new, so it probably
            // has no data.
        }
        catch (StorageException failure)
        {
            throw Reject(
                next,
                before,
                after,
                "The app may have data that the new version would not find. The data could not be checked: "
                    + $"{failure.Message.TrimEnd('.')}. Deploy the version again when all nodes can be "
                    + "reached"
            );
        }
    }

    private static async Task CheckAsync(
        IStorageEngine store,
        IEnumerable<int> partitions,
        AppManifest next,
        PartitionLayout before,
        PartitionLayout after,
        CancellationToken ct
    )
    {
        var used = UsedKeys(next);
        var prefixes = after.PrefixesMovedFrom(before, used);
        foreach (var partition in partitions)
        {
            foreach (var prefix in prefixes)
            {
                var range = KvRange.Prefix(prefix, PageKeysMax);
                for (KvKey? from = range.From; from is { } key; )
                {
                    var id = new PartitionId(next.Name, partition);
                    var page = await store.ScanAsync(id, range.ContinueAt(key), default, ct);
                    Check(page, partition, next, before, after, used);
                    from = page.Next;
                }
            }
        }
    }

    private static void Check(
        KvPage page,
        int partition,
        AppManifest next,
        PartitionLayout before,
        PartitionLayout after,
        List<KeyPattern> used
    )
    {
        foreach (var entry in page.Entries)
        {
            var key = entry.Key.Span;
            var other = after.PartitionOf(key);

            // Ignore keys that were already in the wrong partition under the old version.
            if (
                other != partition
                && before.PartitionOf(key) == partition
                && IsUsed(entry.Key, used)
            )
            {
                throw Reject(
                    next,
                    before,
                    after,
                    "The app has data that the new version would not find: the key "
                        + $"'{KvRejection.FormatKey(key)}' is in partition {partition}, and the new version "
                        + $"would look for it in partition {other}"
                );
            }
        }
    }

    /// <summary>
    /// Returns the key patterns that an app version uses. The layout check ignores keys that match
    /// none of these patterns.
    /// </summary>
    /// <remarks>
    /// Ignored keys stay in the store. They are readable again once the original partition settings
    /// are restored.
    /// </remarks>
    private static List<KeyPattern> UsedKeys(AppManifest manifest) =>
        [
            .. manifest
                .Functions.SelectMany(function => function.Kvs)
                .Select(grant => grant.Pattern)
                .Where(pattern => pattern.App is null)
                .Concat(manifest.Shares.Select(share => share.Pattern))
                .Distinct(),
        ];

    private static bool IsUsed(KvKey key, List<KeyPattern> used) =>
        used.Exists(pattern => pattern.Matches(key.Span));

    private static AppRejectedException Reject(
        AppManifest next,
        PartitionLayout before,
        PartitionLayout after,
        string reason
    ) =>
        new(
            next.Name,
            AppRejectionCode.ManifestInvalid,
            [
                $"{reason}. The data was stored with {before.Describe(after)}; the new version has "
                    + $"{after.Describe(before)}. Keep the old settings, or deploy the new version under "
                    + "another app name.",
            ]
        );
}
