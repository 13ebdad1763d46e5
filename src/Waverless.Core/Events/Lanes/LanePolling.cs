using Waverless.Concurrency;

namespace Waverless.Events;

/// <summary>
/// Lets a processing loop of an idle lane start early, and poll for an event whose commit is being written.
/// Callers must hold the lane's lock, except for <see cref="Poll"/>.
/// </summary>
internal sealed class LanePolling(LaneQueue queue, BackgroundTasks tasks)
{
    /// <summary>
    /// Maximum number of times that a processing loop polls for an event whose commit is still
    /// being written. The polls take about 0.1 ms in total.
    /// </summary>
    private const int PollsMax = 100;

    /// <summary>
    /// Idle time after which the worker threads are assumed to be asleep. The lane then wakes a thread
    /// while the next event is still being committed.
    /// </summary>
    private static readonly TimeSpan IdleThreshold = TimeSpan.FromMilliseconds(0.5);

    private volatile bool _isPolling;
    private int _arrivals;
    private long _idleSince;

    public bool IsPolling
    {
        get => _isPolling;
        set => _isPolling = value;
    }

    public bool IsAwake => tasks.Elapsed(_idleSince) < IdleThreshold;

    public void OnArrived() => _arrivals++;

    public void OnIdle() => _idleSince = tasks.Timestamp;

    public void Poll()
    {
        var before = Volatile.Read(ref _arrivals);
        var wait = default(SpinWait);
        for (var i = 0; i < PollsMax && !HasArrived(before); i++)
        {
            // Yields the core to other threads but does not sleep.
            wait.SpinOnce(sleep1Threshold: -1);
        }
    }

    private bool HasArrived(int before) =>
        Volatile.Read(ref _arrivals) != before || !_isPolling || queue.ReadyCount > 0;
}
