namespace Waverless.Events;

/// <summary>
/// Limits the number of guest threads that events hold, so that calls and short functions always have
/// free threads. Thread-safe.
/// </summary>
/// <remarks>
/// A drain is a loop that runs the queued events of one function. Beyond <paramref name="max"/> drains, a
/// function gets only its reserved threads. Its other drains wait.
/// </remarks>
internal sealed class LongDrains(int max)
{
    private readonly Lock _lock = new();
    private readonly WaitingDrains _waiting = new();
    private int _running;

    /// <summary>Number of drains that have a thread.</summary>
    public int Running => Volatile.Read(ref _running);

    /// <summary>Number of drains that wait for a thread.</summary>
    public int Waiting => _waiting.Count;

    /// <summary>Takes a thread for a drain. Returns false if the drain has to wait.</summary>
    public bool TryEnter(DrainGroup group, int reserved)
    {
        lock (_lock)
        {
            group.Reserved = reserved;
            if (_running >= max && group.Running >= reserved)
            {
                _waiting.Add(group);
                return false;
            }

            _running++;
            group.Running++;
            return true;
        }
    }

    /// <summary>Releases a drain's thread. Returns the group that gets the thread, or null.</summary>
    public DrainGroup? Exit(DrainGroup group)
    {
        lock (_lock)
        {
            _running--;
            group.Running--;
            DrainGroup? next = null;
            if (group.Waiting > 0 && group.Running < group.Reserved)
            {
                next = group;
            }
            else if (_running < max)
            {
                next = _waiting.Next;
            }

            if (next is not null)
            {
                _waiting.Take(next);
                _running++;
                next.Running++;
            }

            return next;
        }
    }
}

/// <summary>The drains of one function on one kind of thread.</summary>
internal sealed class DrainGroup(FunctionQueue queue)
{
    public FunctionQueue Queue => queue;

    public LinkedListNode<DrainGroup> Node => field ??= new(this);

    public int Running { get; set; }

    public int Waiting { get; set; }

    /// <summary>Number of threads that the function gets even if the limit is reached.</summary>
    public int Reserved { get; set; }
}

/// <summary>Drains that wait for a thread. Their functions alternate. Not thread-safe.</summary>
internal sealed class WaitingDrains
{
    private readonly LinkedList<DrainGroup> _groups = new();

    public int Count { get; private set; }

    /// <summary>The group whose slice is next. Null if no drain is waiting.</summary>
    public DrainGroup? Next => _groups.First?.Value;

    public void Add(DrainGroup group)
    {
        Count++;
        if (group.Waiting++ == 0)
        {
            _groups.AddLast(group.Node);
        }
    }

    /// <summary>Removes one drain of a group, and moves the group to the end.</summary>
    public void Take(DrainGroup group)
    {
        Count--;
        _groups.Remove(group.Node);
        if (--group.Waiting > 0)
        {
            _groups.AddLast(group.Node);
        }
    }
}
