namespace Waverless.Flow;

/// <summary>A node's part of the slots or the rate of an account.</summary>
internal sealed class CreditStake
{
    public CreditDemand Demand { get; set; }

    public long Held { get; set; }

    public long Target { get; set; }

    /// <summary>The target that was last sent to the node.</summary>
    public long SentTarget { get; set; }
}

/// <summary>The credit and demand of one start of a node in an account.</summary>
internal sealed class CreditClaim(ulong holder)
{
    public ulong Holder => holder;

    public uint Node { get; set; }

    public long Sequence { get; set; }

    public long ReportedAt { get; set; }

    /// <summary>Null if the node has not reported since the claim was read from the store.</summary>
    public CreditReport? Report { get; set; }

    public CreditGrant? Grant { get; set; }

    public long RoundEnd { get; set; }

    /// <summary>Whether the node was asked for a report that has not arrived.</summary>
    public bool IsRecalled { get; set; }

    /// <summary>Part of a long rate by which other nodes have got ahead of this node.</summary>
    public long Owed { get; set; }

    /// <summary>Time until which the node competes for a long rate although it has credit.</summary>
    public long CompetesUntil { get; set; }

    public CreditStake Slots { get; } = new();

    public CreditStake Rate { get; } = new();

    public bool HasCredit => Slots.Held + Rate.Held > 0;

    public bool IsWaiting => Report?.Waited is not null;

    public long Cost => Math.Max(1, Report?.Cost ?? 1);

    public bool LacksRate => IsWaiting && Rate.Held - Rate.Demand.Used < Cost;

    public bool Competes(long now) => IsLive(now) && (LacksRate || now < CompetesUntil);

    public bool IsLive(long now) =>
        Report is { IsIdle: false } && now - ReportedAt < CreditTimes.SilenceTimeout;

    /// <summary>Orders the claims: the current round, then the longest wait, then the others.</summary>
    public long RankAt(long now) =>
        Report?.Waited is not { } waited ? long.MaxValue
        : now < RoundEnd ? long.MinValue
        : ReportedAt - waited;
}

/// <summary>Divides the slots or the rate of an account between the nodes.</summary>
/// <param name="claims">The claims of the account.</param>
/// <param name="stakeOf">Selects the slots or the rate.</param>
internal sealed class CreditPool(List<CreditClaim> claims, Func<CreditClaim, CreditStake> stakeOf)
{
    /// <summary>The lowest limit that a node reports. 0 if there is none.</summary>
    public long Max { get; private set; }

    /// <summary>Whether a node with waiting work gets nothing.</summary>
    public bool IsScarce { get; private set; }

    /// <summary>Whether a node gets less because credit is owed to other nodes.</summary>
    public bool IsSetAside { get; private set; }

    /// <summary>Credit that can be granted. Negative after a limit was lowered.</summary>
    public long Free { get; private set; }

    /// <summary>Credit that is in use, or held by nodes that do not report.</summary>
    public long Used { get; private set; }

    /// <summary>Sets the target of each claim.</summary>
    /// <param name="spent">The used part of a long rate. Null if credit is reusable.</param>
    /// <param name="now">The time.</param>
    public void Divide(long? spent, long now)
    {
        List<CreditClaim> live = [];
        long held = 0,
            lost = 0;
        (Max, Used, IsScarce, IsSetAside) = (0, 0, false, false);
        foreach (var claim in claims)
        {
            var stake = stakeOf(claim);
            stake.Target = 0;
            held += stake.Held;
            if (claim.IsLive(now) && stake.Demand.Max > 0)
            {
                live.Add(claim);
                Max = Max == 0 ? stake.Demand.Max : Math.Min(Max, stake.Demand.Max);
                Used += stake.Demand.Used;

                // The used part of a long rate belongs to runs that are about to begin.
                stake.Target = spent is null ? 0 : stake.Demand.Used;
            }
            else
            {
                lost += stake.Held;
            }
        }

        Used += lost;
        Free = Max - held - (spent ?? 0);
        var left = spent is null ? Max - lost : Max - Used - spent.Value;
        List<CreditClaim> served = [];
        foreach (var claim in live.OrderBy(claim => claim.RankAt(now)))
        {
            if (stakeOf(claim).Demand.Wanted <= stakeOf(claim).Target || claim.Cost > Max)
            {
                continue;
            }

            if (claim.Cost <= left)
            {
                stakeOf(claim).Target += claim.Cost;
                left -= claim.Cost;
                served.Add(claim);
            }
            else if (claim.IsWaiting)
            {
                // A long rate is saved up for the oldest waiter, or cheaper runs would always take it.
                (IsScarce, left) = (true, spent is null ? left : 0);
            }
        }

        left = Spread(served, left, isSpare: false);
        if (spent is null)
        {
            Spread(live, left, isSpare: true);
        }
        else
        {
            SetAsideOwed(served, now);
        }
    }

    /// <summary>Raises a node's credit towards its target. Returns the added credit.</summary>
    public long Grant(CreditClaim claim, long addedMax)
    {
        var stake = stakeOf(claim);
        var added = Math.Max(0, Math.Min(stake.Target - stake.Held, Math.Min(Free, addedMax)));
        (stake.Held, stake.SentTarget) = (stake.Held + added, stake.Target);
        Free -= added;
        return added;
    }

    /// <summary>Returns whether a report of a node would move credit to waiting work.</summary>
    public bool NeedsReport(CreditClaim claim) =>
        Lacks(claim)
            ? Free > 0
            : stakeOf(claim).Target < Math.Min(stakeOf(claim).Held, stakeOf(claim).SentTarget)
                && claims.Exists(Lacks)
                || (claim.IsWaiting && stakeOf(claim).SentTarget < stakeOf(claim).Target);

    // Otherwise, the node with the shortest round trip would take almost all of a long rate.
    private void SetAsideOwed(List<CreditClaim> served, long now)
    {
        claims.ForEach(claim => claim.Owed = claim.Competes(now) ? claim.Owed : 0);

        // The longest wait gets its next run in any case, once the nodes behind have used their grants.
        var oldest = served.Find(claim => claim.LacksRate);
        if (claims.Exists(other => !other.LacksRate && other.Owed > oldest?.Owed))
        {
            oldest = null;
        }

        foreach (var claim in served)
        {
            var stake = stakeOf(claim);
            var owed = claims.Sum(other => Math.Max(0, other.Owed - claim.Owed));
            var allowed = Math.Max(
                stake.Held + Math.Max(0, Free - owed),
                stake.Demand.Used + (claim == oldest ? claim.Cost : 0)
            );
            if (owed > 0 && allowed < stake.Target)
            {
                (stake.Target, IsSetAside) = (allowed, true);
            }
        }
    }

    private bool Lacks(CreditClaim claim) =>
        claim.IsWaiting && stakeOf(claim).Held < stakeOf(claim).Target;

    // Max-min fairness in whole runs. The order is stable, so that a remainder stays on its node.
    private long Spread(List<CreditClaim> among, long left, bool isSpare)
    {
        var count = among.Count;
        foreach (var claim in among.OrderBy(claim => stakeOf(claim).Demand.Wanted))
        {
            var stake = stakeOf(claim);
            var wanted = isSpare ? left : stake.Demand.Wanted - stake.Target;
            var added = Math.Max(0, Math.Min(wanted, left / count--));
            added -= isSpare ? 0 : added % claim.Cost;
            stake.Target += added;
            left -= added;
        }

        return left;
    }
}
