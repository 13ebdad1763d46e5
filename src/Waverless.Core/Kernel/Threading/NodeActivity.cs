namespace Waverless.Concurrency;

/// <summary>
/// Counts a node's running calls, events and background tasks, so that a test can wait until the
/// node is idle. Follow-up work is counted before the original work ends, so the count never drops
/// to 0 in between. Thread-safe.
/// </summary>
internal sealed class NodeActivity
{
    private readonly Lock _lock = new();
    private TaskCompletionSource? _idle;
    private long _count;
    private long _changes;

    /// <summary>Whether nothing is running.</summary>
    public bool IsIdle => Volatile.Read(ref _count) == 0;

    /// <summary>Number of times that work has started or ended.</summary>
    public long Changes => Volatile.Read(ref _changes);

    /// <summary>Records the start of work.</summary>
    public void Enter()
    {
        lock (_lock)
        {
            _count++;
            _changes++;
        }
    }

    /// <summary>Records that running work has made progress.</summary>
    public void Progress()
    {
        lock (_lock)
        {
            _changes++;
        }
    }

    /// <summary>Records the end of work.</summary>
    public void Exit()
    {
        TaskCompletionSource? idle = null;
        lock (_lock)
        {
            _changes++;
            if (--_count == 0)
            {
                (idle, _idle) = (_idle, null);
            }
        }

        idle?.TrySetResult();
    }

    /// <summary>Returns a task that completes as soon as nothing is running.</summary>
    public Task WhenIdle()
    {
        lock (_lock)
        {
            return _count == 0
                ? Task.CompletedTask
                : (_idle ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Runs a call and counts it until its result is available.</summary>
    public async ValueTask<T> TrackAsync<T>(Func<ValueTask<T>> call)
    {
        Enter();
        try
        {
            return await call();
        }
        finally
        {
            Exit();
        }
    }
}
