using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Flow;

namespace Waverless.Workflows;

/// <summary>
/// The waiting steps of a function that have the same limits and costs. Their fairness keys get permits in
/// proportion to their weights. Callers must hold <see cref="StepBacklog.Lock"/>.
/// </summary>
/// <remarks>
/// This is self-clocked fair queuing. A key's next permit has the virtual time of the group's last permit,
/// plus the inverse of the key's weight. A stream of new keys therefore cannot starve another key.
/// </remarks>
internal sealed class StepGroup(
    StepQueues owner,
    FlowRules rules,
    FunctionAddress function,
    string name,
    ImmutableArray<LimitUse> uses
) : ILimitWaiter
{
    // Permits per key that are not claimed yet. An equal number for all keys would cancel their weights.
    private const int UnclaimedPerWeight = 8;
    private const int UnclaimedMax = 256;

    private static readonly Comparer<TicketQueue> ByRank = Comparer<TicketQueue>.Create(
        (a, b) => a.Rank.CompareTo(b.Rank)
    );

    private double _time;
    private long _turns;

    public string Name => name;

    public ImmutableArray<LimitUse> Uses => uses;

    /// <summary>The queues by fairness key. The empty text stands for no key.</summary>
    public Dictionary<string, TicketQueue> Queues { get; } = new(StringComparer.Ordinal);

    /// <summary>The limit that holds back all keys, and will wake the group. Null if none does.</summary>
    public FlowWait? Wait { get; private set; }

    /// <summary>The queue that gets the next permit. Null if no queue can take one.</summary>
    public TicketQueue? First => Ready.Min;

    private SortedSet<TicketQueue> Ready => field ??= new(ByRank);

    /// <summary>Sets or clears the wait of a queue, or with null that of the whole group.</summary>
    public void SetWait(TicketQueue? queue, FlowWait? wait)
    {
        if (queue is null)
        {
            Wait = wait;
            return;
        }

        queue.Wait = wait;
        Place(queue);
    }

    /// <summary>Adds a changed queue to the schedule, or removes it.</summary>
    public void Place(TicketQueue queue)
    {
        var weight = queue.Key is { } key ? rules.WeightOf(function, key) : 1;
        if (
            queue is not { Waiting.Count: > 0, Wait: null }
            || queue.Unclaimed >= Math.Min(UnclaimedPerWeight * weight, UnclaimedMax)
        )
        {
            Ready.Remove(queue);
        }
        else if (!Ready.Contains(queue))
        {
            queue.Rank = (_time + (1 / weight), ++_turns);
            Ready.Add(queue);
        }
    }

    public void OnGranted(TicketQueue queue)
    {
        _time = queue.Rank.Time;
        Ready.Remove(queue);
        Place(queue);
    }

    public void Wake() => Wake(null);

    public void Wake(TicketQueue? queue) => owner.Wake(this, queue);
}

/// <summary>The tickets of a group that have the same fairness key.</summary>
internal sealed class TicketQueue(StepGroup group, string? key) : ILimitWaiter
{
    public StepGroup Group => group;

    public string? Key => key;

    public LinkedList<StepTicket> Waiting { get; } = [];

    public int Unclaimed { get; set; }

    public (double Time, long Ticket) Rank { get; set; }

    /// <summary>The limit that holds back this key, and will wake the queue. Null if none does.</summary>
    public FlowWait? Wait { get; set; }

    public bool HasWork => Waiting.Count > 0;

    public void Wake() => group.Wake(this);
}
