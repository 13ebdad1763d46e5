using Waverless.Apps;
using Waverless.Scheduling.Warming;

namespace Scheduling.Days;

/// <summary>
/// Runs the product's <see cref="WarmPolicy"/>, <see cref="IdleHistogram"/> and <see cref="Relation"/>
/// on a workload. This class stands in for the node: it announces calls and applies the plans.
/// </summary>
internal sealed class PolicyDay(List<DayApp> apps, long budget)
{
    /// <summary>Interval of the plans. A node plans every 250 ms.</summary>
    private const long StepMs = 10_000;

    /// <summary>Plans begin before the measured day, so that the day starts with warm apps.</summary>
    private const long BeginMs = DayWorkload.FromMs - TimeSpan.MillisecondsPerHour;

    private readonly WarmPolicy _policy = new(new() { BytesMax = budget });
    private readonly DayOutcome _outcome = new();
    private readonly List<State> _states = apps.ConvertAll(_ => new State());
    private readonly List<AppUsage> _usages = apps.ConvertAll(app => new AppUsage
    {
        Bytes = app.Bytes,
        StartMs = app.StartMs,
    });

    /// <summary>Returns the outcome of a budget whose mean memory is at most the given one.</summary>
    public static DayOutcome Within(List<DayApp> apps, double bytes)
    {
        var (budget, best) = (0.85 * bytes, default(DayOutcome));
        for (var round = 0; budget > 0 && (round < 3 || best is null); round++)
        {
            var outcome = new PolicyDay(apps, (long)budget).Run();
            if (outcome.Bytes <= bytes && (best = outcome).Bytes >= 0.97 * bytes)
            {
                break;
            }

            budget += (0.99 * bytes) - outcome.Bytes;
        }

        return best ?? throw new InvalidOperationException("No budget is small enough.");
    }

    private DayOutcome Run()
    {
        var planMs = BeginMs;
        foreach (var (atMs, app, call) in Learn().OrderBy(one => one.AtMs))
        {
            for (; planMs <= atMs; planMs += StepMs)
            {
                Plan(planMs);
            }

            var isNeeded = call is { } arrived
                ? Arrive(app, arrived)
                : Expect(app, atMs, atMs + _usages[app].LeadMs + 1_000, 0);
            if (Follow(app, atMs) || isNeeded)
            {
                Plan(atMs);
            }
        }

        for (var app = 0; app < apps.Count; app++)
        {
            Unload(app, DayWorkload.UntilMs);
        }

        return _outcome;
    }

    /// <summary>Records the earlier days. Returns the later calls, and null for each due timer.</summary>
    private List<(long AtMs, int App, DayCall? Call)> Learn()
    {
        var later = new List<(long, int, DayCall?)>();
        foreach (var (index, app) in apps.Index())
        {
            var root = index - app.Hop;
            var leadMs = apps[root].HasTimer ? _usages[root].LeadMs : 0;
            foreach (var call in app.Calls)
            {
                if (call.AtMs < BeginMs)
                {
                    Record(index, call, call.AtMs - call.RootMs + leadMs);
                    continue;
                }

                later.Add((call.AtMs, index, call));
                if (app.HasTimer)
                {
                    later.Add((call.AtMs - leadMs, index, null));
                }
            }
        }

        return later;
    }

    private void Record(int app, DayCall call, long noticeMs)
    {
        _usages[app].RecordUse(call.AtMs, noticeMs);
        _usages[app].LastUsedMs += apps[app].RunMs;
        if (call.HasNext)
        {
            _states[app].Next.Record();
        }

        _states[app].Next.Fold(1);
    }

    /// <summary>Handles a call. Returns whether the call has started its app.</summary>
    private bool Arrive(int app, DayCall call)
    {
        var (state, wasCold) = (_states[app], !_usages[app].IsWarm);

        // A call that waits for any part of a start in advance counts as cold.
        _outcome.AddCall(app, call.AtMs, wasCold || call.AtMs < state.ReadyMs);
        Record(app, call, call.AtMs < state.UntilMs ? call.AtMs - state.SinceMs : 0);
        (state.UntilMs, state.ReadyMs, state.IsUsed) = (0, 0, true);
        if (wasCold)
        {
            (_usages[app].IsWarm, state.LoadedMs) = (true, call.AtMs);
        }

        return wasCold;
    }

    /// <summary>Announces the likely successors. Returns whether one of them is cold.</summary>
    private bool Follow(int app, long nowMs)
    {
        var (count, untilMs, hasCold) = (1.0, nowMs, false);
        for (var next = app + 1; next < apps.Count && apps[next].Hop > 0; next++)
        {
            count *= _states[next - 1].Next.FanOut;
            untilMs += WarmLimits.IdleMsMin + (2 * apps[next - 1].RunMs);
            hasCold |= count >= Relation.LikelyShare && Expect(next, nowMs, untilMs, next - app);
        }

        return hasCold;
    }

    private bool Expect(int app, long nowMs, long untilMs, int hops)
    {
        var state = _states[app];
        state.SinceMs = nowMs < state.UntilMs ? state.SinceMs : nowMs;
        (state.UntilMs, state.Hops) = (Math.Max(state.UntilMs, untilMs), hops);
        return !_usages[app].IsWarm;
    }

    private void Plan(long nowMs)
    {
        for (var app = 0; app < apps.Count; app++)
        {
            var (usage, state) = (_usages[app], _states[app]);
            usage.RecentMs = state.IsUsed ? Math.Max(0, nowMs - usage.LastUsedMs) : null;
            usage.Hops = nowMs < state.UntilMs ? state.Hops : null;
        }

        _policy.Plan(_usages, nowMs);
        for (var app = 0; app < apps.Count; app++)
        {
            if (!_usages[app].IsWanted)
            {
                Unload(app, nowMs);
            }
            else if (!_usages[app].IsWarm)
            {
                _usages[app].IsWarm = true;
                (_states[app].LoadedMs, _states[app].ReadyMs) = (nowMs, nowMs + apps[app].StartMs);
                _outcome.Prewarms += nowMs >= DayWorkload.FromMs ? 1 : 0;
            }
        }
    }

    private void Unload(int app, long nowMs)
    {
        if (_usages[app].IsWarm)
        {
            _outcome.AddMemory(apps[app].Bytes, _states[app].LoadedMs, nowMs);
            _usages[app].IsWarm = _states[app].IsUsed = false;
        }
    }

    private sealed class State
    {
        public Relation Next { get; } = new(new("next", "run")) { IsDeclared = true };
        public bool IsUsed { get; set; }
        public long LoadedMs { get; set; }
        public long ReadyMs { get; set; }
        public long SinceMs { get; set; }
        public long UntilMs { get; set; }
        public int Hops { get; set; }
    }
}
