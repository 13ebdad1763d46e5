using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Repartitioning;

namespace Waverless.Timers;

/// <summary>Finds the timers that an earlier version has left out of reach.</summary>
internal sealed class TimerLeftovers : ILeftoverSearch
{
    public WorkKind? Kind => TimerWork.TimerSurvey;

    public bool IsNeeded(DeployedApp app) =>
        app.Partitions.HasChanged || app.Manifest.KeyType is not null;

    public ValueTask<string?> FindAsync(LeftoverSurvey survey, DeployedApp app) =>
        survey
            .Served.ToAsyncEnumerable()
            .SelectMany(partition =>
                TimerScan
                    .ReadAsync(survey.Store.Engine, partition, "timer/")
                    .Select(entry => LeftoverTimer.Describe(app, partition.Number, entry))
            )
            .FirstOrDefaultAsync(finding => finding is not null);

    public async Task RepairAsync(LeftoverSurvey survey, DeployedApp app, bool isFound)
    {
        if (isFound && app.Manifest.KeyType is not null)
        {
            app.TimerSpellings ??= await ReadSpellingsAsync(survey.Store, app);
        }
    }

    // Work that has inherited its key lacks the spelling under which its timers are stored.
    private static ValueTask<ILookup<string, string>> ReadSpellingsAsync(
        LayoutStore store,
        DeployedApp app
    ) =>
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
}
