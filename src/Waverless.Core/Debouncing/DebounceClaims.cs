using Waverless.Apps;

namespace Waverless.Events;

/// <summary>Gives debounced events their last records before they run.</summary>
internal static class DebounceClaims
{
    /// <summary>Returns false if the event or its batch must wait. The wait uses no attempt.</summary>
    public static ValueTask<bool> ClaimAsync(
        this EventSettlement settlement,
        FunctionLane lane,
        PendingEvent first,
        List<PendingEvent>? batch
    ) =>
        (batch?.Exists(IsNeeded) ?? IsNeeded(first))
        || (
            (batch?.Exists(IsPlainChange) ?? IsPlainChange(first))
            && lane.Debouncers.Has(lane.Function)
        )
            ? ClaimAllAsync(settlement, lane, batch ?? [first])
            : new(true);

    // A retry already contains its last record.
    private static bool IsNeeded(PendingEvent pending) =>
        HeldEvent.IsDebounced(pending.Record) && pending.State == EventState.Ready;

    // A version of the function with a debounce can have left an older change of the key.
    private static bool IsPlainChange(PendingEvent pending) =>
        pending.Record.Kind.IsKeyChange() && !HeldEvent.IsDebounced(pending.Record);

    private static async ValueTask<bool> ClaimAllAsync(
        EventSettlement settlement,
        FunctionLane lane,
        List<PendingEvent> events
    )
    {
        var (own, plain) = (lane.Debouncers.Of(lane.Function), events.FindAll(IsPlainChange));

        // The preceding change can be newer, and cannot replace an event that has been claimed.
        var waits = events.Exists(one =>
            IsNeeded(one)
            && one.Record.Kind.IsKeyChange()
            && lane.Debouncers.IsPreceded(lane.Function, one)
        );
        var isClaimed = !waits && await own.ClaimAsync([.. plain, .. events.Where(IsNeeded)]);
        foreach (var name in isClaimed && plain.Count > 0 ? own.OtherNames : [])
        {
            isClaimed &= await lane.Debouncers.Of(name).ClaimAsync(plain);
        }

        if (events.Count > 1 && (waits || events.Exists(pending => pending.IsConsumed)))
        {
            SingleRuns.ReturnAll(lane, events);
            return false;
        }

        if (isClaimed)
        {
            return true;
        }

        var target = new EventTarget(lane.Address, FunctionRetry.Default, default);
        await settlement.SettleBatchAsync(lane, new EventBatch(events), target, outcome: null);
        return false;
    }
}
