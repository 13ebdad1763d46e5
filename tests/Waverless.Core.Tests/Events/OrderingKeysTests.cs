using Waverless.Kv;

namespace Waverless.Events;

public sealed class OrderingKeysTests
{
    private readonly OrderingKeys _keys = new(memoryMax: 4, bytesMax: 1 << 20);

    [Fact]
    public void A_key_has_one_holder_until_it_is_released()
    {
        Assert.True(_keys.TryHold(Event(1)));
        Assert.False(_keys.TryHold(Event(2)));
        _keys.Release("key");
        Assert.True(_keys.TryHold(Event(2)));
    }

    [Fact]
    public void Waiting_events_fill_half_of_the_lane_and_leave_in_commit_order()
    {
        _keys.TryHold(Event(1));
        _keys.Block(Event(3));
        Assert.False(_keys.IsAtCountMax);
        _keys.Block(Event(2));
        Assert.True(_keys.IsAtCountMax);

        Assert.Equal(2ul, _keys.TakeNext("key")?.Position.Revision);
        Assert.Equal(3ul, _keys.TakeNext("key")?.Position.Revision);
        Assert.Null(_keys.TakeNext("key"));
        Assert.Equal((0, 0L), (_keys.Count, _keys.Bytes));
    }

    private static PendingEvent Event(ulong revision) =>
        new(
            new PartitionId("app", 0),
            new EventPosition(0, EventPosition.NormalPriority, revision, 0),
            EventState.Ready,
            new EventRecord { Kind = EventKind.Message, OrderingKey = "key"u8.ToArray() }
        );
}
