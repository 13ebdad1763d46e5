using static Waverless.Workflows.Situation;

namespace Waverless.Workflows;

/// <summary>A step, call, child or wait that the code has requested.</summary>
internal sealed record ModelOperation(Statement Statement, string Id, ScopeModel Scope)
{
    public TaskCompletionSource<int> Outcome { get; } = NewOutcome();

    /// <summary>Number of inputs before the request.</summary>
    public int Input { get; init; }

    /// <summary>Number of inputs and read events before the request.</summary>
    public int Round { get; init; }

    /// <summary>Number of inputs before the operation was stopped. Null if it is still needed.</summary>
    public int? StoppedAt { get; set; }

    public bool HasLost { get; set; }

    public static TaskCompletionSource<int> NewOutcome() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>Applies the rules of scopes to one pass through a program. Has no effects.</summary>
/// <remarks>Code resumes in the order in which its operations have ended.</remarks>
internal sealed class CodeModel(ModelCase model, bool isChild) : SynchronizationContext
{
    private readonly Queue<Action> _ready = [];
    private readonly List<(string Name, int Value)> _mailbox = [];
    private List<ModelOperation> _lastSteps = [];
    private WorkflowState? _outcome;
    private bool _isCancelled;
    private int _releasedAt;

    public ModelCase Case => model;

    public ScopeModel Scope => field ??= new(this, null);

    public List<ModelOperation> Open { get; } = [];

    /// <summary>The open operations that must not begin or be retried.</summary>
    public List<ModelOperation> Stopped { get; } = [];

    public List<string> Sent { get; } = [];

    public HashSet<string> Refused { get; } = [];

    public List<Func<IProgramFlow, Task<int>>> Compensations { get; } = [];

    public HashSet<Exception?> CleanupFailures { get; } = [];

    public Queue<Action> AfterEvents { get; } = [];

    /// <summary>Number of clean-ups that have not ended.</summary>
    public int Cleanups { get; set; }

    /// <summary>The scopes whose work was refused or stopped since the run's cancellation.</summary>
    public HashSet<ScopeModel> Interrupted { get; } = [];

    /// <summary>Whether the cancellation of a held run precedes the next operation or bug.</summary>
    public bool IsReleasing { get; set; }

    /// <summary>Whether the run has received a cancellation, or has begun to compensate.</summary>
    public bool IsClosing { get; private set; }

    public int Inputs { get; private set; }

    public int ReadEvents { get; private set; }

    public WorkflowState State { get; private set; }

    public bool IsActive => State == WorkflowState.Running;

    public int Result { get; private set; }

    private bool HasFailed => _outcome is WorkflowState.Failed or WorkflowState.Cancelled;

    public static void OnEnd(Task task, Action next) =>
        _ = task.ContinueWith(
            _ => next(),
            default,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );

    public override void Post(SendOrPostCallback d, object? state) =>
        _ready.Enqueue(() => d(state));

    /// <summary>Applies an input, and runs the code until it waits.</summary>
    public void Receive(Action<CodeModel> input)
    {
        var outer = Current;
        SetSynchronizationContext(this);
        try
        {
            Inputs++;
            input(this);
            do
            {
                while (_ready.TryDequeue(out var next))
                {
                    next();
                }
            } while (IsActive && (TryDeliverEvent() || TryConclude()));
        }
        finally
        {
            SetSynchronizationContext(outer);
        }
    }

    public void Start(Func<IProgramFlow, Task<int>> program)
    {
        var code = program(Scope);
        code.GetAwaiter().OnCompleted(() => OnCodeEnded(code));
    }

    public void Raise(string name, int value) => _mailbox.Add((name, value));

    public void CancelRun()
    {
        IsClosing = true;
        model.Cover(CancellationAfterEnd, _outcome is not null && !_isCancelled);
        model.Cover(CancellationDuringCleanup, Cleanups > 0);
        if (!Scope.IsCancelled || HasFailed)
        {
            _isCancelled = true;
            Interrupted.Clear();
            Cancel(Scope);
        }
    }

    public void Cancel(ScopeModel scope)
    {
        (scope.IsCancelled, scope.HasLost) = (true, scope != Scope);
        foreach (var operation in Open.FindAll(one => one.Scope.IsWithin(scope)))
        {
            operation.HasLost |= scope != Scope;
            Stop(operation, throwsNow: operation.Statement.IsWait);
        }
    }

    public void ReceiveRelease()
    {
        if (IsReleasing)
        {
            (IsReleasing, _releasedAt) = (false, ++Inputs);
            CancelRun();
        }
    }

