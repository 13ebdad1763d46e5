namespace Waverless.Flow;

/// <summary>The cost of a run in one bucket.</summary>
internal readonly record struct Charge(LimitBucket Bucket, long Cost)
{
    /// <inheritdoc cref="LimitUse.IsRateOnly"/>
    public bool IsRateOnly { get; init; }

    /// <summary>Returns why the run cannot start. A run that has a slot comes before all waiters.</summary>
    public Shortage? Check(long reserved, long now) =>
        IsRateOnly ? Bucket.CheckRate(Cost, now) : Bucket.Check(Cost, reserved, now);
}

/// <summary>Why a bucket refuses a run.</summary>
/// <param name="Reason">The reason.</param>
/// <param name="Until">Expected end in ticks. A past time if the end is unknown.</param>
/// <param name="NeedsCredit">Whether more credit could admit the run.</param>
internal readonly record struct Shortage(
    WaitReason Reason,
    long Until = 0,
    bool NeedsCredit = false
);

/// <summary>
/// A node's use of a limit, in total or for one key. The caller holds the limiter's lock.
/// </summary>
/// <param name="limit">The limit.</param>
/// <param name="key">Null for the total, and empty for work without a key.</param>
internal sealed class LimitBucket(LimitState limit, string? key)
{
    /// <summary>Idle time after which the failures of a key can be forgotten.</summary>
    public const long CircuitIdleMax = TimeSpan.TicksPerHour;

    // A margin of 2.5 % of the period covers the jitter between a start and the request's arrival.
    private const int PeriodsPerMargin = 40;

    private const long ExcusedMax = 12 * TimeSpan.TicksPerHour;
    private const long OrderHeldMax = 3 * TimeSpan.TicksPerDay;
    private const int FailingMax = 100;

    // The events and steps that have failed, with the time of their first failure.
    private Dictionary<object, long>? _failing;

    // Since the last success: the first failure, and the number of additions to _failing.
    private long? _failingSince;
    private long _newlyFailing;

    // The event that uses its attempts during a long outage, and the time of its last failure.
    private (object Work, long At)? _suspect;

    public LimitState Limit => limit;

    public string? Key => key;

    /// <summary>0 if the concurrency is not limited.</summary>
    public long SlotsMax { get; private set; }

    /// <summary>0 if the rate is not limited.</summary>
    public long RateMax { get; private set; }

    /// <summary>Ticks by which the window is longer than the period.</summary>
    public long Margin { get; private set; }

    public CircuitBreakerSettings? Breaker { get; private set; }

    /// <summary>Null if the node decides alone and in memory.</summary>
    public BucketCredit? Credit { get; private set; }

    public RateWindow Window { get; } = new();

    public long Running { get; set; }

    /// <summary>Cost of the permits whose runs have not begun.</summary>
    public long Unstarted { get; set; }

    /// <summary>Cost that counts against the rate.</summary>
    public long Spent => Window.Cost + Unstarted;

    /// <summary>Time of the last attempt to start a run.</summary>
    public long UsedAt { get; set; }

    /// <summary>End of a requested delay, or of the circuit's pause.</summary>
    public long HeldUntil { get; set; }

    public int Failures { get; set; }

    public long OpenedAt { get; set; }

    public bool IsOpen
    {
        get;
        set
        {
            limit.OpenCircuits += (value ? 1 : 0) - (field ? 1 : 0);
            field = value;
            IsStuck &= value;
        }
    }

    /// <summary>Whether the circuit has been open for so long that health reports it.</summary>
    private bool IsStuck
    {
        get;
        set
        {
            if (field != value)
            {
                field = value;
                limit.CountStuck(value ? 1 : -1);
            }
        }
    }

    /// <summary>The run that probes the open circuit. Null if there is none.</summary>
    public LimitPermit? Probe { get; set; }

    /// <summary>The waiters, oldest first.</summary>
    public LinkedList<WaitPlace> Waiters { get; } = new();

    public long WaitingCost { get; set; }

    /// <summary>Number of the waiters that wait only for credit.</summary>
    public int WaitingCalls { get; set; }

    /// <summary>Costs of the waiters that this key admits and that wait for a total, oldest first.</summary>
    public List<long> Pins { get; } = [];

    /// <summary>Whether the bucket is in the list of buckets whose waiters are checked next.</summary>
    public bool IsSignalled { get; set; }

    public bool IsWanted => Waiters.Count > 0 || Pins.Count > 0;

    public static long MarginOf(long period, LimitParts parts) =>
        parts.IsClockFrozen ? 0 : Math.Min(period / PeriodsPerMargin, TimeSpan.TicksPerSecond);

