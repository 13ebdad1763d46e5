using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Keeps the order of a key across the lanes of a function's current and former names.</summary>
internal sealed class RenameStage(EventQueues queues) : CommonStage
{
    private readonly Lock _lock = new();

    // A delayed message can become due while a later event of another lane runs.
    private readonly HashSet<(FunctionLane Lane, KvKey Key)> _running = [];

    public override bool AppliesTo(DeployedFunction function) =>
        !function.Manifest.FormerNames.IsEmpty;

    public override bool AppliesTo(in EventWork work) =>
        !work.Event.Record.Has(EventTraits.Addressed)
        && (work.Event.IsOrdered || work.Batch is not null);

    public override ValueTask<EarlyEnd?> EnterAsync(EventWork work)
    {
        var function = work.Function.Manifest;
        var inbox = queues.Find(work.Lane.Partition.Id);
        var events = OrderedOf(work);
        using var locked = _lock.EnterScope();
        foreach (var name in function.FormerNames.Append(function.Name))
        {
            if (
                name != work.Lane.Function
                && inbox?.FindLane(name) is { } other
                && events.Exists(one =>
                    _running.Contains((other, one.OrderingKey)) || other.Queue.Precedes(other, one)
                )
            )
            {
                return new(work.Batch is null ? EarlyEnd.Later : EarlyEnd.Singly);
            }
        }

        events.ForEach(one => _running.Add((work.Lane, one.OrderingKey)));
        return default;
    }

    public override void Exit(in EventWork work)
    {
        using var locked = _lock.EnterScope();
        foreach (var one in OrderedOf(work))
        {
            _running.Remove((work.Lane, one.OrderingKey));
        }
    }

    private static List<PendingEvent> OrderedOf(in EventWork work) =>
        [.. (work.Batch?.Pending ?? [work.Event]).Where(one => one.IsOrdered)];
}
