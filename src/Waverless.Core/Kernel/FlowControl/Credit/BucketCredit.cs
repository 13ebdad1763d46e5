namespace Waverless.Flow;

/// <summary>A node's credit for one bucket. The caller holds the limiter's lock.</summary>
/// <param name="bucket">The bucket.</param>
/// <param name="isShared">False on a single node, where credit only makes a rate durable.</param>
internal sealed class BucketCredit(LimitBucket bucket, bool isShared)
{
    // A node holds at most 2 % of a long rate in advance, because a crash forfeits that credit.
    private const int SparesPerRate = 50;

    // Number of reports in quick succession without a start after which a node pauses briefly.
    private const int FutileReportsMax = 8;

    private const long KeepMax = 2 * TimeSpan.TicksPerDay;

    // Starts whose credit was returned. They are reported until the ledger confirms them.
    private readonly RateWindow _returned = new();
    private CreditReport? _report;
    private CreditShare _slots;
    private CreditShare _rate;
    private CircuitChange _circuit;
    private ILimitWaiter? _keptFor;
    private long _acknowledged;
    private long _validUntil;
    private long _freeAt;
    private long _exhaustedAt;
    private long _refusedSince;
    private long _unusedSince;
    private long _keepUntil;
    private long _cost = 1;
    private long _reportedAt;
    private int _futileReports;
    private long _peak;
    private long _started;
    private bool _hasNews;
    private bool _isOutdated;
    private bool _isContended;
    private bool _canProbe;
    private bool _lacksSlots;
    private bool _lacksRate;

    /// <summary>Whether the bucket has credit, or a report is planned.</summary>
    public bool IsActive { get; set; }

    public bool IsQueued { get; set; }

    /// <summary>When a function last left the queue. A function with a backlog returns soon.</summary>
    public long WaitedAt { get; set; }

    private long SlotsMax => isShared ? bucket.SlotsMax : 0;

    private bool IsLong => CreditTimes.IsLong(bucket.Window.Span);

    private long NextCost => bucket.Waiters.First?.Value.Cost ?? bucket.Pins.FirstOrDefault(_cost);

    /// <summary>Returns whether the limit was found to be reached at or after a time.</summary>
    public bool IsExhaustedSince(long time) => _exhaustedAt >= time;

    public bool IsValid(long now) => now < _validUntil;

    public Shortage? Check(long cost, long now)
    {
        var isValid = IsValid(now);
        if (bucket.IsOpen && isShared && !_canProbe)
        {
            return new(WaitReason.CircuitOpen, NeedsCredit: true);
        }

        if (CheckRate(cost, now) is { } shortage)
        {
            return shortage;
        }

        return !isValid || (SlotsMax > 0 && bucket.Running + cost > _slots.Usable)
            ? new(WaitReason.LimitConcurrency, NeedsCredit: true)
            : null;
    }

    public Shortage? CheckRate(long cost, long now)
    {
        var isValid = IsValid(now);
        if (bucket.RateMax > 0 && (!isValid || bucket.Spent + cost > _rate.Usable))
        {
            var isOwn = isValid && !IsLong && cost <= _rate.Usable;
            var until = isOwn
                ? bucket.Window.TimeOf(_rate.Usable - bucket.Unstarted - cost, now)
                : _freeAt;
            return new(WaitReason.LimitRate, until, NeedsCredit: true);
        }

        return null;
    }

    public void OnStarted(long cost)
    {
        (_cost, _refusedSince, _peak) = (cost, 0, Math.Max(_peak, bucket.Running));
        _started += cost;
        _unusedSince = 0;
        _keptFor = null;
    }

    /// <summary>
    /// Keeps credit that a key could not use because its function was busy. The time grows with each such
    /// miss, so that the key has credit at one of its rounds, however rare they are. The node returns the
    /// credit early if the work is paused, deleted or moved to another node.
    /// </summary>
    public void OnUnused(ILimitWaiter waiter, long cost, long now)
    {
        _keptFor = waiter;
        _cost = cost;
        _unusedSince = _unusedSince == 0 ? now : _unusedSince;
        _keepUntil = now + CreditTimes.ReportInterval + Math.Min(2 * (now - _unusedSince), KeepMax);
    }

    public void OnRefused(long cost, ILimitWaiter waiter, long now)
    {
        _cost = cost;
        _refusedSince = _refusedSince == 0 ? now : _refusedSince;
        _isOutdated |=
            !IsActive
            || (now >= _validUntil && now >= _freeAt)
            || (waiter is LimitCall { IsImmediate: true } && bucket.Waiters.Count > 0);
    }

