using Waverless.Apps;
using Waverless.Concurrency;

namespace Waverless.Scheduling.Warming;

/// <summary>
/// The state of an app version in <see cref="WarmKeeper"/>, whose lock protects all members.
/// </summary>
internal sealed class KeptApp(DeployedApp app, BackgroundHealth health)
{
    private static readonly WorkKind Work = new(
        "warming",
        "Warming app",
        "Calls wait for the app to start, or fail if it cannot start."
    );

    private const long MeasureIntervalMs = 5_000;
    private static readonly Backoff RetryDelays = new(
        TimeSpan.FromSeconds(5),
        TimeSpan.FromSeconds(5 << WarmLimits.FailuresMax)
    );

    private long? _usedAtMs;
    private long _measureAtMs = long.MinValue;
    private long _retryAtMs = long.MinValue;
    private long _recountAtMs;
    private int _failures;
    private bool _isObserved;
    private bool _wasWarm;

    public DeployedApp App => app;

    public IWarmableApp? Warmable { get; } = app.Loaded as IWarmableApp;

    /// <summary>The input and result of the policy. Null if the policy does not apply.</summary>
    public AppUsage? Usage { get; set; }

    public AppDemand Demand { get; } = new();

    /// <summary>The nearest announced call. Null if there is none.</summary>
    public ExpectedCall? Expected { get; private set; }

    /// <summary>A call that an older node has announced without naming the function.</summary>
    public ExpectedCall? Requested { get; set; }

    /// <summary>Number of instances that the announced calls need.</summary>
    public int ExpectedInstances { get; private set; }

    public WarmReport? Report { get; set; }

    public bool IsWarming { get; set; }

    public bool IsTrimming { get; set; }

    /// <summary>Time at which the app began to start. Null if the app is not starting.</summary>
    public long? StartingSinceMs { get; set; }

    /// <summary>Whether the app has no instance that is ready.</summary>
    public bool IsCold => Warmable is { } warmable ? !warmable.IsWarm : app.Warmth.Instances == 0;

    /// <summary>Number of running invocations.</summary>
    public int Active => app.Active - app.Warmth.Changes;

    public static int ByUrgency(KeptApp one, KeptApp other)
    {
        var order = (one.Expected?.Hops ?? int.MaxValue).CompareTo(
            other.Expected?.Hops ?? int.MaxValue
        );
        order = order != 0 ? order : other.Demand.Concurrency.CompareTo(one.Demand.Concurrency);
        return order != 0
            ? order
            : string.CompareOrdinal(one.App.Manifest.Name, other.App.Manifest.Name);
    }

