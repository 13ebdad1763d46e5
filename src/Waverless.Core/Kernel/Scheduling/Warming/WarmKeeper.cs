using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Runtime;
using Waverless.Scheduling.Characters;

namespace Waverless.Scheduling.Warming;

/// <summary>
/// Starts and stops instances according to the demand, the announced calls and the
/// <see cref="WarmPolicy"/>. Instances start in the background on the node's scheduler. Thread-safe.
/// </summary>
internal sealed class WarmKeeper(
    AppCatalog catalog,
    FunctionStatisticsTable characters,
    WarmSettings settings,
    TimeProvider time,
    TaskScheduler scheduler,
    BackgroundHealth health,
    ILogger logger
)
{
    private const long SaveIntervalMs = 60_000;

    /// <summary>Time for which a start is assumed to occupy a processor.</summary>
    private const long BusyStartMs = 500;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, KeptApp> _apps = new(StringComparer.Ordinal);
    private readonly long _createdAt = time.GetTimestamp();
    private AppTable<DeployedApp>? _checked;
    private WarmPolicy? _policy;
    private long _updatedAtMs;
    private long _savedAtMs;
    private bool _isPlanQueued;
    private int _warming;

    /// <summary>The measurements of the apps. Null until the node has an app to warm.</summary>
    public UsageTable? Usage { get; set; }

    /// <summary>Raised when <see cref="Update"/> must be called again.</summary>
    public event Action? WorkArrived;

    /// <summary>Announces the timers and delayed messages that are due soon. Null during startup.</summary>
    public Action? FindDue { get; set; }

    /// <summary>Whether <see cref="Update"/> must be called again.</summary>
    public bool HasWork => Planned.Apps > 0 || _warming > 0 || Usage is { HasWarmableApps: true };

    /// <summary>
    /// Number of apps and instances that should be warm according to the last plan.
    /// </summary>
    public (int Apps, int Instances) Planned { get; private set; }

    /// <summary>Bytes of the memory budget that are in use.</summary>
    public long PlannedBytes => _policy?.PlannedBytes ?? 0;

    /// <summary>Number of times that an app was warmed because another function ran.</summary>
    public long ChainStarts { get; private set; }

    /// <summary>Number of warm instances on the node.</summary>
    public int Instances => catalog.Current.Apps.Values.Sum(app => app.Warmth.Instances);

    /// <summary>The node's monotonic clock in milliseconds.</summary>
    public long NowMs => (long)time.GetElapsedTime(_createdAt).TotalMilliseconds;

    /// <summary>Returns whether an app has instances to start, unlike .NET functions.</summary>
    public static bool HasInstances(DeployedApp app) =>
        app.Traits.Kind != InstanceKind.Managed || app.Loaded is IWarmableApp;

    /// <summary>Returns the last start in advance of each app.</summary>
    public WarmReport[] Reports()
    {
        lock (_lock)
        {
            return
            [
                .. RemoveReplaced()
                    .Keys.Select(app => _apps.GetValueOrDefault(app)?.Report)
                    .OfType<WarmReport>(),
            ];
        }
    }

    /// <summary>Measures the demand for each app, starts missing instances and stops idle ones.</summary>
    public void Update()
    {
        lock (_lock)
        {
            var (apps, nowMs) = (CurrentApps(), NowMs);
            foreach (var kept in apps)
            {
                kept.Demand.Update(kept.App, Math.Max(1, nowMs - _updatedAtMs) / 1000.0);
            }

            _updatedAtMs = nowMs;
            FoldRelations(apps);
            Plan(apps);
            if (Usage is { HasChanged: true } usage && nowMs - _savedAtMs >= SaveIntervalMs)
            {
                _savedAtMs = nowMs;
                Run(usage.Save);
            }
        }

        if (Usage is { HasWarmableApps: true })
        {
            FindDue?.Invoke();
        }
    }

    /// <summary>Stores the measurements, including those since the last update.</summary>
    public void Save()
    {
        if (Usage is { } usage)
        {
            lock (_lock)
            {
                var apps = CurrentApps();
                FoldRelations(apps);
                Observe(apps, time.GetUtcNow().ToUnixTimeMilliseconds());
            }

            usage.Save();
        }
    }

    /// <summary>Announces a call on this node. Does not wait for the keeper's lock.</summary>
    public void Expect(DeployedFunction function, ExpectedCall call)
    {
        if (function.Relations is not { } relations || !HasInstances(function.App))
        {
            return;
        }

        var nowMs = NowMs;
        var known = call.Hops == 0 ? relations.Due : relations.Related;
        known = known?.IsPending(nowMs) == true ? known : null;
        call = call with
        {
            SinceMs = known?.SinceMs ?? nowMs,
            UntilMs = Math.Max(known?.UntilMs ?? 0, call.UntilMs),
            Count = Math.Max(known?.Count ?? 0, call.Count),
        };
        if (call.Hops == 0)
        {
            relations.Due = call;
        }
        else
        {
            relations.Related = call;
        }

        if (
            known is null
            && (
                function.App.Warmth.Instances < call.Instances
                || function.App.Loaded is IWarmableApp { IsWarm: false }
            )
        )
        {
            QueuePlan();
        }
    }

    /// <summary>Announces a call of any function of an app.</summary>
    public void Prewarm(DeployedApp app)
    {
        if (settings.IsEnabled)
        {
            lock (_lock)
            {
                var untilMs = NowMs + (WarmLimits.IdleSeconds * 1000);
                var call = new ExpectedCall(default, WarmReason.Call, untilMs)
                {
                    Hops = 1,
                    SinceMs = NowMs,
                };
                if (RemoveReplaced().GetValueOrDefault(app.Manifest.Name) == app)
                {
                    Keep(app).Requested = call;
                }
            }

            QueuePlan();
        }
    }

    /// <summary>Removes replaced versions, and returns the deployed apps.</summary>
    private AppTable<DeployedApp> RemoveReplaced()
    {
        var current = catalog.Current.Apps;
        if (current == _checked)
        {
            return current;
        }

        foreach (var (name, kept) in _apps)
        {
            if (current.GetValueOrDefault(name) != kept.App)
            {
                kept.ForgetFailures();
                _apps.Remove(name);
            }
        }

        return _checked = current;
    }

    /// <summary>Returns the apps that a plan can concern. Thousands of other apps can be idle.</summary>
    private List<KeptApp> CurrentApps()
    {
        var current = RemoveReplaced();
        var (apps, nowMs) = (new List<KeptApp>(), NowMs);
        foreach (var (name, app) in current)
        {
            if (
                !KeptApp.IsDormant(app, nowMs)
                || _apps.GetValueOrDefault(name)?.HasWork(nowMs) == true
            )
            {
                apps.Add(Keep(app));
            }
        }

        return apps;
    }

    private KeptApp Keep(DeployedApp app) =>
        _apps.GetValueOrDefault(app.Manifest.Name) ?? (_apps[app.Manifest.Name] = new(app, health));

    private void FoldRelations(List<KeptApp> apps)
    {
        if (Usage is { } usage)
        {
            foreach (var function in apps.SelectMany(kept => kept.App.Functions.Values))
            {
                if (function.Relations?.Fold() == true)
                {
                    usage.HasChanged = true;
                }
            }
        }
    }

    /// <summary>Updates the state of each app. Returns the apps for the policy, or null.</summary>
    private List<AppUsage>? Observe(List<KeptApp> apps, long unixMs)
    {
        var nowMs = NowMs;
        List<AppUsage>? warmable = null;
        foreach (var kept in apps)
        {
            // A deployment attaches the usage concurrently, so the same value must serve the whole plan.
            kept.Usage = kept.App.Warmth.Usage;
            var isUsed = kept.Observe(nowMs, unixMs);
            if (kept.Usage is { } usage)
            {
                (warmable ??= []).Add(usage);
                if (isUsed)
                {
                    Usage!.HasChanged = true;
                }
            }
        }

        return warmable;
    }

    private void QueuePlan()
    {
        if (!Interlocked.Exchange(ref _isPlanQueued, true))
        {
            Run(() =>
            {
                lock (_lock)
                {
                    Volatile.Write(ref _isPlanQueued, false);
                    Plan(CurrentApps());
                }

                WorkArrived?.Invoke();
            });
        }
    }

    private void Plan(List<KeptApp> apps)
    {
        var (nowMs, unixMs) = (NowMs, time.GetUtcNow().ToUnixTimeMilliseconds());
        if (Observe(apps, unixMs) is { } warmable)
        {
            (_policy ??= new(settings)).Plan(warmable, unixMs);
        }
        else
        {
            _policy = null;
        }

        apps.Sort(KeptApp.ByUrgency);
        var (plan, processors) = (new int[apps.Count], settings.Processors);
        for (var i = 0; i < plan.Length; i++)
        {
            var kept = apps[i];
            processors -= nowMs - kept.StartingSinceMs < BusyStartMs ? 1 : 0;
            if (kept.Usage?.IsWanted ?? (kept.IsRecent(nowMs) || kept.Expected is not null))
            {
                plan[i] = Math.Max(
                    WarmPlan.InstancesOf(kept.Demand.Concurrency),
                    kept.ExpectedInstances
                );
            }
        }

        WarmPlan.TrimToLimit(plan);
        for (var i = 0; i < plan.Length; i++)
        {
            // Later hops wait for a free processor, so that they do not slow down the earlier ones.
            processors -= ApplyPlan(apps[i], plan[i], processors > 0) ? 1 : 0;
        }

        Planned = (plan.Count(instances => instances > 0), plan.Sum());
    }

    /// <summary>Starts or stops instances. Returns whether a cold app is being started.</summary>
    private bool ApplyPlan(KeptApp kept, int planned, bool hasProcessor)
    {
        var (app, warm, isCold) = (kept.App, kept.App.Warmth.Instances, kept.IsCold);
        if (kept.Usage is { } usage)
        {
            kept.Warmable!.Hold(
                planned > 0 && (usage.IdleTimeoutMs is null || kept.Expected is not null)
            );
        }

        if (kept.IsWarming || kept.IsTrimming)
        {
            return false;
        }

        if (planned < warm && kept.Active <= planned)
        {
            app.Warmth.TrimTo(planned);
            kept.IsTrimming = TryChange(
                kept,
                () => app.Loaded.TrimAsync(planned, CancellationToken.None)
            );
            if (planned == 0)
            {
                kept.OnUnloading(NowMs);
            }
        }

        // A call starts its own instance. An instance that has just ended is not replaced for past calls.
        var hasEnded = kept is { Warmable: not null, Expected: null } && kept.IsRecent(NowMs);
        if (!kept.CanStart(NowMs) || (isCold && (kept.Active > 0 || hasEnded)))
        {
            return false;
        }

        if (planned > warm && (hasProcessor || !isCold) && _warming < WarmLimits.WarmingsMax)
        {
            return TryWarm(kept, planned, isCold) && isCold;
        }

        if (planned == 0 && isCold && kept.Expected is { } call && kept.Report?.Call != call)
        {
            kept.Report = new(app.Manifest.Name, call, time.GetUtcNow(), WarmOutcome.OverBudget);
        }

        return false;
    }

    private bool TryWarm(KeptApp kept, int instances, bool isCold)
    {
        var app = kept.App;
        var isPredicted = isCold
            ? kept.Expected is not null || kept.Usage is not null
            : app.Traits.Kind == InstanceKind.Owned
                && kept.ExpectedInstances > app.Warmth.Instances;

        // Idle times must not start an app while the node itself is starting.
        if (
            (isPredicted && kept.Expected is null && FindDue is null)
            || !TryChange(kept, () => WarmAsync(kept, instances, isCold))
        )
        {
            return false;
        }

        _warming++;
        (kept.IsWarming, kept.StartingSinceMs) = (true, isCold ? NowMs : null);
        if (isPredicted)
        {
            kept.Report = new(
                app.Manifest.Name,
                kept.Expected,
                time.GetUtcNow(),
                WarmOutcome.Starting
            );
            ChainStarts += kept.Expected?.Hops > 0 ? 1 : 0;
        }

        return true;
    }

    private async ValueTask WarmAsync(KeptApp kept, int instances, bool wasCold)
    {
        var (app, began) = (kept.App, time.GetTimestamp());
        var missing = Math.Max(1, instances - app.Warmth.Instances);
        await app.Loaded.WarmAsync(instances, app.Retired);
        var took = time.GetElapsedTime(began);
        lock (_lock)
        {
            if (kept.Warmable is { IsWarm: false })
            {
                kept.OnFailed("The app did not start. See the node's log for the reason", NowMs);
                return;
            }

            app.Warmth.OnPrewarmed(instances);
            kept.OnWarmed((long)took.TotalMilliseconds, wasCold);
        }

        characters.RecordColdStart(app.Manifest.Name, took.TotalMicroseconds / missing);
    }

    /// <summary>Changes the instances in the background, unless the version has been retired.</summary>
    private bool TryChange(KeptApp kept, Func<ValueTask> change)
    {
        var app = kept.App;
        app.Warmth.Changes++;
        if (app.Retired.IsCancellationRequested || !app.TryAdmit())
        {
            app.Warmth.Changes--;
            return false;
        }

        scheduler.StartDetached(() => ChangeAsync(kept, change));
        return true;
    }

    private async Task ChangeAsync(KeptApp kept, Func<ValueTask> change)
    {
        string? reason = null;
        try
        {
            await change();
        }
        catch (OperationCanceledException) when (kept.App.Retired.IsCancellationRequested)
        {
            // The version has been replaced, or the node is stopping.
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            Log.WarmingFailed(logger, failure, kept.App.Manifest.Name);
            reason = failure.Message;
        }

        lock (_lock)
        {
            if (reason is not null)
            {
                kept.OnFailed(reason, NowMs);
            }

            if (kept.IsWarming && kept.StartingSinceMs is not null)
            {
                QueuePlan();
            }

            _warming -= kept.IsWarming ? 1 : 0;
            (kept.IsWarming, kept.IsTrimming, kept.StartingSinceMs) = (false, false, null);
            kept.App.Leave();
            kept.App.Warmth.Changes--;
        }
    }

    private void Run(Action work) =>
        scheduler.StartDetached(() =>
        {
            try
            {
                work();
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                health.Crash("warm instances", failure);
            }

            return Task.CompletedTask;
        });
}
