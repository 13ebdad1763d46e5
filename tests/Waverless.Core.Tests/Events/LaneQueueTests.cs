using Waverless.Kv;

namespace Waverless.Events;

public sealed class LaneQueueTests
{
    private readonly LaneQueue _queue = new(memoryMax: 100, bytesMax: 1 << 20);

    [Fact]
    public void A_new_event_does_not_overtake_a_queued_event_of_the_same_key()
    {
        Commit(1);
        Commit(2);
        Assert.True(_queue.TryTake(onlyHeld: false, out var running));
        Commit(3);

        var order = new List<ulong>();
        for (
            _queue.Release(running);
            _queue.TryTake(onlyHeld: false, out running);
            _queue.Release(running)
        )
        {
            order.Add(running.Position.Revision);
        }

        Assert.Equal([2ul, 3ul], order);
    }

    private void Commit(ulong revision) =>
        _queue.Committed(
            new PendingEvent(
                new PartitionId("app", 0),
                new EventPosition(0, EventPosition.NormalPriority, revision, 0),
                EventState.Ready,
                new EventRecord { Kind = EventKind.Message, OrderingKey = "key"u8.ToArray() }
            )
        );
}
