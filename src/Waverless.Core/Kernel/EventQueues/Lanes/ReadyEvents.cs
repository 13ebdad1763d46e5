namespace Waverless.Events;

/// <summary>The ready events of a share in commit order. Not thread-safe.</summary>
/// <remarks>Most events arrive in order, and form a linked list. Only the other events need a heap.</remarks>
internal struct ReadyEvents
{
    private PendingEvent? _head;
    private PendingEvent? _tail;
    private PriorityQueue<PendingEvent, CommitOrder>? _late;

    public int Count { get; private set; }

    public readonly PendingEvent First =>
        _late is not null && _late.TryPeek(out var late, out var order) && !(_head?.Order <= order)
            ? late
            : _head!;

    public void Add(PendingEvent pending)
    {
        Count++;
        if (_tail is null)
        {
            _head = _tail = pending;
        }
        else if (_tail.Order <= pending.Order)
        {
            _tail = _tail.NextReady = pending;
        }
        else
        {
            (_late ??= new()).Enqueue(pending, pending.Order);
        }
    }

    public PendingEvent Dequeue()
    {
        Count--;
        return First == _head ? Unlink(_head, previous: null) : _late!.Dequeue();
    }

    public bool Remove(PendingEvent pending)
    {
        PendingEvent? previous = null;
        var found = _head;
        while (found is not null && found != pending)
        {
            previous = found;
            found = found.NextReady;
        }

        if (found is not null)
        {
            Unlink(found, previous);
        }
        else if (_late?.Remove(pending, out _, out _) != true)
        {
            return false;
        }

        Count--;
        return true;
    }

    private PendingEvent Unlink(PendingEvent pending, PendingEvent? previous)
    {
        previous?.NextReady = pending.NextReady;
        _head = previous is null ? pending.NextReady : _head;
        _tail = pending == _tail ? previous : _tail;
        pending.NextReady = null;
        return pending;
    }
}
