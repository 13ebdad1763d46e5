using Waverless.Concurrency;

namespace Waverless.Flow;

/// <summary>The right to start one run, with the slots that the run holds. Thread-safe.</summary>
/// <remarks>Until <see cref="Begin"/>, the cost is reserved in each rate.</remarks>
internal sealed class LimitPermit(Limiter limiter, Charge[] charges, string key, long startedAt)
{
    /// <summary>Longest time for which abandoned code keeps its slots.</summary>
    private static readonly TimeSpan AbandonedMax = TimeSpan.FromMinutes(5);

    private bool? _isAttempt;
    private bool _isReleased;
    private CircuitBreakerSettings? _breaker;
    private int _failuresInRow;

    public IReadOnlyList<Charge> Charges => charges;

    /// <summary>Whether runs usually end within the margin of a rate.</summary>
    public bool IsUsuallyShort { get; set; }

    /// <summary>Whether the cost is part of <see cref="LimitBucket.Unstarted"/>.</summary>
    public bool IsReserved { get; set; }

    /// <summary>Code that continues after its run has ended, and keeps the slots. Usually null.</summary>
    public Task? Abandoned { get; set; }

    /// <summary>Time for which the circuit had been open at the reported failure.</summary>
    public TimeSpan Outage { get; private set; }

    /// <summary>Whether a limit enforces the delay that the run has requested.</summary>
    public bool HasHeldBack { get; private set; }

    /// <summary>Returns the circuit's pause if the reported failure must not use an attempt.</summary>
    /// <param name="work">Identifies the event or step.</param>
    /// <param name="attempt">Number of the attempt.</param>
    /// <param name="isLast">
    /// Whether no attempt is left. Such work is kept while all runs fail, even before the circuit opens.
    /// </param>
    /// <param name="isOrdered">Whether the work holds an ordering key.</param>
    public TimeSpan? PauseAfter(object work, int attempt, bool isLast, bool isOrdered = false) =>
        _breaker is not null
        && !IsPoison(work, isOrdered)
        && (
            _isAttempt == false
            || (
                isLast && attempt > 1 && _failuresInRow >= Math.Clamp(_breaker.Failures, 2, attempt)
            )
        )
            ? _breaker.Pause
            : null;