    public void Configure(LimitParts parts)
    {
        var (settings, isKey) = (limit.Settings, key is not null);
        var rate = isKey ? settings?.RatePerKey : settings?.Rate;
        var period = LimitParts.TicksOf(rate?.Period ?? default);
        SlotsMax = (isKey ? settings?.ConcurrencyPerKey : settings?.Concurrency) ?? 0;
        RateMax = rate?.Count ?? 0;
        Margin = MarginOf(period, parts);
        Window.Span = period + Margin;
        Breaker = settings?.CircuitBreaker is { } set && set.IsPerKey == isKey ? set : null;
        if (IsOpen)
        {
            var pause = LimitParts.TicksOf(Breaker?.Pause ?? default);
            (IsOpen, HeldUntil) = (Breaker is not null, Math.Min(HeldUntil, parts.Now + pause));
        }

        var isShared =
            parts.Peers is not null
            && (isKey || SlotsMax > 0 || RateMax > 0 || Breaker is not null);
        if (isShared || CreditTimes.IsLong(Window.Span))
        {
            Credit ??= new BucketCredit(this, isShared);
        }
    }

    /// <summary>Returns why a run cannot start. Null if it can start.</summary>
    /// <param name="cost">Cost of the run.</param>
    /// <param name="reserved">Cost of the waiters that come first.</param>
    /// <param name="now">The time.</param>
    public Shortage? Check(long cost, long reserved, long now)
    {
        if (HeldUntil > now || (IsOpen && (Probe is not null || reserved > 0)))
        {
            return new(IsOpen ? WaitReason.CircuitOpen : WaitReason.RetryLater, HeldUntil);
        }

        cost += reserved;
        if (RateMax > 0)
        {
            Window.Trim(now);
            if (Spent + cost > RateMax)
            {
                return new(WaitReason.LimitRate, Window.TimeOf(RateMax - Unstarted - cost, now));
            }
        }

        return SlotsMax > 0 && Running + cost > SlotsMax
            ? new(WaitReason.LimitConcurrency)
            : Credit?.Check(cost, now);
    }

    /// <summary>Returns why a run that needs no slot cannot start. Null if it can start.</summary>
    public Shortage? CheckRate(long cost, long now)
    {
        Window.Trim(now);
        return HeldUntil > now ? Check(cost, 0, now)
            : RateMax > 0 && Spent + cost > RateMax
                ? new Shortage(WaitReason.LimitRate, Window.TimeOf(RateMax - Unstarted - cost, now))
            : Credit?.CheckRate(cost, now);
    }

    public void Take(Charge charge, LimitPermit permit)
    {
        var cost = charge.Cost;
        Running += charge.IsRateOnly ? 0 : cost;
        Unstarted += permit.IsReserved ? cost : 0;
        if (IsOpen && !charge.IsRateOnly)
        {
            Probe = permit;
        }

        if (key is null)
        {
            limit.StartedCost += cost;
        }
    }

    /// <summary>
    /// Returns whether events or steps wait, and calls wait for less than half of the limit.
    /// </summary>
    public bool HasRoomForCall()
    {
        var ofCalls = Waiters
            .Where(place => place.Ticket.Waiter is LimitCall)
            .Sum(place => place.Cost);
        return ofCalls < WaitingCost && 2 * ofCalls < Math.Max(RateMax, SlotsMax);
    }

    /// <summary>Records a failure. Returns whether an outage no longer excuses the work.</summary>
    /// <remarks>Work that has failed both before and after a success is no sign of an outage.</remarks>
    public bool IsPoison(object work, bool isOrdered, long now)
    {
        if ((_failing ??= []).Count == FailingMax && !_failing.ContainsKey(work))
        {
            _failing.Clear();
        }

        _newlyFailing += _failing.TryAdd(work, now) ? 1 : 0;
        var since = Math.Max(_failing[work], _failingSince ??= now);
        if (_newlyFailing < Math.Clamp(Breaker!.Failures, 2, FailingMax))
        {
            return now - since >= ExcusedMax;
        }

        IsStuck = IsOpen && now - _failingSince >= ExcusedMax;

        // Poison messages can hold the ordering keys of all events that would succeed.
        var isSuspect =
            isOrdered
            && now - _failingSince >= OrderHeldMax
            && (_suspect is not { } last || last.Work.Equals(work) || now - last.At >= ExcusedMax);
        _suspect = isSuspect ? (work, now) : _suspect;
        return isSuspect;
    }

    public void ClearFailures() => (Failures, _newlyFailing, _failingSince) = (0, 0, null);

    public bool CanForget(long now)
    {
        Window.Trim(now);
        var memory =
            _failing is not null ? ExcusedMax
            : IsOpen || Failures > 0 ? CircuitIdleMax
            : 0;
        return Running == 0
            && Spent == 0
            && !IsWanted
            && Credit is not { IsActive: true }
            && Math.Max(UsedAt, HeldUntil) + memory <= now;
    }

    public override string ToString() =>
        key is null ? $"'{limit.Name}'" : $"'{limit.Name}' for key '{key}'";
}
