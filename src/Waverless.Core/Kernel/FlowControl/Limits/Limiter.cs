using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;

namespace Waverless.Flow;

/// <summary>Applies the named limits on a node. Thread-safe.</summary>
internal sealed class Limiter(LimitCatalog declared, FlowRules rules, LimitParts parts)
{
    private const long ParkInterval = 10 * TimeSpan.TicksPerSecond;

    private static readonly TimeSpan TimerMax = TimeSpan.FromDays(40);

    private readonly Dictionary<string, LimitState> _limits = new(StringComparer.Ordinal);
    private List<Charge>? _charges;
    private CreditClient? _credit;

    public LimitParts Parts => parts;

    public ILogger Logger => field ??= parts.Loggers.CreateLogger("Waverless.Flow");

    /// <summary>First used under the lock.</summary>
    public LimitWaiters Waiters => field ??= new LimitWaiters(parts, Review);

    /// <summary>Grants credit when requests are sent to this node.</summary>
    public CreditLedger Ledger
    {
        get
        {
            lock (parts.Gate)
            {
                return field ??= new CreditLedger(parts);
            }
        }
    }

    /// <summary>Returns the values in effect. Null if the limit is not declared.</summary>
    public LimitSettings? SettingsOf(string name) =>
        rules.Limits.GetValueOrDefault(name) ?? declared.All.GetValueOrDefault(name);

    /// <summary>Returns the slots in use on this node, and what holds back the whole limit.</summary>
    public (int Running, FlowWait? Wait) StateOf(string name)
    {
        lock (parts.Gate)
        {
            if (_limits.GetValueOrDefault(name)?.Total is not { } total)
            {
                return default;
            }

            var now = parts.Now;
            var running = (int)Math.Min(total.Running, int.MaxValue);
            return
                total.Check(total.Waiters.First?.Value.Cost ?? 1, 0, now) is { } shortage
                && (!shortage.NeedsCredit || total.IsWanted || shortage.Until > now)
                ? (running, Describe(total, shortage, now))
                : (running, null);
        }
    }

    /// <summary>Takes all of the limits or none. Calls no waiter, so callers can hold a lock.</summary>
    /// <param name="uses">The limits and costs.</param>
    /// <param name="key">Fairness key. Work without a key shares one per-key allowance.</param>
    /// <param name="waiter">Identifies the caller, and is woken after a refusal for all keys.</param>
    /// <param name="keyWaiter">Woken after a refusal for this key alone.</param>
    /// <param name="permit">The permit. It ends the waits of both waiters.</param>
    /// <param name="wait">The reason of a refusal.</param>
    public bool TryAcquire(
        ImmutableArray<LimitUse> uses,
        string? key,
        ILimitWaiter waiter,
        ILimitWaiter keyWaiter,
        [NotNullWhen(true)] out LimitPermit? permit,
        out FlowWait wait
    )
    {
        lock (parts.Gate)
        {
            permit = Acquire(uses, key, waiter, keyWaiter, out wait);
            Waiters.WakeLater();
            return permit is not null;
        }
    }

    /// <summary>Takes the limits for a call or step. The permit is null after a refusal.</summary>
    /// <param name="uses">The limits and costs.</param>
    /// <param name="key">Fairness key.</param>
    /// <param name="waitMax">Longest wait. With zero, the call waits only for a request for credit.</param>
    /// <param name="ct">Cancels the wait.</param>
    public async ValueTask<(LimitPermit? Permit, FlowWait Wait)> AcquireAsync(
        ImmutableArray<LimitUse> uses,
        string? key,
        TimeSpan waitMax,
        CancellationToken ct
    )
    {
        var never = Timeout.InfiniteTimeSpan;
        var call = new LimitCall(this, uses, key)
        {
            Since = parts.Now,
            IsImmediate = waitMax <= TimeSpan.Zero && waitMax != never,
        };
        call.Wake();
        if (call.Result.Task.IsCompleted)
        {
            return await call.Result.Task;
        }

        var timeout = call.IsImmediate ? CreditTimes.CallTimeout : waitMax;
        using var timer = parts.Time.CreateTimer(
            _ => Retry(call, isLast: true),
            null,
            timeout > TimerMax ? never : timeout,
            never
        );
        using var registration = ct.UnsafeRegister((_, token) => Cancel(call, token), null);
        return await call.Result.Task;
    }

