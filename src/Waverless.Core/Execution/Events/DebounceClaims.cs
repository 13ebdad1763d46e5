using Waverless.Apps;

namespace Waverless.Events;

/// <summary>Gives debounced events their last records before they run.</summary>
internal static class DebounceClaims
{
    extension(EventSettlement settlement)
    {
        /// <summary>Returns false if the event must wait. The wait does not use an attempt.</summary>
        public ValueTask<bool> ClaimAsync(FunctionLane lane, PendingEvent pending) =>
            IsNeeded(pending) ? ClaimAllAsync(settlement, lane, [pending]) : new(true);

        /// <summary>Returns false if the batch must wait. The wait does not use an attempt.</summary>
        public ValueTask<bool> ClaimAsync(FunctionLane lane, List<PendingEvent> events) =>
            events.Exists(IsNeeded) ? ClaimAllAsync(settlement, lane, events) : new(true);
    }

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
