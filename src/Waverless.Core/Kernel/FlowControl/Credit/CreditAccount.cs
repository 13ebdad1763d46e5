namespace Waverless.Flow;

/// <summary>The state of a bucket in the whole cluster, on the ledger's clock. Not thread-safe.</summary>
/// <remarks>
/// The credit of all claims never exceeds the limit. A start counts against the credit of one claim, or
/// is in the account's own window, until its period has passed.
/// </remarks>
internal sealed class CreditAccount
{
    private const byte Format = 1;

    private readonly List<CreditClaim> _claims = [];
    private readonly RateWindow _starts = new();
    private readonly CreditPool _slots;
    private readonly CreditPool _rate;
    private CreditClaim? _prober;
    private long _heldUntil;
    private long _keysHeldUntil;
    private long _pause;
    private long _resumed;
    private bool _isOpen;

    public CreditAccount()
    {
        _slots = new(_claims, static claim => claim.Slots);
        _rate = new(_claims, static claim => claim.Rate);
    }

    /// <summary>Whether the account must be stored before a reply is sent.</summary>
    public bool IsChanged { get; set; }

    public bool IsStored { get; set; }

    public bool HasClaims => _claims.Count > 0;

    private bool IsLong => CreditTimes.IsLong(_starts.Span);

    public bool IsEmpty(long now) =>
        _starts.Cost == 0
        && !_claims.Exists(claim => claim.HasCredit)
        && _keysHeldUntil <= now
        && _heldUntil + (_isOpen ? LimitBucket.CircuitIdleMax : 0) <= now;

    /// <summary>Applies a report, and adds the claims whose nodes should report to a list.</summary>
    public CreditGrant Apply(
        CreditRequest request,
        CreditReport report,
        long now,
        List<CreditClaim> recalls
    )
    {
        var claim = _claims.Find(known => known.Holder == request.Holder);
        if (claim is null)
        {
            _claims.Add(claim = new CreditClaim(request.Holder));
        }
        else if (request.Sequence <= claim.Sequence)
        {
            // The request is a duplicate, or a later request has overtaken it.
            return claim.Grant ?? new();
        }

        var before = (claim.Slots.Held, claim.Rate.Held, _starts.Span);
        (claim.Node, claim.Report, claim.ReportedAt, claim.IsRecalled) = (
            request.Node,
            report,
            now,
            false
        );

        // While nodes disagree about the period, the longest applies.
        var span = _claims.Max(other =>
            other == claim || other.IsLive(now) ? other.Report!.Span : 0
        );
        _starts.Span = span > 0 ? span : _starts.Span;
        TakeBack(claim, report, now);
        claim.Sequence = request.Sequence;
        Expire(now);
        var hasNews = ApplyCircuit(claim, report, now);
        var grant = claim.Grant = Grant(claim, now);
        IsChanged |=
            hasNews
            || report.Starts.Count + grant.Starts.Count > 0
            || before != (claim.Slots.Held, claim.Rate.Held, _starts.Span);
        foreach (var other in _claims.Where(other => other != claim && other.IsLive(now)))
        {
            var isNeeded =
                (report.HasCalls && other.HasCredit)
                || (claim.IsWaiting && other is { HasCredit: true, Grant.IsContended: false })
                || _slots.NeedsReport(other)
                || (!IsOverdrawn && _rate.NeedsReport(other));
            if (hasNews || (isNeeded && !other.IsRecalled))
            {
                other.IsRecalled = true;
                recalls.Add(other);
            }
        }

        return grant;
    }

    /// <summary>Takes back the credit of silent nodes. Their rate counts as used.</summary>
    /// <param name="now">The time.</param>
    /// <param name="survivor">The only holder that can be alive. Null if that is unknown.</param>
    public void Expire(long now, ulong? survivor = null)
    {
        var ended = _claims.FindAll(claim =>
            survivor is null || !claim.HasCredit
                ? now - claim.ReportedAt >= CreditTimes.Expiry
                : claim.Holder != survivor
        );
        foreach (var claim in ended)
        {
            if (claim.Rate.Held > 0)
            {
                var lastStart = claim.ReportedAt + CreditTimes.FenceInterval + CreditTimes.Lease;
                _starts.Add(Math.Min(now, lastStart), claim.Rate.Held);
            }

            IsChanged |= claim.HasCredit;
            _prober = _prober == claim ? null : _prober;
            _claims.Remove(claim);
        }

        _starts.Trim(now);
    }

