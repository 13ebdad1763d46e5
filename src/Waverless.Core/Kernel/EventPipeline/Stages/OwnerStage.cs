namespace Waverless.Events;

/// <summary>Ends an event whose owner no longer needs it.</summary>
internal sealed class OwnerStage(EventOwners owners, EventSettlement settlement) : RunStage
{
    public override bool AppliesTo(in EventWork work) =>
        owners.OfOutcome(work.Event) is not { WatchesAttempts: true }
        && (work.Batch is not null || owners.NameOf(work.Event) is not null);

    public override async ValueTask<EarlyEnd?> EnterAsync(EventWork work)
    {
        if (work.Batch is not { Pending.Count: > 1 } batch)
        {
            return await settlement.TryDropAsync(work.Lane, work.Event) ? EarlyEnd.Settled : null;
        }

        foreach (var pending in batch.Pending)
        {
            if (
                owners.NameOf(pending) is not null
                && await owners.FindEndAsync(work.Lane, pending) is not null
            )
            {
                return EarlyEnd.Singly;
            }
        }

        return null;
    }
}
