namespace Waverless.Storage.Engine;

/// <summary>
/// Runs work off the commit path and counts the running items, so that an engine can wait for them
/// before it closes the keyspace. Thread-safe.
/// </summary>
/// <param name="start">Runs an action on the calling thread or on another thread.</param>
internal sealed class BackgroundWork(Action<Action> start)
{
    private readonly Lock _gate = new();
    private int _running;
    private TaskCompletionSource? _idle;

    /// <summary>Starts a work item.</summary>
    public void Start(Action work)
    {
        lock (_gate)
        {
            _running++;
        }

        start(() => Run(work));
    }

    /// <summary>
    /// Waits until all started work has ended. The caller must not start more work.
    /// </summary>
    public Task WaitAsync()
    {
        lock (_gate)
        {
            if (_running == 0)
            {
                return Task.CompletedTask;
            }

            _idle ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _idle.Task;
        }
    }

    private void Run(Action work)
    {
        try
        {
            work();
        }
        finally
        {
            lock (_gate)
            {
                if (--_running == 0)
                {
                    _idle?.TrySetResult();
                }
            }
        }
    }
}