    public byte[] Encode()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        var holders = _claims.FindAll(claim => claim.HasCredit);
        Write(Format, _starts.Span, _heldUntil, _pause, _isOpen ? 1 : 0, holders.Count);
        foreach (var claim in holders)
        {
            Write((long)claim.Holder, claim.Sequence, claim.Slots.Held, claim.Rate.Held);
        }

        Write(_starts.Entries.Count);
        foreach (var entry in _starts.Entries)
        {
            Write(entry.At, entry.Cost);
        }

        Write(_resumed, _keysHeldUntil);
        return bytes.ToArray();

        void Write(params ReadOnlySpan<long> numbers)
        {
            foreach (var number in numbers)
            {
                writer.Write7BitEncodedInt64(number);
            }
        }
    }

    /// <summary>Reads a record. Its leases count from <paramref name="reportedAt"/>.</summary>
    public static CreditAccount Decode(ReadOnlySpan<byte> record, long reportedAt)
    {
        using var reader = new BinaryReader(new MemoryStream(record.ToArray()));
        if (Read() != Format)
        {
            throw new InvalidDataException(
                "A newer version has stored the credit. Update this node."
            );
        }

        var account = new CreditAccount { IsStored = true };
        (account._starts.Span, account._heldUntil, account._pause) = (Read(), Read(), Read());
        account._isOpen = Read() != 0;
        for (var count = Read(); count > 0; count--)
        {
            var claim = new CreditClaim((ulong)Read())
            {
                Sequence = Read(),
                ReportedAt = reportedAt,
            };
            (claim.Slots.Held, claim.Rate.Held) = (Read(), Read());
            account._claims.Add(claim);
        }

        for (var count = Read(); count > 0; count--)
        {
            account._starts.Add(Read(), Read());
        }

        // Earlier releases ignore and omit these values.
        account._resumed = reader.BaseStream.Position < record.Length ? Read() : 0;
        account._keysHeldUntil = reader.BaseStream.Position < record.Length ? Read() : 0;
        return account;

        long Read() => reader.Read7BitEncodedInt64();
    }

    /// <summary>Whether the account's unexpired starts cost more than its unassigned rate credit.</summary>
    /// <remarks>
    /// With a short period, a node receives used credit together with the starts that have used it, and can
    /// use the credit again when these starts expire. With 10 unassigned units and 7 starts, a grant of 5
    /// passes on 2 starts. With 12 starts, the credit does not cover all starts, so the account grants no
    /// rate until 2 starts have expired or a node returns credit.
    /// </remarks>
    private bool IsOverdrawn => !IsLong && _rate.Max > 0 && _starts.Cost > _rate.Free;

    private void TakeBack(CreditClaim claim, CreditReport report, long now)
    {
        var returned = Math.Max(0, claim.Rate.Held - report.Rate.Kept);
        if (claim.Sequence <= report.Acknowledged)
        {
            _starts.Add(report.Starts, now);
        }
        else if (returned > 0)
        {
            // A reply was lost. The report repeats starts, and lacks those that the reply carried.
            var used = IsLong
                ? Math.Min(returned, report.Starts.Sum(start => start.Cost))
                : returned;
            _starts.Add(used > 0 ? [new RateEntry(0, used)] : [], now);
        }

        (claim.Slots.Demand, claim.Rate.Demand) = (report.Slots, report.Rate);
        claim.Rate.Held -= returned;

        // Runs that have outlived their lease count again.
        claim.Slots.Held = Math.Max(
            Math.Min(claim.Slots.Held, report.Slots.Kept),
            report.Slots.Used
        );
    }

    /// <summary>Returns whether the hold or the circuit has changed.</summary>
    private bool ApplyCircuit(CreditClaim claim, CreditReport report, long now)
    {
        var before = (_heldUntil, _keysHeldUntil, _isOpen);
        if (report.Resumed > _resumed)
        {
            (_resumed, _heldUntil, _keysHeldUntil) = (report.Resumed, Math.Min(_heldUntil, now), 0);
        }

        if (_isOpen && report.Pause < _pause)
        {
            _heldUntil = Math.Min(_heldUntil, now + report.Pause);
        }

        _pause = report.Pause;
        _keysHeldUntil = Math.Max(_keysHeldUntil, report.KeyHold > 0 ? now + report.KeyHold : 0);
        _heldUntil = Math.Max(_heldUntil, report.Hold > 0 ? now + report.Hold : 0);
        _isOpen =
            _pause > 0
            && (
                report.Circuit == CircuitChange.None
                    ? _isOpen
                    : report.Circuit == CircuitChange.Opened
            );
        if (!_isOpen || _heldUntil > now)
        {
            _prober = null;
        }
        else if (_prober is null || _prober == claim)
        {
            // The node that has waited longest probes. That node also gets scarce credit first.
            var first = _claims.Where(other => other.IsLive(now)).MinBy(other => other.RankAt(now));
            var isNext = claim.IsWaiting && (first == claim || _prober == claim);
            _prober = report.IsProbing || isNext ? claim : null;
            _prober?.RoundEnd = now + CreditTimes.SilenceTimeout;
        }

        return before != (_heldUntil, _keysHeldUntil, _isOpen);
    }

    private CreditGrant Grant(CreditClaim claim, long now)
    {
        _slots.Divide(null, now);
        _rate.Divide(IsLong ? _starts.Cost : null, now);
        var lackedSlots = claim.Slots.Held < claim.Cost;
        var added = _slots.Grant(claim, long.MaxValue);
        if (lackedSlots && claim.Slots.Held >= claim.Cost)
        {
            claim.RoundEnd = Math.Max(claim.RoundEnd, now + CreditTimes.Round);
        }

        var rateLeft = _rate.Max - _rate.Used - claim.Cost;
        var isRateReached = _rate.Max > 0 && _starts.Cost > rateLeft;
        var freeIn = isRateReached ? _starts.TimeOf(rateLeft, now) - now : 0;
        var lackedRate = claim.LacksRate;
        var isReached =
            isRateReached
            || (_slots.Max > 0 && _slots.Used + claim.Cost > _slots.Max)
            || (_isOpen && _prober != claim);

        // Credit moves together with its starts, so the node can use it as soon as they have expired.
        var addedRate = _rate.Grant(claim, IsOverdrawn ? 0 : long.MaxValue);
        var moved = IsLong ? 0 : Math.Min(addedRate, _starts.Cost - _rate.Free);
        IsChanged |= added + addedRate > 0;
        var others = _claims.FindAll(other => other != claim && other.IsLive(now));
        if (IsLong && addedRate > 0)
        {
            var lead = Math.Max(0, addedRate - claim.Owed);
            claim.Owed -= addedRate - lead;
            claim.CompetesUntil = lackedRate ? now + CreditTimes.Round : claim.CompetesUntil;
            foreach (var other in others.Where(other => other.Competes(now)))
            {
                other.Owed = Math.Min(other.Owed + lead, _rate.Max);
            }
        }

        var isContended = others.Exists(other => other.IsWaiting);
        var age = others
            .Where(other => other.HasCredit)
            .Max(other => (long?)now - other.ReportedAt);
        var mayYield = claim.HasCredit && (!claim.IsWaiting || _slots.IsScarce || _rate.IsScarce);
        return new CreditGrant
        {
            Slots = new(claim.Slots.Held, claim.Slots.Target),
            Rate = new(claim.Rate.Held, claim.Rate.Target),
            Starts = _starts.Take(moved, newest: false, now),
            FreeIn = freeIn,
            ExhaustedAgo = isReached ? age ?? 0 : null,
            IsContended = isContended,
            IsUnsettled = IsOverdrawn || _rate.IsSetAside || (isContended && mayYield),
            Hold = Math.Max(0, _heldUntil - now),
            KeyHold = Math.Max(0, _keysHeldUntil - now),
            IsOpen = _isOpen,
            CanProbe = _prober == claim,
        };
    }
}