    public void OnConfigured()
    {
        (_freeAt, _exhaustedAt) = (0, 0);
        _isOutdated |= IsActive || bucket.Running > 0 || bucket.Spent > 0;
    }

    /// <summary>Sends the bucket's hold, and a change of its circuit, with the next report.</summary>
    public void Publish(CircuitChange change)
    {
        (_hasNews, _canProbe) = (true, false);
        _circuit = change == CircuitChange.None ? _circuit : change;
    }

    /// <summary>Returns when the ledger needs a report. Null if the planned report is enough.</summary>
    public long? NextReport(long now)
    {
        if (_hasNews || _isOutdated)
        {
            return now;
        }

        if (isShared && IsActive && _futileReports >= FutileReportsMax)
        {
            return _reportedAt + CreditTimes.CallInterval;
        }

        if (
            _slots.Held > Math.Max(_slots.Target, bucket.Running)
            || _rate.Held > Math.Max(_rate.Target, bucket.Unstarted)
            || (IsLong && 2 * _started > _rate.Held)
        )
        {
            return now;
        }

        if (bucket.Waiters.Count == 0)
        {
            return _report?.Waited is null || IsWanted(now)
                ? null
                : now + (_isContended ? CreditTimes.Round / 2 : CreditTimes.ReportInterval);
        }

        FindLacks();
        return
            _report is not { Waited: not null } last
            || (_lacksSlots && IsUnreported(last.Slots, _slots, last.Cost))
            || (_lacksRate && IsUnreported(last.Rate, _rate, last.Cost) && !IsLong)
            || (_lacksRate && IsLong && (_started > 0 || NextCost != last.Cost))
            ? now
            : null;
    }

    /// <summary>Gives up the credit that the node must not keep, and describes the rest.</summary>
    public CreditReport CreateReport(long now, bool isStopping)
    {
        var window = bucket.Window;
        var running = SlotsMax > 0 ? bucket.Running : 0;
        var isWanted = IsWanted(now);
        var isBusy = isWanted || running + bucket.Unstarted > 0 || bucket.Probe is not null;
        var isIdle = isStopping || (!isBusy && now - bucket.UsedAt >= CreditTimes.IdleTimeout);
        if (isIdle || now >= _validUntil)
        {
            (_slots, _rate, _validUntil) = (default, default, 0);
        }

        window.Trim(now);
        var unstarted = bucket.RateMax > 0 ? bucket.Unstarted : 0;
        var spent = IsLong ? window.Cost : 0;
        var usable = Math.Max(0, _rate.Usable - spent);
        var kept = Math.Max(usable, Math.Min(unstarted, _rate.Held - spent));
        var unreserved = Math.Max(0, kept - unstarted);
        _returned.Span = window.Span;
        _returned.Add(window.Take(window.Cost - (IsLong ? 0 : unreserved), newest: true, 0), 0);
        _rate = new(kept, usable);
        _slots = new(Math.Max(_slots.Usable, running), _slots.Usable);

        var isWaiting = !isIdle && (isWanted || now - WaitedAt < CreditTimes.Round / 2);

        // A lack lasts until a run starts. Otherwise, a grant would lower the demand and be taken back.
        if ((bucket.Waiters.Count > 0 && _started > 0) || !isWaiting)
        {
            (_lacksSlots, _lacksRate) = (false, false);
        }

        FindLacks();
        _futileReports =
            _started > 0 || now - _reportedAt >= CreditTimes.CallInterval ? 0 : _futileReports + 1;
        _reportedAt = now;

        var next = isWaiting ? NextCost : 0;
        var spare = Math.Min(bucket.RateMax / SparesPerRate, Math.Max(4 * _started, unreserved));
        var slots = _lacksSlots ? SlotsMax : Math.Max(_peak, running + next);
        var rate =
            IsLong ? (isWanted ? Math.Max(bucket.WaitingCost + bucket.Pins.Sum(), next) : 0) + spare
            : _lacksRate ? bucket.RateMax - unstarted
            : window.Cost + next;
        if (!isWanted)
        {
            _refusedSince = 0;
            _keptFor = null;
        }

        var since =
            bucket.Waiters.First?.Value.Ticket.Since ?? (_refusedSince > 0 ? _refusedSince : now);
        _report = new CreditReport(new(bucket.Limit.Name, bucket.Key))
        {
            Acknowledged = _acknowledged,
            Slots = new(SlotsMax, _slots.Held, running, isIdle ? 0 : slots),
            Rate = new(
                bucket.RateMax,
                kept,
                window.Cost + unstarted,
                isIdle ? 0 : rate + unstarted
            ),
            Span = window.Span,
            Starts = [.. _returned.Entries.Select(entry => entry with { At = entry.At - now })],
            Cost = NextCost,
            Waited = isWaiting && (isWanted || !IsLong) ? now - since : null,
            HasCalls = bucket.WaitingCalls > 0,
            IsIdle = isIdle,
            Hold = _hasNews ? Math.Max(0, bucket.HeldUntil - now) : 0,
            KeyHold =
                _hasNews && bucket.Key is null ? Math.Max(0, bucket.Limit.KeysHeldUntil - now) : 0,
            Circuit = _circuit,
            Pause = LimitParts.TicksOf(bucket.Breaker?.Pause ?? default),
            IsProbing = bucket.Probe is not null,
            Resumed = bucket.Limit.Resumed,
        };
        _canProbe &= _report.Waited is not null;
        (_hasNews, _isOutdated, _circuit, _peak, _started) = (false, false, default, running, 0);
        return _report;
    }

