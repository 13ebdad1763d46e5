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
        batch?.Exists(IsNeeded) ?? IsNeeded(first)
            ? ClaimAllAsync(settlement, lane, batch ?? [first])
            : new(true);

    // A retry already contains its last record.
    private static bool IsNeeded(PendingEvent pending) =>
        HeldEvent.IsDebounced(pending.Record) && pending.State == EventState.Ready;

    private static async ValueTask<bool> ClaimAllAsync(
        EventSettlement settlement,
        FunctionLane lane,
        List<PendingEvent> events
    )
    {
        if (await lane.DebouncerOf(lane.Function).ClaimAsync(events.FindAll(IsNeeded)))
        {
            return true;
        }

        var target = new EventTarget(lane.Address, FunctionRetry.Default, default);
        await settlement.SettleBatchAsync(lane, new EventBatch(events), target, outcome: null);
        return false;
    }
}
