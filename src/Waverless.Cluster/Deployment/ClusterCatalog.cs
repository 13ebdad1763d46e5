using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Cluster.Messages.Wire;
using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Cluster.Deployment;

/// <summary>
/// Keeps the apps on this node in sync with the cluster's catalog. At startup and after each
/// catalog change, this class downloads, prepares and activates app versions, and acknowledges each
/// step.
/// </summary>
internal sealed class ClusterCatalog(
    CatalogStore catalog,
    IPackageDepot depot,
    NodeRecord self,
    CatalogRecovery recovery,
    MetadataRestartSignal life,
    TimeProvider time,
    BackgroundHealth health,
    ILogger logger
)
{
    private const string Subject = "catalog";

    private readonly NodeId _self = new(self.Node);
    private readonly DeploymentSteps _steps = new(catalog, depot, new(self.Node), logger);

    // For each app, the version that this node has already prepared.
    private readonly ConcurrentDictionary<string, string> _ready = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, ulong> _latest = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, string> _active = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, long> _deployed = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(string App, string Hash), StartTrial> _trials = new();
    private volatile SortedSet<string> _damaged = [];
    private volatile bool _isCurrent;
    private int _preparing;
    private TimeSpan _retryAfter = DeployLimits.RetryDelay;
    private readonly TaskCompletionSource _caughtUp = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    /// <summary>The id of this node.</summary>
    public NodeId Self => _self;

    /// <summary>
    /// Whether this node is preparing an app version. A deployment started on this node checks this
    /// flag, so that it can wait past its timeout for a slow preparation.
    /// </summary>
    public bool IsPreparing => Volatile.Read(ref _preparing) > 0;

    /// <summary>The acknowledgements that all nodes have sent for deployment steps.</summary>
    public DeploymentAcks Acks => _steps.Acks;

    public CatalogStore Store => catalog;

    public required ClusterRemovals Removals { get; init; }

    public required ClusterDrains Drains { get; init; }

    public IPackageDepot Depot => depot;

    /// <summary>
    /// Returns whether this node may be behind the cluster's version of an app. True if the catalog
    /// is unavailable, or if this node has not activated the cluster's active version.
    /// </summary>
    public bool MayBePending(string app) =>
        !_isCurrent
        || _damaged.Contains(app)
        || (_active.TryGetValue(app, out var hash) && hash != depot.ActiveHash(app));

    /// <summary>Returns whether a version of an app was deployed to the cluster.</summary>
    public bool HasActive(string app) => _active.ContainsKey(app);

    /// <summary>
    /// Returns the number of the latest deployment of an app that this node has seen, or 0 if there
    /// is none.
    /// </summary>
    public ulong LatestOf(string app) => _latest.GetValueOrDefault(app);

    /// <summary>
    /// Requests a trial start, which checks that an app version can run before the version is
    /// activated. This node runs the trial when it prepares the version. <see cref="EndTrial"/>
    /// withdraws the request.
    /// </summary>
    public StartTrial BeginTrial(string app, string hash) =>
        _trials.GetOrAdd((app, hash), _ => new StartTrial());

    /// <summary>
    /// Withdraws the request that <see cref="BeginTrial"/> made. Called when the deployment of the app
    /// version has ended.
    /// </summary>
    public void EndTrial(string app, string hash) => _trials.TryRemove((app, hash), out _);

    /// <summary>
    /// Returns when the active version of an app was deployed, or null if that is unknown.
    /// </summary>
    public DateTimeOffset? DeployedAt(string app) =>
        _deployed.TryGetValue(app, out var ms) ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;

    /// <summary>
    /// Completes when the node has applied the catalog for the first time, or after
    /// <see cref="SkipCatchUp"/>.
    /// </summary>
    public Task CaughtUp => _caughtUp.Task;

    /// <summary>
    /// Completes <see cref="CaughtUp"/> although the catalog may not be applied yet.
    /// </summary>
    public void SkipCatchUp() => _caughtUp.TrySetResult();

    /// <summary>
    /// Watches the cluster's catalog and applies its changes until the token is cancelled.
    /// </summary>
    public Task RunAsync(CancellationToken ct) =>
        MetadataLoop.RunAsync(
            FollowAsync,
            failure =>
            {
                _isCurrent = false;
                Log.CatalogUnreachable(logger, failure.Message);
                health.Fail(ClusterWork.Metadata, Subject, failure.Message);
            },
            DeployLimits.RetryDelay,
            life,
            time,
            ct
        );

    private async Task FollowAsync(CancellationToken ct)
    {
        await using var slow = new SlowPreparations(time);
        while (!ct.IsCancellationRequested)
        {
            await ReadAndWatchAsync(slow, ct);
        }
    }

    private async Task ReadAndWatchAsync(SlowPreparations slow, CancellationToken ct)
    {
        var reread = slow.Reread;

        // Get the catalog's current position first. The scans below find all changes up to that
        // position, and the watch finds all later changes.
        var position = await catalog.RegisterAsync(self, ct);
        await foreach (var (key, text) in catalog.AcksAsync(ct))
        {
            Acks.Add(key, text);
        }

        var damaged = new SortedSet<string>(StringComparer.Ordinal);
        var records = await catalog.AllAsync(ct, damaged);
        _damaged = damaged;
        if (await recovery.RestoreAsync(records, _latest, ct, damaged))
        {
            records = await catalog.AllAsync(ct);
        }

        Removals.EndLost(records.Select(record => record.App).Concat(damaged));
        Drains.EndLost(records.Select(record => record.App).Concat(damaged));
        var isBehind = damaged.Count > 0;
        foreach (var chunk in records.Chunk(CatalogPage.AppsMax))
        {
            var page = new CatalogPage();
            await page.PrefetchAsync(chunk, catalog, depot, ct);
            foreach (var record in chunk)
            {
                isBehind |= !await ReconcileAsync(record, slow, page, ct);
            }

            await _steps.AcknowledgeAsync(page, ct);
        }

        _isCurrent = true;
        health.Report(
            ClusterWork.Metadata,
            Subject,
            damaged.Min is { } first ? CatalogStore.DescribeDamaged(first)
                : isBehind ? "A deployment cannot be applied"
                : null
        );
        _caughtUp.TrySetResult();
        if (!isBehind)
        {
            _retryAfter = DeployLimits.RetryDelay;
            await WatchAsync(position, Timeout.InfiniteTimeSpan, slow, reread, ct);
        }
        else
        {
            // A deployment step has failed, for example because the disk was full. Retry with
            // backoff.
            _retryAfter = Min(_retryAfter * 2, DeployLimits.MaxRetryDelay);
            await WatchAsync(position, _retryAfter, slow, reread, ct);
        }
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>
    /// Applies changes until the given time has passed or a change could not be applied.
    /// </summary>
    private async Task WatchAsync(
        Revision position,
        TimeSpan longest,
        SlowPreparations slow,
        CancellationToken reread,
        CancellationToken ct
    )
    {
        using var ends = new CancellationTokenSource(longest, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, ends.Token, reread);
        try
        {
            await foreach (var change in catalog.Store.WatchAsync(position, 0, either.Token))
            {
                if (!await ApplyAsync(change, slow, ct))
                {
                    return;
                }
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // The time limit has expired or a preparation has ended. The caller reads the catalog again.
        }
    }

    /// <summary>
    /// Applies a change of the cluster's catalog to this node. Returns false if that fails.
    /// </summary>
    private async Task<bool> ApplyAsync(
        KvChange change,
        SlowPreparations slow,
        CancellationToken ct
    )
    {
        var key = change.Key.ToString();
        if (key.StartsWith(CatalogKeys.AckPrefix, StringComparison.Ordinal))
        {
            if (change.Value is { } text)
            {
                Acks.Add(key, Encoding.UTF8.GetString(text.Span));
            }
            else
            {
                Acks.Remove(key);
            }
        }
        else if (key.StartsWith(CatalogKeys.AppPrefix, StringComparison.Ordinal))
        {
            var app = key[CatalogKeys.AppPrefix.Length..];
            if (await catalog.FindAsync(app, ct) is { } found)
            {
                return await ReconcileAsync(found.Record, slow, page: null, ct);
            }
        }

        return true;
    }

    /// <summary>
    /// Applies an app's catalog record to this node. Returns false if the node does not run the app's
    /// active version afterwards.
    /// </summary>
    private async Task<bool> ReconcileAsync(
        AppRecord record,
        SlowPreparations slow,
        CatalogPage? page,
        CancellationToken ct
    )
    {
        var app = record.App;
        _latest[app] = record.Deployment;
        Drains.Follow(record);
        if (slow.Defer(record, _trials.GetValueOrDefault((app, record.Preparing))))
        {
            return true;
        }

        if (!await Removals.TryUnloadAsync(record))
        {
            return false;
        }

        if (record.DataPhase != RemovalPhase.None)
        {
            Forget(record);
        }

        var isOn = true;
        if (record.Active == CatalogKeys.HostVersion)
        {
            _active.TryRemove(app, out _);
            _deployed.TryRemove(app, out _);
            isOn = await _steps.RunAsync(
                record,
                record.Active,
                record.ActiveDeployment,
                DeployPhase.On,
                depot.ActiveHash(app) == (depot.BuiltInOf(app)?.ContentHash ?? ""),
                depot.RevertAsync,
                page,
                ct
            );
        }
        else if (record.Active.Length > 0)
        {
            _active[app] = record.Active;
            if (record.Versions.FirstOrDefault(one => one.Hash == record.Active) is { } version)
            {
                _deployed[app] = version.DeployedMs;
            }

            isOn = await _steps.RunAsync(
                record,
                record.Active,
                record.ActiveDeployment,
                DeployPhase.On,
                depot.ActiveHash(app) == record.Active,
                depot.InstallAsync,
                page,
                ct
            );
        }

        // The node may run another version now.
        Drains.Follow(record);
        Removals.Follow(record);
        if (record.Preparing.Length > 0)
        {
            var trial = _trials.GetValueOrDefault((app, record.Preparing));
            var preparation = BecomeReadyAsync(record, trial, ct);
            await (isOn ? slow.WaitAsync(record, trial, preparation) : preparation);
        }
        else if (isOn)
        {
            _ready.TryRemove(app, out _);
            depot.DiscardPrepared(app);
        }

        return isOn;
    }

    private async Task BecomeReadyAsync(AppRecord record, StartTrial? trial, CancellationToken ct)
    {
        var app = record.App;
        var isRollback = record.Versions.Any(version => version.Hash == record.Preparing);
        var isReady = await _steps.RunAsync(
            record,
            record.Preparing,
            record.Deployment,
            DeployPhase.Ready,
            depot.ActiveHash(app) == record.Preparing
                || (
                    _ready.GetValueOrDefault(app) == record.Preparing
                    && trial is null or { HasStarted: true }
                ),
            (package, cancel) =>
                PrepareAsync(package with { IsRestored = isRollback }, trial, cancel),
            page: null,
            ct
        );
        if (isReady)
        {
            _ready[app] = record.Preparing;
        }

        trial?.IsOver = true;
    }

    private void Forget(AppRecord removed)
    {
        var app = removed.App;
        _deployed.TryRemove(app, out _);
        _steps.Forget(app);
        if (depot.IsBuiltIn(app))
        {
            _active.TryRemove(app, out _);
        }
        else
        {
            // The entry makes this node reject the commits of a node that has missed the removal.
            _active[app] = "";
        }
    }

    private async Task PrepareAsync(AppPackage package, StartTrial? trial, CancellationToken ct)
    {
        Interlocked.Increment(ref _preparing);
        try
        {
            await depot.PrepareAsync(package, mustStart: trial is not null, ct);
            trial?.HasStarted = true;
        }
        catch (AppRejectedException refusal)
        {
            trial?.Rejection = refusal;
            throw;
        }
        finally
        {
            Interlocked.Decrement(ref _preparing);
        }
    }
}