    /// <summary>Tries to get the permit of a call, and ends the call's wait if it is decided.</summary>
    public void Retry(LimitCall call, bool isLast)
    {
        lock (parts.Gate)
        {
            if (call.Result.Task.IsCompleted)
            {
                return;
            }

            var permit = Acquire(call.Uses, call.Key, call, call, out var wait);
            if (permit is not null || isLast || (call.IsImmediate && !MayGetCredit(call)))
            {
                Waiters.Remove(call, parts.Now);
                call.Result.SetResult((permit, wait));
            }

            Waiters.WakeLater();
        }
    }

    /// <inheritdoc cref="CreditClient.EstimateTime"/>
    public LedgerTime EstimateLedgerTime()
    {
        lock (parts.Gate)
        {
            return _credit?.EstimateTime(parts.Now) ?? default;
        }
    }

    /// <summary>Returns whether a refused call should wait, because a backlog takes every permit.</summary>
    public bool IsTakenByBacklog(FlowWait wait, string? key)
    {
        lock (parts.Gate)
        {
            return !parts.IsClockFrozen
                && wait
                    is {
                        Reason: WaitReason.LimitRate or WaitReason.LimitConcurrency,
                        Limit: { } name
                    }
                && _limits
                    .GetValueOrDefault(name)
                    ?.Find(wait.IsForKey ? key ?? "" : null)
                    ?.HasRoomForCall() == true;
        }
    }

    /// <summary>Reports the state of buckets to the ledger, which has asked for it.</summary>
    public void Recall(IEnumerable<BucketId> buckets)
    {
        lock (parts.Gate)
        {
            foreach (var (name, key) in buckets)
            {
                if (_limits.GetValueOrDefault(name)?.Find(key) is { Credit: not null } bucket)
                {
                    _credit?.Send(bucket);
                }
            }
        }
    }

    /// <summary>Requests or returns credit if a bucket needs that. The caller holds the lock.</summary>
    public void Review(LimitBucket bucket, long now)
    {
        if (bucket.Credit?.NextReport(now) is { } at)
        {
            (_credit ??= new CreditClient(this)).Schedule(bucket, at, now);
        }
    }

    /// <summary>Reads what a single node has stored about its limits. Called before the first run.</summary>
    public Task LoadAsync(CancellationToken ct) =>
        declared.All.IsEmpty ? Task.CompletedTask : (parts.Holds = new(parts)).LoadAsync(ct);

    /// <summary>Stops the timers, and returns the node's credit. Called after the last run.</summary>
    public Task StopAsync()
    {
        lock (parts.Gate)
        {
            var saved = parts.Holds?.StopAsync(_limits.Values) ?? Task.CompletedTask;
            if (_limits.Count == 0)
            {
                return saved;
            }

            Waiters.Stop();
            var returned = _credit?.StopAsync(_limits.Values.SelectMany(limit => limit.Buckets));
            return BothAsync(saved, returned ?? Task.CompletedTask);
        }

        static async Task BothAsync(Task first, Task second)
        {
            await first;
            await second;
        }
    }

