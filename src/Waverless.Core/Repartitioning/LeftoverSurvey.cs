using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Timers;

namespace Waverless.Repartitioning;

/// <summary>Shows the keys and timers in health that an earlier version has left out of reach.</summary>
/// <remarks>The findings come from the stored data, so a restart finds them again.</remarks>
internal sealed class LeftoverSurvey(LayoutParts parts, LayoutStore store)
{
    // In a cluster, partitions arrive one by one, and the calls of the old version must end.
    private static readonly TimeSpan StartDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly HashSet<PartitionId> _adopted = [];
    private ITimer? _timer;
    private int _requests;

    // The version for which all keys were found in their places.
    private string? _cleanVersion;

    private DeployedApp? App => parts.Events.Catalog.Current.Apps.GetValueOrDefault(store.App);

    /// <summary>Starts a survey, because the app, its layout or its owners have changed.</summary>
    public void Request()
    {
        if (
            _timer is not null
            || (
                App is { } app
                && (CanHaveKeys(app) || CanHaveTimers(app) || app.Manifest.Tenancy is not null)
            )
        )
        {
            Schedule(parts.Peers is null ? TimeSpan.Zero : StartDelay);
        }
    }

    private static bool CanHaveTimers(DeployedApp app) =>
        app.Partitions.HasChanged || app.Manifest.KeyType is not null;

    private bool CanHaveKeys(DeployedApp app) =>
        parts.Peers is not null && !app.Partitions.Rules.IsEmpty;

    private void Schedule(TimeSpan delay)
    {
        lock (_lock)
        {
            _timer?.Dispose();
            _timer = parts.Delays.CreateTimer(_ => Start(), null, delay, Timeout.InfiniteTimeSpan);
        }
    }

    private void Start()
    {
        if (!parts.Tasks.IsStopping && Interlocked.Increment(ref _requests) == 1)
        {
            parts.Tasks.Start(RunAsync);
        }
    }

    private async Task RunAsync()
    {
        try
        {
            await parts.Readiness.Task;
            var app = App;
            if (app is { LayoutGate.IsChanging: true } || parts.Events.HasOtherVersions(store.App))
            {
                _cleanVersion = null;
                _adopted.Clear();
                Schedule(StartDelay);
                return;
            }

            var leftover = app is null ? null : await FindTimerAsync(app);
            Report(TimerWork.TimerSurvey, leftover);
            Report(LayoutWork.KeySurvey, app is null ? null : await SurveyKeysAsync(app));
            if (leftover is not null && app is { Manifest.KeyType: not null })
            {
                app.TimerSpellings ??= await ReadSpellingsAsync(app);
            }

            if (app?.Manifest.Tenancy is not null)
            {
                foreach (
                    var home in store
                        .Engine.PartitionsOf(store.App)
                        .Where(parts.IsServed)
                        .Except(_adopted)
                )
                {
                    await JobAdoption.RunAsync(store, home);
                    _adopted.Add(home);
                }
            }
        }
        catch (StorageException)
        {
            // The partition reports its own failure.
            Schedule(RepeatInterval);
        }
        finally
        {
            if (Interlocked.Exchange(ref _requests, 0) > 1)
            {
                Request();
            }
        }
    }

    private void Report(WorkKind kind, string? finding)
    {
        if (finding is null)
        {
            parts.Tasks.Health.Clear(kind, store.App);
        }
        else
        {
            Schedule(RepeatInterval);
            parts.Tasks.Health.GiveUp(kind, store.App, finding);
        }
    }

    private async Task<string?> FindTimerAsync(DeployedApp app) =>
        CanHaveTimers(app)
            ? await store
                .Engine.PartitionsOf(store.App)
                .Where(parts.IsServed)
                .ToAsyncEnumerable()
                .SelectMany(partition =>
                    TimerScan
                        .ReadAsync(store.Engine, partition, "timer/")
                        .Select(entry => LeftoverTimer.Describe(app, partition.Number, entry))
                )
                .FirstOrDefaultAsync(finding => finding is not null)
            : null;

    // Work that has inherited its key lacks the spelling under which its timers are stored.
    private ValueTask<ILookup<string, string>> ReadSpellingsAsync(DeployedApp app) =>
        Enumerable
            .Range(0, app.Partitions.Count)
            .ToAsyncEnumerable()
            .SelectMany(number =>
                store.AllAsync(number, KeyArea.System, KvRange.Prefix("timer/k/"))
            )
            .Select(entry => TimerKeys.ScopeOf(entry.Key.Span)!)
            .Where(key => app.Manifest.OtherSpelling(key) is not null)
            .Distinct()
            .ToLookupAsync(app.Manifest.StandardKey);

    private async Task<string?> SurveyKeysAsync(DeployedApp app)
    {
        // Without a database, other versions are unknown, but an owner refuses their commits.
        if (
            !CanHaveKeys(app)
            || _cleanVersion == app.Version.Hash
            || !parts.IsServed(store.IdOf(0))
        )
        {
            return null;
        }

        var finding =
            await FindMisplacedAsync(app.Partitions) is { } key
                ? $"An earlier version has stored the key {key} in partition 0. "
                    + "Deploy the app with 1 partition, and afterwards with its present number"
            : app.Manifest.HasCompartments
            && await new TenantSurvey(store, app.Manifest).FindOrphanAsync(0) is { } orphan
                ? $"An earlier version has stored the key {orphan} without a tenant. Share the key, or "
                    + "move it below '~tenant/TENANT/' with the management API"
            : null;
        _cleanVersion = finding is null ? app.Version.Hash : null;
        return finding;
    }

    // A version that lacks the rule of a key stores the key in partition 0.
    private ValueTask<string?> FindMisplacedAsync(KeyPartitioner layout) =>
        (layout.Count == 1 ? [] : layout.Rules)
            .Select(rule => new KvKey(rule.Pattern.LiteralPrefix.ToArray()))
            .Distinct()
            .ToAsyncEnumerable()
            .SelectMany(prefix => store.AllAsync(0, KeyArea.Data, KvRange.Prefix(prefix)))
            .Where(entry => layout.PartitionOf(entry.Key.Span) != 0)
            .Select(entry => KeyText.Format(entry.Key.Span))
            .FirstOrDefaultAsync();
}
