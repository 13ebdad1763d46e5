using System.Runtime.CompilerServices;
using System.Text;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Describes and finds the stored events that this node cannot decode.</summary>
internal static class UnreadableEvents
{
    // Takes the place of the function in the id of an outgoing event.
    private const string OutboxName = "outbox";
    private const int PageMax = 256;

    /// <summary>Returns an error with the event's id. The function is empty for the outbox.</summary>
    public static string Describe(PartitionId partition, string function, EventPosition position)
    {
        var id = DeadLetterId.Of(partition, function is "" ? OutboxName : function, position);
        return $"An event of '{id.Function}' is damaged or needs a later version of Waverless. "
            + $"Update this node, restore a backup, or run 'waverless deadletters drop {id}'.";
    }

    /// <summary>Returns the positions of a lane's unreadable events after a position.</summary>
    public static async IAsyncEnumerable<EventPosition> FindAsync(
        IStorageEngine engine,
        PartitionId partition,
        EventQuery lane,
        EventPosition after = default,
        [EnumeratorCancellation] CancellationToken ct = default
    )
    {
        // The first event is often the wanted one.
        var limit = 1;
        while (
            await engine.ReadEventsAsync(partition, lane, after, limit, ct) is [.., var last] page
        )
        {
            foreach (var item in page.Where(item => EventRecord.Decode(item.Record.Span) is null))
            {
                yield return item.Position;
            }

            (after, limit) = (last.Position, PageMax);
        }
    }

    /// <summary>Returns a commit that deletes a waiting event. Null unless the event is unreadable.</summary>
    public static async ValueTask<Commit?> PrepareDropAsync(
        IStorageEngine engine,
        DeadLetterId id,
        CancellationToken ct
    )
    {
        var commit = new Commit();
        if (
            id.Function == OutboxName
            && await LocateAsync(new("", EventState.Outbox)) is { } outgoing
        )
        {
            commit.Sent(outgoing);
            return commit;
        }

        foreach (var state in new[] { EventState.Ready, EventState.Due, EventState.Delayed })
        {
            if (await LocateAsync(new(id.Function, state)) is { } position)
            {
                commit.Complete(Encoding.UTF8.GetBytes(id.Function), state, position);
                return commit;
            }
        }

        return null;

        // An id has no due time, so the lane is searched.
        async ValueTask<EventPosition?> LocateAsync(EventQuery lane)
        {
            await foreach (var found in FindAsync(engine, id.Partition, lane, default, ct))
            {
                if (found with { DueMs = 0 } == id.Position)
                {
                    return found;
                }
            }

            return null;
        }
    }
}
