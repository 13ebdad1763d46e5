namespace Waverless.Messaging.Memory;

/// <summary>
/// Runs actions at given times with a single timer. Actions for the same time run in the order in
/// which they were added. The caller must hold the lock that was passed to the constructor.
/// </summary>
internal sealed class MemoryTimeline
{
    private readonly PriorityQueue<Action, (TimeSpan At, long Order)> _scheduled = new();
    private readonly TimeProvider _time;
    private readonly Lock _gate;
    private readonly long _start;
    private readonly ITimer _timer;
    private TimeSpan _armed = TimeSpan.MaxValue;
    private long _order;
    private bool _isRunning;

    public MemoryTimeline(TimeProvider time, Lock gate)
    {
        _time = time;
        _gate = gate;
        _start = time.GetTimestamp();
        _timer = time.CreateTimer(
            static state => ((MemoryTimeline)state!).Run(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    public TimeSpan Now => _time.GetElapsedTime(_start);

    /// <summary>
    /// Schedules an action for a given time. If that time has passed, the action runs as soon as
    /// possible, after all actions with an earlier time.
    /// </summary>
    public void Schedule(TimeSpan at, Action action)
    {
        _scheduled.Enqueue(action, (at, _order++));
        if (_isRunning)
        {
            return;
        }

        if (at <= Now)
        {
            Run();
        }
        else if (at < _armed)
        {
            Arm(at);
        }
    }

    private void Run()
    {
        lock (_gate)
        {
            _isRunning = true;
            try
            {
                while (_scheduled.TryPeek(out _, out var next) && next.At <= Now)
                {
                    _scheduled.Dequeue()();
                }
            }
            finally
            {
                _isRunning = false;
            }

            _armed = TimeSpan.MaxValue;
            if (_scheduled.TryPeek(out _, out var later))
            {
                Arm(later.At);
            }
        }
    }

    private void Arm(TimeSpan at)
    {
        _armed = at;
        var wait = at - Now;
        _timer.Change(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }
}
