namespace Waverless.Scheduling.Warming;

/// <summary>
/// Decides which apps are warm. Apps with an announced call get the memory budget first, and then the
/// apps that avoid the most cold starts per byte and hour. Not thread-safe.
/// </summary>
internal sealed class WarmPolicy(WarmSettings settings)
{
    private const int IdleTimesMin = 3;

    /// <summary>An app that avoids fewer cold starts is unloaded even if the budget has room.</summary>
    private const double HitsPerHourMin = 0.25;

    /// <summary>Tolerance for a call that arrives earlier than the idle times predict.</summary>
    private const long EarlyMs = 15_000;

    // These two margins keep apps of similar value from displacing each other in turns.
    private const double WarmBonus = 1.5;
    private const double StartShare = 0.9;

    private readonly List<(double Rank, int Index)> _candidates = [];
    private readonly long _budget =
        settings.BytesMax ?? (settings.MachineBytes?.Invoke() / 4) ?? (1L << 30);

    /// <summary>Bytes of the budget that the last plan uses.</summary>
    public long PlannedBytes { get; private set; }

    /// <summary>Sets <see cref="AppUsage.IsWanted"/> for each app.</summary>
    public void Plan(List<AppUsage> apps, long nowMs)
    {
        _candidates.Clear();
        for (var i = 0; i < apps.Count; i++)
        {
            var app = apps[i];
            app.IsWanted = app.RecentMs < (app.IdleTimeoutMs ?? WarmLimits.IdleMsMin);
            if (app.IsWanted || !(app.IsWarm || app.CanStart))
            {
                continue;
            }

            var isRecent = app.RecentMs < WarmLimits.ProcessIdleSeconds * 1000;
            var value = app.IdleTimeoutMs is null ? ValueOf(app, isRecent, nowMs) : 0;
            if (value > 0 && isRecent && settings.BytesMax is null)
            {
                // The default budget can be smaller than an app that is in regular use.
                app.IsWanted = true;
            }
            else if (app.Hops is { } hops)
            {
                _candidates.Add((hops - WarmLimits.HopsMax, i));
            }
            else if (value > 0)
            {
                _candidates.Add((app.Bytes / value, i));
            }
        }

        _candidates.Sort();
        var used = 0L;
        foreach (var (_, index) in _candidates)
        {
            var app = apps[index];
            var share = app.IsWarm || app.Hops is not null ? 1 : StartShare;
            app.IsWanted = app.Bytes <= (_budget * share) - used;
            used += app.IsWanted ? app.Bytes : 0;
        }

        PlannedBytes = used;
    }

    /// <summary>Returns the value of a warm instance. 0 if the app should be cold.</summary>
    private static double ValueOf(AppUsage app, bool isRecent, long nowMs)
    {
        var times = app.IdleTimes;
        if (times.Count < IdleTimesMin || (app.IsNew && isRecent))
        {
            return isRecent
                ? HitsPerHourMin + times.HitsPerHour(app.RecentMs ?? 0, WarmLimits.UnloadMsMin)
                : 0;
        }

        var idleMs = Math.Max(0, nowMs - app.LastUsedMs);
        var hits = times.HitsPerHour(idleMs, app.LeadMs + EarlyMs);
        if (app.IsWarm)
        {
            hits = WarmBonus * Math.Max(hits, times.HitsPerHour(idleMs, WarmLimits.UnloadMsMin));
        }

        // One cold start is a large share of the calls of a rarely called app.
        hits *= Math.Sqrt(Math.Max(1, times.MeanHours));
        return hits >= HitsPerHourMin ? hits : 0;
    }
}

/// <summary>Settings for starting apps in advance.</summary>
internal sealed record WarmSettings
{
    /// <summary>Whether the node predicts calls. If false, only the current demand counts.</summary>
    public bool IsEnabled { get; init; } = true;

    /// <summary>The configured memory budget. Null for a quarter of the memory.</summary>
    public long? BytesMax { get; init; }

    /// <summary>Returns the memory of the container or machine, or null if it is unknown.</summary>
    public Func<long?>? MachineBytes { get; init; }

    /// <summary>Number of starts that do not slow each other down.</summary>
    public int Processors { get; init; } = WarmLimits.WarmingsMax;

    /// <summary>Keeps the measurements across restarts. Null if they are not kept.</summary>
    public IUsageStore? Store { get; init; }
}
