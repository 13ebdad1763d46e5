using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Keeps work from starting while the store has no room for its end.</summary>
/// <param name="store">The node's own store. Null if the engine does not report its room.</param>
/// <param name="tasks">Supplies the delay and the node's health.</param>
internal sealed class RoomStage(IStoreRoom? store, BackgroundTasks tasks) : CommonStage
{
    public static readonly WorkKind Work = new(
        "store_room",
        "Starting the events of",
        "The events wait, and use no attempts."
    );

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    public override bool AppliesTo(DeployedFunction function) => store is not null;

    public override bool AppliesTo(in EventWork work)
    {
        var obstacle = store!.FindObstacle();
        tasks.Health.Report(Work, work.Function.Address, obstacle);
        return obstacle is not null;
    }

    // The event keeps its place during the delay, so that the lane does not load its whole backlog.
    public override async ValueTask<EarlyEnd?> EnterAsync(EventWork work)
    {
        await work.Waiter.On(new ValueTask(tasks.DelayAsync(CheckInterval)));
        return EarlyEnd.Later;
    }
}
