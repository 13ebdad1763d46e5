namespace Waverless.Events;

/// <summary>
/// Limits the number of guest threads that long-running functions hold, so that short functions
/// always have free threads. Thread-safe.
/// </summary>
/// <remarks>
/// A drain is a loop that runs the queued events of one function. At most <paramref name="max"/>
/// long-running drains run at a time. The others wait.
/// </remarks>
internal sealed class LongDrains(int max)
{
    private readonly Lock _lock = new();
    private readonly Queue<FunctionQueue> _waiting = new();
    private int _running;

    /// <summary>Number of threads that are running the events of long-running functions.</summary>
    public int Running => Volatile.Read(ref _running);

    /// <summary>
    /// Number of drains that wait for a thread. One event queue (lane) can have several waiting drains.
    /// </summary>
    public int Waiting
    {
        get
        {
            lock (_lock)
            {
                return _waiting.Count;
            }
        }
    }

    /// <summary>
    /// Tries to reserve a thread for a lane (an event queue). If no thread is free, adds the lane to
    /// the waiting list and returns false.
    /// </summary>
    public bool TryEnter(FunctionQueue queue)
    {
        lock (_lock)
        {
            if (_running >= max)
            {
                _waiting.Enqueue(queue);
                return false;
            }

            _running++;
            return true;
        }
    }

    /// <summary>
    /// Releases the caller's thread. Returns the event queue (lane) that may use the thread next, or
    /// null if none is waiting.
    /// </summary>
    public FunctionQueue? Exit()
    {
        lock (_lock)
        {
            if (_waiting.TryDequeue(out var next))
            {
                return next;
            }

            _running--;
            return null;
        }
    }
}
