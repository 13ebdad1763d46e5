using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Ends an event that another run has completed.</summary>
internal sealed class ConsumedStage : RunStage
{
    public override bool AppliesTo(in EventWork work) => work.Event.IsConsumed;

    public override ValueTask<EarlyEnd?> EnterAsync(EventWork work) => new(EarlyEnd.Completed);
}

/// <summary>Limits the time that earlier completions wait for a slow function's commit.</summary>
internal sealed class FlushStage : CommonStage
{
    public override bool AppliesTo(in EventWork work) => !work.Function.Statistics.IsQuick;

    public override ValueTask<EarlyEnd?> EnterAsync(EventWork work)
    {
        work.Lane.Completions.OnRunStarting(work.Event);
        return default;
    }
}

/// <summary>
/// Waits until the commits that created the events are durable. Otherwise, the function could cause side
/// effects for an event that is then lost in a crash.
/// </summary>
internal sealed class DurabilityStage(IStorageEngine engine, bool hasMiddleware) : CommonStage
{
    public override bool AppliesTo(DeployedFunction function) =>
        engine is IEarlyEvents { AnnouncesEarly: true };

    public override bool AppliesTo(in EventWork work) =>
        !work.Function.App.Traits.IsContained
        || work.Event.Record.Has(EventTraits.KeepsResult)
        || hasMiddleware;

    public override ValueTask<EarlyEnd?> EnterAsync(EventWork work)
    {
        var last = work.Batch?.Pending.Max(static item => item.Position.Revision);
        return WaitAsync(engine, work.Lane.Partition, last ?? work.Event.Position.Revision);
    }

    /// <summary>Returns null when a revision is durable.</summary>
    /// <exception cref="OperationCanceledException">The node has lost the partition.</exception>
    public static async ValueTask<EarlyEnd?> WaitAsync(
        IStorageEngine engine,
        OwnedPartition partition,
        ulong revision
    )
    {
        if (engine is not IEarlyEvents { AnnouncesEarly: true } early)
        {
            return null;
        }

        await early.ConfirmAsync(partition.Id, revision, partition.Ownership.Token);
        return partition.Ownership.HasEnded ? throw new OperationCanceledException() : null;
    }
}