    private LimitPermit? Acquire(
        ImmutableArray<LimitUse> uses,
        string? key,
        ILimitWaiter waiter,
        ILimitWaiter keyWaiter,
        out FlowWait wait
    )
    {
        var now = parts.Now;
        if (FindCharges(uses, key ?? "", waiter, keyWaiter, now) is { } parked)
        {
            _charges!.Clear();
            wait = parked;
            return null;
        }

        var charges = CollectionsMarshal.AsSpan(_charges);
        (Charge Charge, Shortage Shortage, int Rank) worst = default;
        foreach (var charge in charges)
        {
            var bucket = charge.Bucket;
            bucket.UsedAt = now;
            var reserved = Waiters.ReservedBefore(bucket.Key is null ? waiter : keyWaiter, bucket);
            if (charge.Check(reserved, now) is { } shortage)
            {
                var rank = RankOf(bucket, shortage, waiter, now);
                if ((rank, shortage.Until).CompareTo((worst.Rank, worst.Shortage.Until)) > 0)
                {
                    worst = (charge, shortage, rank);
                }
            }
        }

        if (worst.Rank == 0)
        {
            wait = default;
            Waiters.Remove(waiter, now);
            Waiters.Remove(keyWaiter, now);
            return Take(charges, key ?? "", now);
        }

        wait = Describe(worst.Charge.Bucket, worst.Shortage, now);
        worst.Charge.Bucket.Limit.Refusals++;
        if (waiter is not LimitCall { IsImmediate: true } call || MayGetCredit(call))
        {
            Waiters.Add(wait.IsForKey ? keyWaiter : waiter, worst.Charge, charges, now);
            foreach (var (bucket, cost) in charges)
            {
                bucket.Credit?.OnRefused(cost, waiter, now);
                Review(bucket, now);
            }
        }

        return null;
    }

    /// <summary>
    /// Ranks the buckets that refuse a run. A key comes before a total, so that a key at its limit
    /// reserves nothing that other keys need. A caller that does not wait gets the longest delay.
    /// </summary>
    private static int RankOf(
        LimitBucket bucket,
        Shortage shortage,
        ILimitWaiter waiter,
        long now
    ) =>
        waiter is LimitCall { IsImmediate: true } call && IsFinal(bucket, shortage, call) ? 5
        : bucket.HeldUntil > now ? (bucket.Key is null ? 4 : 3)
        : bucket.Key is null ? 1
        : 2;

    private static bool IsFinal(LimitBucket bucket, Shortage shortage, LimitCall call) =>
        !shortage.NeedsCredit || bucket.Credit!.IsExhaustedSince(call.Since);

    /// <summary>Returns whether credit could admit the call that was refused last.</summary>
    private bool MayGetCredit(LimitCall call)
    {
        foreach (var charge in _charges!)
        {
            var bucket = charge.Bucket;
            var reserved = Waiters.ReservedBefore(call, bucket);
            if (
                charge.Check(reserved, bucket.UsedAt) is { } shortage
                && IsFinal(bucket, shortage, call)
            )
            {
                return false;
            }
        }

        return _charges.Count > 0;
    }

    private LimitPermit Take(ReadOnlySpan<Charge> charges, string key, long now)
    {
        var permit = new LimitPermit(this, charges.ToArray(), key, now);
        foreach (var charge in charges)
        {
            permit.IsReserved |= charge.Bucket.RateMax > 0;
        }

        foreach (var charge in charges)
        {
            var (bucket, cost) = charge;
            bucket.Take(charge, permit);
            permit.IsUsuallyShort |= bucket.Limit.RunTime < bucket.Margin;
            bucket.Credit?.OnStarted(cost);
            Review(bucket, now);
        }

        return permit;
    }

    /// <summary>Lists the buckets of a run. Returns a wait if a limit cannot serve the run.</summary>
    private FlowWait? FindCharges(
        ImmutableArray<LimitUse> uses,
        string key,
        ILimitWaiter waiter,
        ILimitWaiter keyWaiter,
        long now
    )
    {
        (_charges ??= []).Clear();
        for (var i = 0; i < uses.Length; i++)
        {
            var (name, cost) = (uses[i].Name, CostOf(uses, i));
            if (cost == 0)
            {
                continue;
            }

            var limit = _limits.TryGetValue(name, out var known) ? known : Add(name);
            if (cost > limit.CostMax)
            {
                return Park(limit, cost, waiter, now);
            }

            if (limit.HasKeys || limit.KeysHeldUntil > now)
            {
                if (limit.GetOrAdd(key, now) is not { } bucket)
                {
                    return Park(limit, cost, keyWaiter, now) with { IsForKey = true };
                }

                _charges.Add(new(bucket, cost) { IsRateOnly = uses[i].IsRateOnly });
            }

            _charges.Add(new(limit.Total, cost) { IsRateOnly = uses[i].IsRateOnly });
        }

        return null;
    }

