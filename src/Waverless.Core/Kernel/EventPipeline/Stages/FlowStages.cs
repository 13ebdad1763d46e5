namespace Waverless.Events;

/// <summary>Holds a concurrency slot, which events share with calls.</summary>
internal sealed class SlotStage : CommonStage
{
    public override bool AppliesTo(in EventWork work) => true;

    public override ValueTask<EarlyEnd?> EnterAsync(EventWork work) =>
        work.Function.Gate.TryEnter() ? default : WaitAsync(work);

    public override void Exit(in EventWork work) => work.Function.Gate.Exit();

    private static async ValueTask<EarlyEnd?> WaitAsync(EventWork work)
    {
        var gate = work.Function.Gate;
        var lane = work.Lane;
        if (!await work.Waiter.On(gate.EnterTriggeredAsync(lane.Partition.Ownership.Token)))
        {
            return EarlyEnd.Later;
        }

        // A pause can begin during the wait.
        if (lane.Queue.IsPaused(work.Event.Record.FairnessKey))
        {
            gate.Exit();
            return EarlyEnd.Later;
        }

        return null;
    }
}

/// <summary>Postpones an event whose named limit was held back after it gave its permit.</summary>
internal sealed class LimitStage : RunStage
{
    public override bool AppliesTo(in EventWork work) => work.Event.Permit is not null;

    public override ValueTask<EarlyEnd?> EnterAsync(EventWork work) =>
        new(work.Event.Permit!.CanStart() ? null : EarlyEnd.Later);
}
