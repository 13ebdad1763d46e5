namespace Waverless.Workflows;

/// <summary>Runs code in the scopes of a run, and stops the work of those that are cancelled.</summary>
internal sealed class RunScopes(WorkflowRun run)
{
    private readonly AsyncLocal<CancellationScope?> _current = new();
    private readonly LinkedList<TaskCompletionSource<Task>> _cleanups = [];
    private HashSet<Exception>? _cleanupFailures;
    private HashSet<CancellationScope>? _interrupted;

    public CancellationScope Root { get; } = new(null);

    /// <summary>The scope of the calling code.</summary>
    public CancellationScope Current => _current.Value ?? Root;

    /// <summary>Whether the calling code is workflow code that runs on a foreign thread.</summary>
    public bool HasEscaped => !run.IsCurrent && _current.Value is not null;

    public bool HasOpenCleanup => _cleanups.Count > 0;

    /// <summary>Whether the run's cancellation has stopped code that has not lost a race anyway.</summary>
    public bool IsInterrupted => _interrupted?.Any(scope => !scope.IsWithinLoser()) == true;

    /// <summary>Starts code in a scope. The task contains any exception of the code.</summary>
    public Task Start(CancellationScope scope, Func<Task> code)
    {
        var outer = _current.Value;
        _current.Value = scope;
        try
        {
            return code()
                ?? throw new InvalidOperationException("The code returned null; expected a task.");
        }
        catch (Exception thrown)
        {
            return Task.FromException(thrown);
        }
        finally
        {
            _current.Value = outer;
        }
    }

    /// <summary>Starts a clean-up. Returns its task when that task has ended.</summary>
    public Task<Task> StartCleanup(Func<Task> code)
    {
        var entry = _cleanups.AddLast(new TaskCompletionSource<Task>());
        var task = Start(new(null), code);
        if (task.IsCompleted)
        {
            EndCleanup(entry, task);
        }
        else
        {
            run.Scheduler.When(task, () => EndCleanup(entry, task));
        }

        return entry.Value.Task;
    }

    /// <summary>Fails the newest clean-up, whose code can never continue.</summary>
    public void AbandonCleanup() =>
        EndCleanup(
            _cleanups.Last!,
            Task.FromException(new StepFailedException("The clean-up could not continue."))
        );

    /// <summary>Returns whether an exception has interrupted a clean-up.</summary>
    public bool HasLeftCleanup(Exception thrown) => _cleanupFailures?.Contains(thrown) == true;

    /// <summary>Ends the waits of a scope, and keeps its steps and calls from starting.</summary>
    public void Cancel(CancellationScope scope)
    {
        scope.HasLost = scope != Root;
        foreach (var step in scope.Cancel())
        {
            step.IsDropped |= scope != Root;
            Stop(step);
        }
    }

    /// <summary>Cancels what the ended code has not awaited, except for calls and children.</summary>
    /// <remarks>After a failure, a child of <c>Compensable</c> must undo itself, or succeed first.</remarks>
    public void Close(bool hasFailed)
    {
        foreach (var step in Root.Cancel())
        {
            if (
                hasFailed
                && step is { IsStopping: false, IsCompensable: true, Item.Child: not null }
            )
            {
                run.Compensations.MarkUndone(step.Number);
            }
            else if (step is { IsStopping: true } or { Item.Kind: HistoryKind.Call })
            {
                continue;
            }

            step.IsDropped = true;
            if (hasFailed)
            {
                Stop(step);
            }
            else
            {
                Throw(step);
            }
        }
    }

    /// <summary>Returns a step that throws, in place of an operation of a cancelled scope.</summary>
    /// <exception cref="OperationCanceledException">The operation is a write, which has no task.</exception>
    public OpenStep Refuse(HistoryKind kind, string name)
    {
        run.Notes.ReportRefused(kind, name);
        NoteInterruption(Current);
        var step = OpenStep.Unrecorded(kind);

        // No history could hold more steps, so this is a loop that swallows each exception. It stays here.
        if (Current.CountRefusal(run.Cursor.Inputs) > WorkflowLimits.ScopedStepsMax)
        {
            return step;
        }

        step.Cancel(new(canceled: true));
        return kind == HistoryKind.Write
            ? throw new OperationCanceledException("Cancelled code cannot write or send.")
            : step;
    }

    /// <summary>Resumes the code with the result of a step. Null for a pause or a timeout.</summary>
    public void End(OpenStep step, HistoryItem? result)
    {
        Remove(step);
        TurnScheduler.Continue(() => step.End(result));
    }

    /// <summary>Resumes the code with a cancellation, unless the step has ended.</summary>
    public void Throw(OpenStep step, CancellationToken? cause = null)
    {
        if (run.Open.Contains(step.Number))
        {
            NoteInterruption(CancellationScope.Of(step));
            Remove(step);
            TurnScheduler.Continue(() => step.Cancel(cause ?? new(step.IsDropped)));
        }
    }

    /// <inheritdoc cref="WorkflowRun.CancelWithScope"/>
    public void Watch(TaskCompletionSource<bool> wait, OpenStep call)
    {
        var scope = Current;
        if (
            scope.IsCancelled
            && scope.CountRefusal(run.Cursor.Inputs) > WorkflowLimits.ScopedStepsMax
        )
        {
            return;
        }

        // The check is posted, because the same cancellation may reach the call's scope later.
        scope.WhenCancelled(() => run.Scheduler.Post(_ => TurnScheduler.Continue(Check), null));

        void Check()
        {
            if (!call.IsStopping && !wait.Task.IsCompleted)
            {
                NoteInterruption(scope);
                wait.SetCanceled(new(canceled: true));
            }
        }
    }

    private void NoteInterruption(CancellationScope scope)
    {
        if (Root.IsCancelled)
        {
            (_interrupted ??= []).Add(scope);
        }
    }

    private void Stop(OpenStep step)
    {
        if (step.IsWait)
        {
            Throw(step);
        }
        else
        {
            step.IsNeeded = false;
            step.IsWithdrawn |= step.InputsAtStart == run.Cursor.Inputs;
            run.Open.Stop(step);
        }
    }

    private void Remove(OpenStep step)
    {
        run.Open.Close(step);
        CancellationScope.Of(step).Remove(step);
    }

    private void EndCleanup(LinkedListNode<TaskCompletionSource<Task>> entry, Task ended)
    {
        entry.List?.Remove(entry);
        if (ended.Exception is { } thrown)
        {
            (_cleanupFailures ??= []).UnionWith(thrown.InnerExceptions);
        }

        TurnScheduler.Continue(() => entry.Value.TrySetResult(ended));
    }
}