    /// <summary>Returns the cost of all uses of a limit for its first use, and 0 for the others.</summary>
    private static long CostOf(ImmutableArray<LimitUse> uses, int index)
    {
        var cost = 0L;
        for (var i = 0; i < uses.Length; i++)
        {
            if (uses[i].Name == uses[index].Name)
            {
                if (i < index)
                {
                    return 0;
                }

                cost += uses[i].Cost;
            }
        }

        return cost;
    }

    private FlowWait Park(LimitState limit, long cost, ILimitWaiter waiter, long now)
    {
        var reason =
            limit.Settings is null ? "The limit is not declared on this node. Declare it."
            : cost > limit.CostMax
                ? $"A run costs {cost}, but the limit allows {limit.CostMax}. Raise the limit."
            : $"{parts.KeysMax} keys are in use, so further keys wait. Use fewer fairness keys.";
        parts.Tasks.Health.Fail(LimitWork.Limit, limit.Name, reason);
        if (!limit.HasLoggedParking)
        {
            limit.HasLoggedParking = true;
            LimitLog.Parked(Logger, limit.Name, reason);
        }

        if (limit.Parked.HeldUntil <= now)
        {
            // The new pause must not keep the other waiters from their attempt.
            Waiters.Reconsider(limit.Parked);
            limit.Parked.HeldUntil = now + ParkInterval;
        }

        limit.Refusals++;
        Waiters.Add(waiter, new(limit.Parked, cost), [], now);
        var isRate = cost > limit.Settings?.Rate?.Count || cost > limit.Settings?.RatePerKey?.Count;
        return new(isRate ? WaitReason.LimitRate : WaitReason.LimitConcurrency, limit.Name);
    }

    private LimitState Add(string name)
    {
        if (_limits.Count == 0)
        {
            parts.Holds ??= parts.Peers is null ? new(parts) : null;
            declared.Changed += ApplyChanges;
            rules.Changed += ApplyChanges;

            // Listeners of metrics take their own locks.
            parts.Tasks.Start(() =>
            {
                LimitMetrics.Observe(parts, _limits.Values);
                return Task.CompletedTask;
            });
        }

        return _limits[name] = new LimitState(name, SettingsOf(name), parts)
        {
            Resumed = rules.Resumes.GetValueOrDefault(name),
        };
    }

    private void ApplyChanges()
    {
        lock (parts.Gate)
        {
            foreach (var limit in _limits.Values)
            {
                var settings = SettingsOf(limit.Name);
                if (
                    !limit.TryResume(rules.Resumes.GetValueOrDefault(limit.Name))
                    && settings == limit.Settings
                )
                {
                    continue;
                }

                limit.Configure(settings);
                parts.Tasks.Health.Clear(LimitWork.Limit, limit.Name);
                foreach (var bucket in limit.Buckets)
                {
                    Waiters.Reconsider(bucket);
                    bucket.Credit?.OnConfigured();
                    Review(bucket, parts.Now);
                }
            }

            Waiters.WakeLater();
        }
    }

    private void Cancel(LimitCall call, CancellationToken ct)
    {
        lock (parts.Gate)
        {
            call.Result.TrySetCanceled(ct);
            Waiters.Remove(call, parts.Now);
            Waiters.WakeLater();
        }
    }

    private FlowWait Describe(LimitBucket bucket, Shortage shortage, long now) =>
        new(
            shortage.Reason,
            bucket.Limit.Name,
            bucket.Key is not null,
            shortage.Until > now ? parts.Time.GetUtcNow().AddTicks(shortage.Until - now) : null
        );
}