    /// <summary>Returns whether an app has no instance, no invocation and no expected call.</summary>
    public static bool IsDormant(DeployedApp app, long nowMs)
    {
        if (app.Warmth.Instances > 0 || app.Active > 0 || app.Loaded is IWarmableApp)
        {
            return false;
        }

        foreach (var function in app.Functions.Values)
        {
            if (
                function.Relations is { } relations
                && (
                    relations.Due?.IsPending(nowMs) == true
                    || relations.Related?.IsPending(nowMs) == true
                )
            )
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns whether the app belongs in the next plan even if it is dormant.</summary>
    public bool HasWork(long nowMs) =>
        Expected is not null || Requested?.IsPending(nowMs) == true || IsRecent(nowMs);

    public bool CanStart(long nowMs) => _failures < WarmLimits.FailuresMax && nowMs >= _retryAtMs;

    /// <summary>Returns whether the app's idle timeout has not passed yet.</summary>
    public bool IsRecent(long nowMs) =>
        nowMs - _usedAtMs
        < (
            app.Traits.IdleTimeout?.TotalMilliseconds
            ?? (Warmable is null ? WarmLimits.IdleSeconds : WarmLimits.ProcessIdleSeconds) * 1000
        );

    /// <summary>Updates the state from the app. Returns whether the app was used.</summary>
    public bool Observe(long nowMs, long unixMs)
    {
        // The run statistics cannot show whether the app is idle, because they omit requests that the
        // app's own HTTP server handles.
        var isUsed = app.Warmth.TakeUse() || Active > 0;
        var noticeMs = CollectExpected(nowMs);
        var usage = Usage;
        if (!_isObserved && !IsCold)
        {
            _usedAtMs = nowMs;
            usage?.IsNew = true;
        }

        _isObserved = true;
        if (isUsed)
        {
            _usedAtMs = nowMs;
            usage?.RecordUse(unixMs, noticeMs);
            Conclude(WarmOutcome.Used);
        }

        if (Warmable is not null && !IsWarming && !IsTrimming)
        {
            Reconcile(nowMs);
        }

        if (usage is not null)
        {
            Describe(usage, nowMs);
            usage.LastUsedMs = Math.Min(usage.LastUsedMs, unixMs);
        }

        return isUsed;
    }

    public void OnWarmed(long startMs, bool wasCold)
    {
        (_wasWarm, _measureAtMs) = (true, long.MinValue);
        if (wasCold)
        {
            Usage?.StartMs = startMs;
        }

        if (Report is { Outcome: WarmOutcome.Starting })
        {
            Report = Report with { Outcome = WarmOutcome.Ready };
        }

        if (Warmable is null || !wasCold)
        {
            ForgetFailures();
        }
    }

    public void OnUnloading(long nowMs)
    {
        if (Warmable is null || Report is { Outcome: WarmOutcome.Ready or WarmOutcome.Used })
        {
            ForgetFailures();
        }

        (_wasWarm, _usedAtMs, _recountAtMs) = (false, null, nowMs + MeasureIntervalMs);
        Conclude(WarmOutcome.Unused);
    }

    public void OnFailed(string reason, long nowMs)
    {
        if (app.Retired.IsCancellationRequested)
        {
            return;
        }

        _retryAtMs = nowMs + (long)RetryDelays.After(++_failures).TotalMilliseconds;
        Conclude(WarmOutcome.Failed);
        if (_failures < WarmLimits.FailuresMax)
        {
            health.Fail(Work, app.Manifest.Name, reason);
        }
        else
        {
            health.GiveUp(Work, app.Manifest.Name, reason);
        }
    }

    public void ForgetFailures()
    {
        _failures = 0;
        health.Clear(Work, app.Manifest.Name);
    }

    private void Conclude(WarmOutcome outcome)
    {
        if (Report is { Outcome: WarmOutcome.Starting or WarmOutcome.Ready })
        {
            Report = Report with { Outcome = outcome };
        }
    }

    /// <summary>Finds the pending calls. Returns how long ago the first one was announced.</summary>
    private long CollectExpected(long nowMs)
    {
        // A use is noticed up to one update after it began, so that time does not count.
        var noticeMs = nowMs - Expected?.SinceMs - Loads.LoadLimits.SampleIntervalMs;
        (Expected, ExpectedInstances) = (null, 0);
        Consider(Requested, nowMs);
        foreach (var function in app.Functions.Values)
        {
            if (function.Relations is { } relations)
            {
                Consider(relations.Due, nowMs);
                Consider(relations.Related, nowMs);
            }
        }

        return noticeMs ?? 0;
    }

    private void Consider(ExpectedCall? call, long nowMs)
    {
        if (call is not null && call.IsPending(nowMs))
        {
            Expected = Expected?.Hops <= call.Hops ? Expected : call;
            ExpectedInstances = Math.Max(ExpectedInstances, call.Instances);
        }
    }

    /// <summary>Handles instances that have started or ended without the keeper's request.</summary>
    private void Reconcile(long nowMs)
    {
        var isWarm = !IsCold;
        StartingSinceMs = !isWarm && Active > 0 ? StartingSinceMs ?? nowMs : null;
        if (isWarm)
        {
            // A runtime can ignore the request to unload. The keeper repeats the request after a pause.
            if (nowMs >= _recountAtMs)
            {
                app.Warmth.OnPrewarmed(1);
                if (!_wasWarm && _usedAtMs is null)
                {
                    // The start has outlasted its call or deployment, and the caller may try again.
                    _usedAtMs = nowMs;
                    Usage?.IsNew = true;
                }
            }

            if (_usedAtMs is not null && !_wasWarm)
            {
                ForgetFailures();
            }
        }
        else if (Active <= 0)
        {
            app.Warmth.TrimTo(0);
            _usedAtMs = null;
            if (Report is { Outcome: WarmOutcome.Ready })
            {
                OnFailed("The instance ended before its first call", nowMs);
            }
        }

        _wasWarm = isWarm;
    }

    private void Describe(AppUsage usage, long nowMs)
    {
        usage.IsWarm = IsWarming || !IsCold;
        usage.RecentMs = nowMs - _usedAtMs;
        usage.IdleTimeoutMs = (long?)app.Traits.IdleTimeout?.TotalMilliseconds;
        usage.Hops = Expected?.Hops;
        usage.CanStart = CanStart(nowMs);
        usage.StartMs = (long?)Warmable!.StartDuration?.TotalMilliseconds ?? usage.StartMs;
        if (nowMs >= _measureAtMs && !IsCold)
        {
            _measureAtMs = nowMs + MeasureIntervalMs;
            usage.Bytes = Warmable.MemoryBytes is > 0 and var bytes ? bytes : usage.Bytes;
        }
    }
}