    /// <summary>Returns false if a limit is held back, or the lease has ended. Takes no lock.</summary>
    public bool CanStart()
    {
        foreach (var (bucket, _) in charges)
        {
            if (
                (bucket.HeldUntil > startedAt || bucket.Credit is not null)
                && limiter.Parts.Now is var now
                && (bucket.HeldUntil > now || bucket.Credit?.IsValid(now) == false)
            )
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Counts the run against the rates from this time on. Further calls do nothing.</summary>
    public void Begin()
    {
        if (!IsReserved)
        {
            return;
        }

        var now = limiter.Parts.Now;
        lock (limiter.Parts.Gate)
        {
            if (!IsReserved)
            {
                return;
            }

            (IsReserved, startedAt) = (false, now);
            foreach (var (bucket, cost) in charges)
            {
                bucket.Unstarted -= cost;
                if (bucket.RateMax > 0)
                {
                    bucket.Window.Add(now, cost);
                    limiter.Review(bucket, now);
                }
            }
        }
    }

    /// <summary>Reports that the run has succeeded.</summary>
    public void Succeeded()
    {
        if (!Array.Exists(charges, static charge => charge.Bucket.Breaker is not null))
        {
            return;
        }

        lock (limiter.Parts.Gate)
        {
            foreach (var (bucket, _) in charges)
            {
                bucket.ClearFailures();
                if (bucket.Probe == this && bucket.IsOpen)
                {
                    (bucket.IsOpen, bucket.Probe) = (false, null);
                    bucket.Credit?.Publish(CircuitChange.Closed);
                    limiter.Parts.Holds?.Update(bucket);
                    LimitLog.CircuitClosed(limiter.Logger, bucket);
                }
            }
        }
    }

    /// <summary>Reports a failure. Returns false if it must not count as an attempt.</summary>
    /// <remarks>The events of a batch share a permit, and count as one failure.</remarks>
    public bool Failed()
    {
        lock (limiter.Parts.Gate)
        {
            return _isAttempt ??= CountFailure();
        }
    }

    /// <summary>Holds back each limit of the run, or only the run's key in that limit.</summary>
    public void RetryLater(TimeSpan delay, bool isForKey = false)
    {
        lock (limiter.Parts.Gate)
        {
            foreach (var (total, _) in charges.Where(charge => charge.Bucket.Key is null))
            {
                var bucket =
                    isForKey || total.Limit.HasKeys
                        ? total.Limit.GetOrAdd(key, limiter.Parts.Now)
                        : total;
                if (bucket is not null)
                {
                    if (bucket.HeldUntil <= limiter.Parts.Now)
                    {
                        LimitLog.HeldBack(limiter.Logger, bucket, delay);
                    }

                    Hold(bucket, delay, CircuitChange.None);
                    HasHeldBack = true;
                    if (isForKey && total.Limit is { HasKeys: false } limit)
                    {
                        limit.KeysHeldUntil = Math.Max(limit.KeysHeldUntil, bucket.HeldUntil);
                        total.Credit?.Publish(CircuitChange.None);
                        limiter.Parts.Holds?.UpdateKeys(limit);
                        limiter.Review(total, limiter.Parts.Now);
                    }
                }
            }
        }
    }

    /// <summary>Frees the slots. Call this once, after any report, and outside of locks.</summary>
    /// <remarks>A run that has not begun returns its part of the rates.</remarks>
    public void Release()
    {
        if (Abandoned is { IsCompleted: false } running)
        {
            Abandoned = null;
            limiter.Parts.Tasks.Health.Observe(ReleaseAfterAsync(running), "named limits");
            return;
        }

        var now = limiter.Parts.Now;
        lock (limiter.Parts.Gate)
        {
            if (_isReleased)
            {
                return;
            }

            _isReleased = true;
            foreach (var charge in charges)
            {
                charge.Bucket.Unstarted -= IsReserved ? charge.Cost : 0;
                Free(charge.Bucket, charge.IsRateOnly ? 0 : charge.Cost, now);
            }

            IsReserved = false;
            if (!limiter.Waiters.TryBeginWake())
            {
                return;
            }
        }

        limiter.Waiters.Wake();
    }

    private async Task ReleaseAfterAsync(Task running)
    {
        await running.EndsWithinAsync(AbandonedMax, limiter.Parts.Time);
        Release();
    }

    private void Free(LimitBucket bucket, long cost, long now)
    {
        bucket.Running -= cost;
        if (bucket.Probe == this)
        {
            bucket.Probe = null;
        }

        var took = now - startedAt;
        if (cost > 0 && bucket.Key is null)
        {
            bucket.Limit.RunTime += (took - bucket.Limit.RunTime) / 16;
        }

        // A first connection or a stall can have delayed the request until the end of the run.
        if (cost > 0 && IsUsuallyShort && !IsReserved && bucket.Margin > 0 && took > bucket.Margin)
        {
            var delay = Math.Min(took - bucket.Margin, bucket.Window.Span / 2);
            bucket.Window.Postpone(startedAt, startedAt + delay, cost);
        }

        limiter.Waiters.Signal(bucket);
        limiter.Review(bucket, now);
    }

    private bool IsPoison(object work, bool isOrdered)
    {
        var isPoison = true;
        lock (limiter.Parts.Gate)
        {
            foreach (var (bucket, _) in charges)
            {
                isPoison &=
                    bucket.Breaker is null || bucket.IsPoison(work, isOrdered, limiter.Parts.Now);
            }
        }

        return isPoison;
    }

    private bool CountFailure()
    {
        var isAttempt = true;
        foreach (var charge in charges)
        {
            var bucket = charge.Bucket;
            if (charge.IsRateOnly || bucket.Breaker is not { } breaker)
            {
                continue;
            }

            isAttempt &= !bucket.IsOpen;
            Outage = bucket.IsOpen ? new(limiter.Parts.Now - bucket.OpenedAt) : Outage;
            if (bucket.IsOpen || (isAttempt && bucket.Failures >= _failuresInRow))
            {
                (_breaker, _failuresInRow) = (breaker, bucket.Failures + 1);
            }

            if (bucket.IsOpen ? bucket.Probe == this : ++bucket.Failures >= breaker.Failures)
            {
                if (!bucket.IsOpen)
                {
                    bucket.OpenedAt = limiter.Parts.Now;
                    LimitLog.CircuitOpened(limiter.Logger, bucket, bucket.Failures, breaker.Pause);
                }

                (bucket.IsOpen, bucket.Failures) = (true, 0);
                Hold(bucket, breaker.Pause, CircuitChange.Opened);
            }
        }

        return isAttempt;
    }

    private void Hold(LimitBucket bucket, TimeSpan delay, CircuitChange change)
    {
        var now = limiter.Parts.Now;
        bucket.HeldUntil = Math.Max(bucket.HeldUntil, now + LimitParts.TicksOf(delay));
        bucket.Credit?.Publish(change);
        limiter.Parts.Holds?.Update(bucket);
        limiter.Review(bucket, now);
    }
}
