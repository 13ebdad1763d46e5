using Waverless.Apps;

namespace Waverless.Events;

/// <summary>Lets an event's owner record the start of an attempt, or refuse the attempt.</summary>
internal sealed class StartStage(EventOwners owners) : RunStage
{
    public override bool AppliesTo(in EventWork work) => owners.OfOutcome(work.Event) is not null;

    public override ValueTask<EarlyEnd?> EnterAsync(EventWork work) =>
        StartAsync(work.Lane, work.Event, work.Function.Address);

    /// <summary>Returns null if the function may run. An event that is not placed waits for a node.</summary>
    public async ValueTask<EarlyEnd?> StartAsync(
        FunctionLane lane,
        PendingEvent pending,
        FunctionAddress function,
        bool isPlaced = true
    ) =>
        owners.OfOutcome(pending) is { } owner
        && (isPlaced || owner.WatchesAttempts)
        && await owner.StartAsync(lane, pending, function) is { } refusal
            ? new(new(refusal, CompletionCommitted: false))
            : null;
}
