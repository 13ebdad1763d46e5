namespace Waverless.Concurrency;

/// <summary>Tracks the pool threads that the events of one .NET function occupy. Thread-safe.</summary>
internal interface IFunctionThreads
{
    /// <summary>Creates the state of one invocation.</summary>
    WatchedRun CreateRun(CancellationToken ct);

    /// <summary>
    /// Returns a task that completes when another event may start. An event is held back while it would
    /// only wait for a processor, a thread or a connection, because its timeout would already run.
    /// </summary>
    Task WhenAdmitted();

    /// <summary>Records that an invocation has requested a database connection.</summary>
    void BeginConnectionWait();

    /// <summary>Records the end of a wait that <see cref="BeginConnectionWait"/> has recorded.</summary>
    void EndConnectionWait();
}

/// <summary>An invocation whose thread can block before a timer watches its deadline. Thread-safe.</summary>
internal interface IBlockingRun
{
    /// <summary>Whether the deadline and its grace period have passed. Runs no code of users.</summary>
    bool IsOverdue { get; }

    void ReportOverdue();
}

/// <summary>An invocation that is notified whenever a thread starts or stops running its code.</summary>
/// <remarks>
/// The notifications follow the execution context. Unlike a scheduler or a synchronization context, they
/// cover <c>ConfigureAwait(false)</c> and <c>Task.Run</c>, and do not change where continuations run.
/// </remarks>
internal abstract class WatchedRun
{
    private static readonly AsyncLocal<WatchedRun?> Running = new(OnChanged);

    private IBlockingRun? _event;

    /// <summary>The invocation of the calling code. Null if there is none.</summary>
    public static WatchedRun? Current => Running.Value;

    /// <summary>Null without an event, and after <see cref="TakeOverdue"/> has returned it.</summary>
    public IBlockingRun? Event
    {
        get => Volatile.Read(ref _event);
        set => _event = value;
    }

    /// <summary>Returns the invocation once, when it has become overdue. Otherwise null.</summary>
    public IBlockingRun? TakeOverdue() =>
        Event is { IsOverdue: true } ? Interlocked.Exchange(ref _event, null) : null;

    /// <summary>
    /// Separates the rest of an <c>async</c> method from the invocation that has called the method. Loops
    /// that serve all functions call this first, so that they never wait for one function's processors.
    /// </summary>
    public static void Detach()
    {
        if (Running.Value is not null)
        {
            Running.Value = null;
        }
    }

    /// <summary>Assigns the rest of the calling <c>async</c> method to this invocation.</summary>
    public void Begin()
    {
        Running.Value = this;
        Enter();
    }

    /// <summary>Reverses <see cref="Begin"/> after the function has returned an incomplete task.</summary>
    public void Suspend()
    {
        Detach();
        Exit();
    }

    /// <summary>Ends the invocation. Tasks that the function has left behind are not tracked.</summary>
    public abstract void End();

    /// <summary>Watches the current thread after <see cref="End"/>, until <see cref="EndCleanup"/>.</summary>
    public abstract void BeginCleanup();

    public void EndCleanup() => Exit();

    /// <summary>Stops the function's waits for a thread of this invocation that will not return.</summary>
    public abstract void Abandon();

    /// <summary>Called before the current thread runs the function's code. May block the thread.</summary>
    protected abstract void Enter();

    /// <summary>Releases the current thread if this invocation occupies the thread.</summary>
    protected abstract void Exit();

    /// <summary>Releases the current thread, which has changed to a context without an invocation.</summary>
    protected abstract void ExitAny();

    // An exception in this method would end the process.
    private static void OnChanged(AsyncLocalValueChangedArgs<WatchedRun?> change)
    {
        if (!change.ThreadContextChanged)
        {
            return;
        }

        if (change.CurrentValue is { } run)
        {
            run.Enter();
        }
        else
        {
            change.PreviousValue?.ExitAny();
        }
    }
}
