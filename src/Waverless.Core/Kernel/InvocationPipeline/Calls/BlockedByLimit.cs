using System.Collections.Immutable;
using Waverless.Flow;
using Waverless.Locks;

namespace Waverless.Invocations;

/// <summary>A call that waits for named limits while one of its callers can hold rows.</summary>
internal sealed class BlockedByLimit(
    Invocation call,
    ImmutableArray<LimitUse> uses,
    WaitCancellation bound,
    Task taking
) : BlockedInvocation(call, bound)
{
    public override bool IsGranted => taking.IsCompleted;

    // Waiting for a rate is normal. A function that waits for the rows reports its own stall.
    public override bool IsStalled => false;

    public override IStrand? FindBlocker(BlockedSet blocked) =>
        (
            from holder in blocked.PermitHolders
            from charge in holder.Permit?.Charges ?? []
            where !charge.IsRateOnly && charge.Bucket.SlotsMax > 0
            where charge.Bucket.Key is null || charge.Bucket.Key == (Waiter.FairnessKey ?? "")
            group (Holder: holder, charge.Cost) by charge.Bucket into held
            from use in uses
            where !use.IsRateOnly && use.Name == held.Key.Limit.Name
            where held.Sum(one => one.Cost) + use.Cost > held.Key.SlotsMax
            select held.First().Holder
        ).FirstOrDefault();

    public override string Describe() =>
        $"'{Waiter.Address}' waits for the limit '{string.Join("' or '", uses.Select(use => use.Name))}'";
}