    /// <summary>Applies a grant. Returns the time of the next report, or null if none is needed.</summary>
    public long? Apply(CreditGrant grant, long sequence, long sentAt, long now)
    {
        var report = _report!;
        _returned.Trim(long.MaxValue);
        bucket.Window.Add(grant.Starts, now);
        (_slots, _rate, _acknowledged) = (grant.Slots, grant.Rate, sequence);
        _validUntil =
            report.IsIdle ? 0
            : isShared ? sentAt + CreditTimes.Lease
            : long.MaxValue;
        _freeAt = grant.FreeIn > 0 ? now + grant.FreeIn : 0;
        _exhaustedAt = (sentAt - grant.ExhaustedAgo) ?? 0;
        _isContended = grant.IsContended;
        if (!_hasNews && report.Resumed == bucket.Limit.Resumed)
        {
            bucket.HeldUntil = Math.Max(bucket.HeldUntil, grant.Hold > 0 ? now + grant.Hold : 0);
            bucket.Limit.KeysHeldUntil = Math.Max(
                bucket.Limit.KeysHeldUntil,
                grant.KeyHold > 0 ? now + grant.KeyHold : 0
            );
            bucket.OpenedAt = bucket.IsOpen ? bucket.OpenedAt : now;
            (bucket.IsOpen, _canProbe) = (
                grant.IsOpen && bucket.Breaker is not null,
                grant.CanProbe
            );
            bucket.Failures = bucket.IsOpen ? 0 : bucket.Failures;
        }

        if (report.IsIdle)
        {
            return null;
        }

        var change = Math.Max(_freeAt, bucket.HeldUntil);
        var delay =
            isShared && bucket.WaitingCalls > 0 ? CreditTimes.CallInterval
            : grant.IsUnsettled ? CreditTimes.Round
            : CreditTimes.ReportInterval;
        if (bucket.Waiters.Count > 0 && change > now)
        {
            // Without credit, the node has no lease to renew. It reports in time to keep its round.
            var rest =
                _slots.Held + _rate.Held > 0 || bucket.WaitingCalls > 0 ? 0 : change - now - delay;
            return isShared
                ? Math.Min(change, now + Math.Clamp(rest, delay, CreditTimes.Expiry))
                : change;
        }

        if (!isShared && IsWanted(now))
        {
            // A single node has no lease, so it reports less and less often during a long wait.
            delay *= 1 + ((now - bucket.UsedAt) / delay);
        }

        // A common due time puts the renewals of all buckets into one request.
        return now + delay - (now % delay);
    }

    /// <summary>Keeps the news of a report that may not have arrived.</summary>
    public void OnFailed()
    {
        if (_report is { Hold: > 0 } or { KeyHold: > 0 } or { Circuit: not CircuitChange.None })
        {
            Publish(_circuit == CircuitChange.None ? _report.Circuit : _circuit);
        }
    }

    /// <summary>Returns the calls that wait only for credit.</summary>
    public IEnumerable<WaitTicket> Calls() =>
        bucket
            .Waiters.Select(place => place.Ticket)
            .Where(ticket => ticket.IsImmediate)
            .Take(bucket.WaitingCalls);

    private bool IsWanted(long now) =>
        bucket.IsWanted || (now < _keepUntil && _keptFor is { HasWork: true });

    private bool IsUnreported(CreditDemand reported, CreditShare share, long cost) =>
        reported.Wanted < reported.Max || (NextCost != cost && NextCost > share.Usable);

    private void FindLacks()
    {
        if (bucket.WaitingCost is > 0 and var cost)
        {
            _lacksSlots |= SlotsMax > 0 && bucket.Running + cost > _slots.Usable;
            _lacksRate |= bucket.RateMax > 0 && bucket.Spent + cost > _rate.Usable;
        }
    }
}
