using System.Collections.Concurrent;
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

    private readonly ConcurrentDictionary<FunctionAddress, bool> _reported = new();

    public override bool AppliesTo(DeployedFunction function) => store is not null;

    public override bool AppliesTo(in EventWork work) => store!.FindObstacle() is not null;

    // The event keeps its place during the delay, so that the lane does not load its whole backlog.
    public override async ValueTask<EarlyEnd?> EnterAsync(EventWork work)
    {
        var function = work.Function.Address;
        tasks.Health.Report(Work, function, store!.FindObstacle());
        if (_reported.TryAdd(function, true))
        {
            tasks.Start(() => ClearAsync(function));
        }

        await work.Waiter.On(new ValueTask(tasks.DelayAsync(CheckInterval)));
        return EarlyEnd.Later;
    }

    /// <summary>The report ends with the obstacle, also if the function's events were cancelled.</summary>
    private async Task ClearAsync(FunctionAddress function)
    {
        while (!tasks.IsStopping && store!.FindObstacle() is not null)
        {
            await tasks.DelayAsync(CheckInterval);
        }

        _reported.TryRemove(function, out _);
        tasks.Health.Clear(Work, function);
    }
}
