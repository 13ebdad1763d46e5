using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace Waverless.Workflows;

/// <summary>
/// Runs the code of a workflow on one thread at a time and in a fixed order, so that the code takes the same
/// path whenever it runs with the same inputs.
/// </summary>
internal abstract class TurnScheduler : SynchronizationContext
{
    // Marks all methods of a scheduler's workflow. Background work that the code has started loses the mark.
    private static readonly AsyncLocal<TurnScheduler?> Owner = new(static change =>
    {
        if (change.CurrentValue is not null && t_current is null)
        {
            Owner!.Value = null;
        }
    });

    [ThreadStatic]
    private static TurnScheduler? t_current;

    private readonly Queue<(SendOrPostCallback Callback, object? State)> _ready = new();
    private Queue<object>? _diverted;

    /// <summary>
    /// Whether the workflow's code was resumed from outside the workflow, for example after a bare
    /// <c>Task.Delay</c>.
    /// </summary>
    public bool WasResumedExternally { get; private set; }

    /// <summary>Whether the calling code belongs to the workflow.</summary>
    public bool IsCurrent => t_current == this;

    public override void Post(SendOrPostCallback d, object? state)
    {
        lock (_ready)
        {
            WasResumedExternally |= !IsCurrent;
            _ready.Enqueue((d, state));
        }
    }

    public override void Send(SendOrPostCallback d, object? state) =>
        throw new NotSupportedException("Workflow code cannot wait synchronously.");

    public override SynchronizationContext CreateCopy() => this;

    // Code that blocks, such as the constructor of a service, can depend on work that it has queued.
    public override int Wait(IntPtr[] waitHandles, bool waitAll, int millisecondsTimeout)
    {
        if (IsCurrent && PoolDiversion.Current is { } pool)
        {
            // The continuations return to the queue, which .NET releases if the code blocks on a task.
            Queue<object>? own = null;
            SortDiverted(ref own);
            own?.ToList().ForEach(pool.Return);
        }

        return base.Wait(waitHandles, waitAll, millisecondsTimeout);
    }

    /// <summary>Makes the calling method, and all methods that it calls, code of the workflow.</summary>
    public void Adopt()
    {
        if (PoolDiversion.Current is not null)
        {
            SetWaitNotificationRequired();
            Owner.Value = this;
        }
    }

    /// <summary>
    /// Runs workflow code and its continuations until all of them have completed or are waiting.
    /// </summary>
    public void Run(Action code)
    {
        // Make the default scheduler current, so that code that uses ConfigureAwait(false) continues on
        // this thread instead of on the thread pool.
        var running = new Task(() => RunInline(code));
        running.RunSynchronously(TaskScheduler.Default);
        if (running.Exception is { InnerException: { } failure })
        {
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    /// <summary>Throws if the calling code is not the workflow's own code.</summary>
    public void EnsureCurrent()
    {
        if (!IsCurrent)
        {
            throw new InvalidOperationException(
                "The context of a workflow can be used only by the workflow's own code, not in a step or "
                    + "after waiting for a task that the context did not return."
            );
        }
    }

    /// <summary>
    /// Resumes the code that awaits a step. Clears the synchronization context first. Code that uses
    /// <c>ConfigureAwait(false)</c> then resumes at once, which is the order that histories record.
    /// </summary>
    public static void Continue(Action end)
    {
        var current = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        end();
        SynchronizationContext.SetSynchronizationContext(current);
    }

    /// <summary>
    /// Awaits a task so that the continuation runs synchronously on the thread that completes the task. User
    /// code that awaits with <c>ConfigureAwait(false)</c> then stays on the workflow's thread.
    /// </summary>
    public static ConfiguredTaskAwaitable<T> ContinueInline<T>(Task<T> task) =>
        task.ConfigureAwait(false);

    /// <summary>Runs an action as workflow code when a task has ended.</summary>
    public void When(Task task, Action ended)
    {
        var around = Current;
        SetSynchronizationContext(this);
        task.GetAwaiter().UnsafeOnCompleted(ended);
        SetSynchronizationContext(around);
    }

    /// <summary>Called before the code of <see cref="Run"/>, and before each continuation.</summary>
    /// <param name="isFirst">Whether the code of <see cref="Run"/> follows.</param>
    /// <param name="isIndirect">Whether another continuation has queued this continuation.</param>
    protected virtual void OnResuming(bool isFirst, bool isIndirect) { }

    /// <summary>Called after each continuation.</summary>
    protected virtual void OnSuspended() { }

    private void RunInline(Action code)
    {
        var (outer, around) = (t_current, Current);
        t_current = this;
        try
        {
            SetSynchronizationContext(this);
            OnResuming(isFirst: true, isIndirect: false);
            code();
            OnSuspended();
            var direct = _ready.Count;
            while (Take() is { } next)
            {
                SetSynchronizationContext(this);
                OnResuming(isFirst: false, isIndirect: direct-- <= 0);
                next.Callback(next.State);
                OnSuspended();
            }
        }
        finally
        {
            SortDiverted(ref _diverted);
            t_current = outer;
            SetSynchronizationContext(around);
        }
    }

    /// <summary>
    /// Runs code that does not belong to the workflow, such as the user code of a step. Its continuations run
    /// on the same scheduler as the node's own code.
    /// </summary>
    public static T RunOutside<T>(Func<T> code)
    {
        var (outer, around) = (t_current, Current);
        t_current = null;
        SetSynchronizationContext(null);
        try
        {
            return code();
        }
        finally
        {
            t_current = outer;
            SetSynchronizationContext(around);
        }
    }

    /// <summary>Keeps the continuations of the workflow, and passes other work to the thread pool.</summary>
    private void SortDiverted(ref Queue<object>? own)
    {
        while (PoolDiversion.Current?.Take() is { } item)
        {
            if (
                PoolDiversion.ContextOf(item) is { } context
                    ? Owns(context)
                    : PoolDiversion.IsCombinator(item)
            )
            {
                (own ??= []).Enqueue(item);
            }
            else
            {
                PoolDiversion.Release(item);
            }
        }
    }

    private bool Owns(ExecutionContext context)
    {
        var isOwn = false;
        ExecutionContext.Run(context, _ => isOwn = Owner.Value == this, null);
        return isOwn;
    }

    private (SendOrPostCallback Callback, object? State)? Take()
    {
        SortDiverted(ref _diverted);
        if (_diverted?.TryDequeue(out var item) == true)
        {
            return (PoolDiversion.Run, item);
        }

        lock (_ready)
        {
            return !WasResumedExternally && _ready.TryDequeue(out var next) ? next : null;
        }
    }
}

/// <summary>A scheduler that does not observe its code.</summary>
internal sealed class PlainTurnScheduler : TurnScheduler;
