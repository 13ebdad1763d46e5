using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Repartitioning;

/// <summary>Shows the keys and records in health that an earlier version has left out of reach.</summary>
/// <remarks>The findings come from the stored data, so a restart finds them again.</remarks>
internal sealed class LeftoverSurvey(LayoutParts parts, LayoutStore store)
{
    // In a cluster, partitions arrive one by one, and the calls of the old version must end.
    private static readonly TimeSpan StartDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private ITimer? _timer;
    private int _requests;

    // The version for which all keys were found in their places.
    private string? _cleanVersion;

    public LayoutStore Store => store;

    /// <summary>The app's partitions on this node.</summary>
    public IEnumerable<PartitionId> Served =>
        store.Engine.PartitionsOf(store.App).Where(parts.IsServed);

    /// <summary>The repairs that hold until the layout changes or another version runs.</summary>
    public HashSet<(ILeftoverSearch Search, PartitionId Partition)> Repaired { get; } = [];

    private ILeftoverSearch[] Searches => parts.Plugins.Of<ILeftoverSearch>();

    private DeployedApp? App => parts.Events.Catalog.Current.Apps.GetValueOrDefault(store.App);

    /// <summary>Starts a survey, because the app, its layout or its owners have changed.</summary>
    public void Request()
    {
        if (
            _timer is not null
            || (
                App is { } app && (CanHaveKeys(app) || Searches.Any(search => search.IsNeeded(app)))
            )
        )
        {
            Schedule(parts.Peers is null ? TimeSpan.Zero : StartDelay);
        }
    }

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
                Repaired.Clear();
                Schedule(StartDelay);
                return;
            }

            await SurveyAsync(app);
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

    private async Task SurveyAsync(DeployedApp? app)
    {
        var repairs = new List<(ILeftoverSearch Search, bool IsFound)>();
        foreach (var search in Searches)
        {
            string? finding = null;
            if (app is not null && search.IsNeeded(app))
            {
                finding = await search.FindAsync(this, app);
                repairs.Add((search, finding is not null));
            }

            if (search.Kind is { } kind)
            {
                Report(kind, finding);
            }
        }

        Report(LayoutWork.KeySurvey, app is null ? null : await SurveyKeysAsync(app));
        foreach (var (search, isFound) in repairs)
        {
            await search.RepairAsync(this, app!, isFound);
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

        var finding = await FindMisplacedAsync(app.Partitions) is { } key
            ? $"An earlier version has stored the key {key} in partition 0. "
                + "Deploy the app with 1 partition, and afterwards with its present number"
            : null;
        foreach (var check in parts.Plugins.Of<IVersionCheck>())
        {
            finding ??= await check.FindUnreachableAsync(store, app);
        }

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
