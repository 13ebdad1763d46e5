namespace Waverless.Events;

/// <summary>Counts the drains that are about to take an event. Changes are not thread-safe.</summary>
internal sealed class FreeDrains(EventParts parts)
{
    /// <summary>Number of polls for an event whose commit is being written, about 0.1 ms in total.</summary>
    private const int PollsMax = 100;

    /// <summary>Idle time after which the worker threads are assumed to be asleep.</summary>
    private static readonly TimeSpan IdleThreshold = TimeSpan.FromMilliseconds(0.5);

    private long _idleSince;
    private volatile bool _isPolling;

    public int Count { get; set; }

    public bool AreAsleep => parts.Tasks.Elapsed(_idleSince) >= IdleThreshold;

    public void Add()
    {
        Count++;
        parts.Activity?.Enter();
    }

    public void MarkIdle() => _idleSince = parts.Tasks.Timestamp;

    public void BeginPolling() => _isPolling = true;

    public void EndPolling() => _isPolling = false;

    /// <summary>Waits briefly for an expected event. Thread-safe.</summary>
    public void Poll()
    {
        var spin = default(SpinWait);
        for (var i = 0; i < PollsMax && _isPolling; i++)
        {
            spin.SpinOnce(sleep1Threshold: -1);
        }
    }
}
