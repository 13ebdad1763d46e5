namespace Waverless.Events;

/// <summary>The events of a lane that have the same fairness key and priority.</summary>
internal sealed class LaneShare(int lane, LaneBand band, KeyAccount account) : Ranked
{
    private ReadyEvents _ready;
    private Queue<PendingEvent>? _retries;

    /// <summary>Number of the share's lane within its queue.</summary>
    public int Lane => lane;

    public LaneBand Band => band;

    public KeyAccount Account => account;

    /// <summary>Number of waiting and running events, in memory and on disk.</summary>
    public long Count { get; set; }

    public int ReadyCount => _ready.Count + (_retries?.Count ?? 0);

    public bool HasReadyRetry => _retries?.Count > 0;

    /// <summary>Number of events in memory that wait for their ordering key.</summary>
    public int BlockedCount { get; set; }

    /// <summary>Number of events with <see cref="PendingEvent.MayOvertake"/>.</summary>
    public int OvertakingCount { get; set; }

    public int PostponedCount { get; set; }

    /// <summary>The last events, which are only on disk. Null if there are none.</summary>
    public SpilledRange? Spilled { get; set; }

    /// <summary>Number of further ranges on disk, each for one ordering key.</summary>
    public int KeyRangeCount { get; set; }

    public PendingEvent First => HasReadyRetry ? _retries!.Peek() : _ready.First;

    public void Enqueue(PendingEvent pending)
    {
        if (pending.IsPostponed)
        {
            (_retries ??= new()).Enqueue(pending);
        }
        else
        {
            _ready.Add(pending);
        }
    }

    public PendingEvent Remove(PendingEvent pending)
    {
        if (!_ready.Remove(pending))
        {
            _retries = new(_retries!.Where(retry => retry != pending));
        }

        return pending;
    }

    public PendingEvent Dequeue() => HasReadyRetry ? _retries!.Dequeue() : _ready.Dequeue();
}
