namespace Waverless.Concurrency;

/// <summary>
/// Runs the background work of a node on the node's scheduler and clock. Work that loops or waits
/// must check <see cref="IsStopping"/> and end when the node stops.
/// </summary>
/// <param name="time">Clock of the node.</param>
/// <param name="scheduler">Runs the work.</param>
/// <param name="health">Receives the failures of the work.</param>
/// <param name="pauses">Clock that measures the pauses between attempts.</param>
/// <param name="activity">Counts the work. Null if it is not counted.</param>
internal sealed class BackgroundTasks(
    TimeProvider time,
    TaskScheduler scheduler,
    BackgroundHealth health,
    TimeProvider pauses,
    NodeActivity? activity
)
{
    private volatile bool _isStopping;

    /// <summary>Tracks the work that fails repeatedly.</summary>
    public BackgroundHealth Health => health;

    /// <summary>Clock that measures the delays between attempts.</summary>
    public TimeProvider Delays => pauses;

    /// <summary>Whether the node is stopping.</summary>
    public bool IsStopping => _isStopping;

    /// <summary>Current time of the node's clock in Unix milliseconds.</summary>
    public long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Current timestamp of the node's monotonic clock.</summary>
    public long Timestamp => time.GetTimestamp();

    /// <summary>Returns the time since a timestamp.</summary>
    public TimeSpan Elapsed(long since) => time.GetElapsedTime(since);

    /// <summary>
    /// Starts background work. The work does not inherit the caller's execution context, so that
    /// events do not run within an unrelated activity. Exceptions are logged and reported.
    /// </summary>
    public void Start(Func<Task> work) => Start(work, TaskCreationOptions.None);

    /// <inheritdoc cref="Start(Func{Task})"/>
    public void Start(Func<Task> work, TaskCreationOptions options)
    {
        activity?.Enter();
        scheduler.StartDetached(() => GuardAsync(work), options);
    }

    /// <summary>Waits before the next attempt of work that could not be done.</summary>
    public Task DelayAsync(TimeSpan delay) => Task.Delay(delay, pauses);

    /// <summary>Creates a timer that does not fire until its due time is set.</summary>
    public ITimer CreateTimer(Action fire) =>
        time.CreateTimer(
            static state => ((Action)state!)(),
            fire,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );

    /// <summary>Checks a problem every 5 seconds, until the problem ends or the node stops.</summary>
    public void Recheck(Func<Task<bool>> persists)
    {
        ITimer? timer = null;
        timer = CreateTimer(() => Start(CheckAsync));
        timer.Change(TimeSpan.FromSeconds(5), Timeout.InfiniteTimeSpan);

        async Task CheckAsync()
        {
            timer?.Dispose();
            if (!_isStopping && await persists())
            {
                Recheck(persists);
            }
        }
    }

    /// <summary>
    /// Sets <see cref="IsStopping"/>. Running work ends when it next checks this property.
    /// </summary>
    public void Stop() => _isStopping = true;

    private async Task GuardAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception failure) when (_isStopping)
        {
            health.Interrupt(failure);
        }
        catch (Exception failure)
        {
            health.Crash("events or the cluster", failure);
        }
        finally
        {
            activity?.Exit();
        }
    }
}