    /// <summary>Ends an operation. A null result is a failure.</summary>
    public void End(string id, int? result)
    {
        if (Open.Find(one => one.Id == id) is not { } operation)
        {
            return;
        }

        Open.Remove(operation);
        var isStopped = Stopped.Remove(operation);
        if (
            result is { } value
            && (
                !isStopped
                || model.Applies(operation.HasLost ? ResultOfLoser : ResultAfterCancellation)
            )
        )
        {
            operation.Outcome.SetResult(value);
        }
        else if (isStopped)
        {
            Interrupted.Add(operation.Scope);
            operation.Outcome.SetCanceled();
        }
        else
        {
            operation.Outcome.SetException(new StepFailedException(id));
        }

        if (_lastSteps.Contains(operation) && !_lastSteps.Exists(Open.Contains))
        {
            _ready.Enqueue(() =>
                Close(_lastSteps.TrueForAll(step => step.Outcome.Task.IsCompletedSuccessfully))
            );
        }
    }

    /// <summary>Holds the run if a bug has ended code that is not cancelled, or a clean-up.</summary>
    public bool HoldsFor(Task code, bool isCancelled)
    {
        if (code.Exception?.InnerException is not { } thrown)
        {
            return false;
        }

        ReceiveRelease();
        var holds =
            thrown is FormatException
            && _releasedAt != Inputs
            && (
                CleanupFailures.Contains(thrown)
                    ? model.Applies(BugInCleanup)
                    : !isCancelled && model.Applies(BugInCode)
            );
        State = holds ? WorkflowState.NeedsAttention : State;
        return holds;
    }

    private void Stop(ModelOperation operation, bool throwsNow)
    {
        if (operation.StoppedAt is null)
        {
            operation.StoppedAt = Inputs;
            Stopped.Add(operation);
        }

        if (throwsNow)
        {
            End(operation.Id, null);
        }
    }

    private void OnCodeEnded(Task<int> code)
    {
        if (_outcome is not null || HoldsFor(code, _isCancelled))
        {
            return;
        }

        if (code.IsCompletedSuccessfully)
        {
            // A return awaits the steps that have had no chance to begin.
            Result = code.Result;
            _lastSteps = Open.FindAll(one =>
                one is { Statement.IsStep: true, StoppedAt: null }
                && one.Scope == Scope
                && one.Input == Inputs
            );
        }

        if (_lastSteps is [])
        {
            Close(code.IsCompletedSuccessfully);
        }
    }

    private void Close(bool hasReturned)
    {
        ReceiveRelease();
        var succeeds =
            hasReturned
            && (
                !_isCancelled
                || (
                    isChild && _releasedAt != Inputs && Interrupted.All(one => one.HasLost)
                        ? model.Applies(UninterruptedChild)
                        : !model.Applies(ReturnAfterCancellation)
                )
            );
        _outcome =
            succeeds ? WorkflowState.Succeeded
            : _isCancelled ? WorkflowState.Cancelled
            : WorkflowState.Failed;
        Scope.IsCancelled = true;
        foreach (
            var operation in Open.FindAll(one => one.Scope.IsWithin(Scope) && one.StoppedAt is null)
        )
        {
            if (
                operation.Statement is { IsStep: true } or { IsWait: true }
                || !model.Applies(UnawaitedCall)
            )
            {
                Stop(operation, throwsNow: succeeds || operation.Statement.IsWait);
            }
        }
    }

    private bool TryDeliverEvent()
    {
        var waits = Open.Where(one => one.Statement.Kind == StatementKind.Wait)
            .ToLookup(one => one.Statement.EventName);
        if (_mailbox.FindAll(one => waits.Contains(one.Name)) is [_, ..] events)
        {
            var raised = events.Count == 1 || model.Applies(SeveralEvents) ? events[0] : events[^1];
            model.Cover(EventsOfSeveralNames, events.Exists(one => one.Name != raised.Name));
            _mailbox.Remove(raised);
            ReadEvents++;
            End(waits[raised.Name].MaxBy(one => one.Round)!.Id, raised.Value);
        }
        else if (AfterEvents.TryDequeue(out var next))
        {
            _ready.Enqueue(next);
        }

        return _ready.Count > 0;
    }

    private bool TryConclude()
    {
        if (!Scope.IsCancelled || Cleanups > 0 || Stopped.Count > 0 || Open.Exists(IsAwaitedAtEnd))
        {
            return false;
        }

        if (_outcome is null)
        {
            // The cancelled code can never continue.
            Close(hasReturned: false);
        }
        else if (HasFailed && Compensations is [_, ..])
        {
            var undo =
                Compensations is [_] || model.Applies(SeveralCompensations)
                    ? Compensations[^1]
                    : Compensations[0];
            Compensations.Remove(undo);
            IsClosing = true;
            _ = CompensateAsync(undo);
        }
        else
        {
            State = _outcome.Value;
        }

        return IsActive || _ready.Count > 0;
    }

    private bool IsAwaitedAtEnd(ModelOperation operation) =>
        operation.Statement is { IsWait: false, Kind: not StatementKind.Child }
        && (HasFailed || !operation.Scope.IsCancelled);

    private async Task CompensateAsync(Func<IProgramFlow, Task<int>> undo)
    {
        Task task = new ScopeModel(this, null).Cleanup(undo);
        await task.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
        HoldsFor(task, isCancelled: false);
    }
}
