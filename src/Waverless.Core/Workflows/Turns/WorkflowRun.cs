using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>
/// Runs the code of a workflow with the recorded inputs until all branches are waiting. The same
/// history always produces the same result. This class only collects the steps that the code starts.
/// It does not execute them.
/// </summary>
/// <param name="history">Steps and inputs so far. This class appends new ones to the list.</param>
/// <param name="lastStep">Highest step number that earlier histories of the workflow used.</param>
/// <param name="code">Starts the code with its input.</param>
internal sealed partial class WorkflowRun(
    List<HistoryItem> history,
    long lastStep,
    Func<ReadOnlyMemory<byte>, Task<InvocationResult>> code
)
{
    private const string ForeignTaskMessage =
        "The code awaited a task that does not belong to the workflow. Use the methods of the "
        + "context, such as Sleep instead of Task.Delay, and do everything else in a step.";

    private readonly SortedDictionary<long, OpenStep> _open = [];
    private readonly SortedDictionary<long, OpenStep> _ready = [];

    // For each event name, the history positions of the events that the workflow has not received yet.
    private readonly Dictionary<string, Queue<int>> _raised = new(StringComparer.Ordinal);
    private readonly Stack<Func<Task>> _compensations = new();
    private readonly TurnScheduler _scheduler = new();

    // Position of the next item of the history.
    private int _position;

    // Error that triggered the compensations. Null if no compensations are running.
    private string? _compensationCause;
    private long _undoneFromBytes;

    // Compensations undo a range of steps. The range starts at _firstUndone, the last step before
    // the first compensation was added. _lastBegun is the most recently started step. The range ends
    // at the value that _lastBegun has when the compensations start.
    private long _lastBegun;
    private long? _firstUndone;

    /// <summary>Range of steps that the compensations undo. Null if no compensation has started.</summary>
    public StepRange? Undone { get; private set; }

    /// <summary>Lower bound for the timestamps of new steps, in Unix milliseconds.</summary>
    /// <remarks>
    /// A new step normally gets the time of the workflow's last input. When a failed workflow is
    /// retried, that input can be days old. The retry therefore sets this bound to the current time.
    /// </remarks>
    public long EarliestMs { get; set; }

    /// <summary>Steps and inputs so far.</summary>
    public List<HistoryItem> History => history;

    /// <summary>Approximate size in bytes of the steps and inputs that this run has processed.</summary>
    public long Bytes { get; private set; }

    /// <summary>Highest step number used so far. Step numbers are never reused.</summary>
    public long LastStep { get; private set; } =
        history.Aggregate(lastStep, (last, item) => Math.Max(last, item.Step));

    /// <summary>Whether the calling code is the workflow's own code, and not a step.</summary>
    public bool IsCurrent => _scheduler.IsCurrent;

    /// <summary>Whether there are steps whose code is ready to be started.</summary>
    public bool HasReadySteps => _ready.Count > 0;

    /// <summary>Steps that have begun and not ended, in order.</summary>
    public IEnumerable<OpenStep> Open => _open.Values;

    /// <summary>Time of the last input in Unix milliseconds.</summary>
    public long NowMs { get; private set; }

    public WorkflowSerializer Serializer { get; private set; }

    /// <summary>Whether the workflow's code has ended.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Result of the workflow's code. Null if the code failed or has not ended.</summary>
    public InvocationResult? Result { get; private set; }

    /// <summary>Error of the workflow's code. Null if the code succeeded or has not ended.</summary>
    public string? Error { get; private set; }

    /// <summary>Whether the workflow was cancelled.</summary>
    public bool IsCancelled { get; private set; }

    /// <summary>Reason why the workflow's code cannot continue. Null if it can.</summary>
    public string? BlockedReason { get; private set; }

    /// <summary>
    /// Index of the first history item that does not match the workflow's code. Null if all items match.
    /// </summary>
    public int? DivergedAt { get; private set; }

    /// <summary>
    /// Input of the next run after <c>ContinueAsNew</c>. Null if the code has not called that method.
    /// </summary>
    public ReadOnlyMemory<byte>? NextInput { get; set; }

    /// <summary>Events and cancellations that the workflow's code has not received.</summary>
    public IEnumerable<HistoryItem> Unread =>
        _raised
            .Values.SelectMany(events => events)
            .Order()
            .Select(at => history[at])
            .Concat(
                history
                    .Skip(_position)
                    .Where(item => item.Kind is HistoryKind.Raised or HistoryKind.Cancelled)
            )
            .Concat(
                _isCancelRequested && !IsCancelled
                    ? [new HistoryItem(HistoryKind.Cancelled, 0, NowMs)]
                    : []
            );

    /// <summary>Number of steps in the history.</summary>
    public int Steps { get; private set; }

    /// <summary>Returns whether a step has begun and not ended.</summary>
    public bool IsOpen(long step) => _open.ContainsKey(step);

    /// <summary>Returns a step that has begun and not ended. Null if there is none.</summary>
    public OpenStep? FindOpen(long step) => _open.GetValueOrDefault(step);

    /// <summary>Removes and returns the next step that is ready to run. Null if there is none.</summary>
    public OpenStep? TakeReadyStep()
    {
        if (_ready.Count == 0)
        {
            return null;
        }

        var step = _ready.Values.First();
        _ready.Remove(step.Number);
        return step;
    }

    /// <summary>
    /// Passes all remaining history items to the workflow's code, and resumes the code after each
    /// one.
    /// </summary>
    public void Advance()
    {
        while (BlockedReason is null && !HasEnded && SkipChanges() is { } item)
        {
            if (item.IsStep)
            {
                Diverge("nothing");
                return;
            }

            MoveNext();
            _scheduler.Run(() => Receive(item));
            if (_stopped is not null && _open.Count == 0 && !HasEnded)
            {
                _scheduler.RunCancellation(Cancel);
            }

            if (_scheduler.WasResumedExternally)
            {
                BlockedReason ??= ForeignTaskMessage;
            }
        }

        if (!HasEnded && _position > 0 && _open.Count == 0)
        {
            BlockedReason ??= ForeignTaskMessage;
        }
    }

    /// <summary>Adds an input to the history and passes it to the workflow's code.</summary>
    public void Add(HistoryItem input)
    {
        history.Add(input);
        Advance();
    }

    /// <summary>
    /// Begins a new step. During a replay, returns the step that the history has recorded.
    /// </summary>
    /// <param name="kind">Kind of the step.</param>
    /// <param name="name">Name of the step.</param>
    /// <param name="create">Adds the details to a new step.</param>
    /// <param name="open">Creates the <see cref="OpenStep"/> for the step's history item.</param>
    /// <exception cref="InvalidOperationException">The caller is not the workflow's code.</exception>
    /// <exception cref="InvocationRefusedException">The history is too long.</exception>
    public OpenStep Begin(
        HistoryKind kind,
        string name,
        Func<HistoryItem, HistoryItem>? create = null,
        Func<HistoryItem, OpenStep>? open = null
    )
    {
        EnsureCurrent();
        if (BlockedReason is not null || HasEnded)
        {
            return new OpenStep(new HistoryItem(kind, 0, 0));
        }

        if (TrySkipAbandoned())
        {
            RequestCancellation(abandonsCalls: true);
        }

        var token = _branch.Value;
        if (
            (token.IsCancellationRequested || HasMissedCancellation)
            && kind is HistoryKind.Step or HistoryKind.Call or HistoryKind.Sleep or HistoryKind.Wait
        )
        {
            return Skip(kind, token);
        }

        if (_stopped is not null && IsStopped(kind))
        {
            _stopped.Add(new OpenStep(new HistoryItem(kind, 0, 0)));
            return _stopped[^1];
        }

        // Check the history limits even for recorded steps. If the first run exceeded a limit here, a
        // replay must throw the same exception.
        EnsureWithinLimits();
        var item =
            kind == HistoryKind.Change ? history.ElementAtOrDefault(_position) : SkipChanges();
        if (item is null)
        {
            item = new HistoryItem(kind, LastStep + 1, Math.Max(NowMs, EarliestMs)) { Name = name };
            item = create?.Invoke(item) ?? item;
            LastStep++;
            history.Add(item);
        }
        else if (item.Kind != kind || item.Name != name)
        {
            Diverge(HistoryItem.Describe(kind, name));
            return new OpenStep(new HistoryItem(kind, 0, 0));
        }

        MoveNext();
        var step = open?.Invoke(item) ?? new OpenStep(item);
        if (item.IsInstant)
        {
            step.End(item.IsRejected ? item with { Kind = HistoryKind.Failed, Type = null } : null);
        }
        else if (kind == HistoryKind.Wait && TakeRaised(step) is { } raised)
        {
            step.End(raised);
        }
        else
        {
            step.InputsAtStart = _position - Steps;
            _open.Add(step.Number, step);
            DropOnCancellation(step, token);
            if (kind == HistoryKind.Step)
            {
                _ready.Add(step.Number, step);
            }
            else if (step.IsWait)
            {
                _waits.Add(step);
            }
        }

        return step;
    }

    /// <summary>Adds code that runs if the workflow fails.</summary>
    public void AddCompensation(Func<Task> undo)
    {
        EnsureCurrent();
        _firstUndone ??= _lastBegun;
        _compensations.Push(undo);
    }

    /// <summary>Moves past the next item of the history.</summary>
    private void MoveNext()
    {
        var item = history[_position++];
        Bytes += item.Bytes;
        StackTraceChars += item.StackTrace?.Length ?? 0;
        if (item.IsStep)
        {
            Steps++;
            _lastBegun = item.Step;
        }
    }

    private void Receive(HistoryItem item)
    {
        NowMs = Math.Max(NowMs, item.TimeMs);
        switch (item.Kind)
        {
            case HistoryKind.Started:
                Serializer = new(IsPlain: item.Type != HistoryItem.WholeValues);
                _ = RunAsync(item.Data);
                break;
            case HistoryKind.Raised:
                if (FindWaitingStep(item.Name) is { } waiting)
                {
                    if (waiting.Accepts(item))
                    {
                        End(waiting, item);
                    }
                    else
                    {
                        history[_position - 1] = item with { Type = HistoryItem.Rejected };
                    }
                }
                else
                {
                    if (!_raised.TryGetValue(item.Name, out var events))
                    {
                        _raised.Add(item.Name, events = new Queue<int>());
                    }

                    events.Enqueue(_position - 1);
                }

                break;
            case HistoryKind.Cancelled:
                RequestCancellation(abandonsCalls: false, running: item.Type);
                break;
            case HistoryKind.Abandoned:
                RequestCancellation(abandonsCalls: true);
                break;
            default:
                if (_open.TryGetValue(item.Step, out var step))
                {
                    Receive(step, item);
                }

                break;
        }
    }

    private void Receive(OpenStep step, HistoryItem item)
    {
        switch (item.Kind)
        {
            case HistoryKind.Retrying:
                step.FailedAttempts++;
                step.LastError = item.Data;
                _ready.Remove(step.Number);
                break;
            case HistoryKind.Fired when step.Item.Kind == HistoryKind.Step:
                _ready[step.Number] = step;
                break;
            case HistoryKind.Fired:
                End(step, null);
                break;
            case HistoryKind.Failed when _stopped is not null:
                // The workflow is being cancelled, so treat the failed step as cancelled. Such a step
                // usually failed because its child workflow was cancelled too.
                Close(step);
                _stopped.Add(step);
                break;
            default:
                End(step, item);
                break;
        }
    }

    private void End(OpenStep step, HistoryItem? result)
    {
        Close(step);
        Continue(() => step.End(result));
    }

    /// <summary>
    /// Resumes the code that awaits a step. Clears the synchronization context first. Otherwise, code
    /// that uses <c>ConfigureAwait(false)</c> would resume on the thread pool.
    /// </summary>
    private static void Continue(Action end)
    {
        var current = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        end();
        SynchronizationContext.SetSynchronizationContext(current);
    }

    private async Task RunAsync(ReadOnlyMemory<byte> input)
    {
        InvocationResult? result = null;
        string? error = null;
        try
        {
            var returned = await code(input);
            await FinishNewStepsAsync();
            result = returned;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            error = Record(failure);
        }

        if (TrySkipAbandoned() || (_isAbandoned && _stopped is not null))
        {
            (result, error) = (null, error ?? OpenStep.CancelledText);
            IsCancelled = true;
        }

        _stopped = null;
        _compensationCause = error;
        Undone = error is not null && _firstUndone is { } first ? new(first, _lastBegun) : null;
        _undoneFromBytes = Math.Max(Bytes, WorkflowLimits.HistoryBytesMax);
        while (error is not null && _compensations.TryPop(out var undo))
        {
            try
            {
                await undo();
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                error += $" A compensation failed: {Record(failure)}";
            }
        }

        (Result, Error) = (result, error);
        if (
            BlockedReason is null
            && history.FindIndex(_position, IsRequired) is >= 0 and var recorded
        )
        {
            Diverge("end", recorded);
        }

        HasEnded = BlockedReason is null;
    }

    /// <summary>Returns the step that should receive the named event.</summary>
    /// <remarks>
    /// If several steps are waiting, the newest one wins, because the workflow may have abandoned
    /// the older ones with <c>Task.WhenAny</c>. However, if steps began with no input between them,
    /// the first of these steps wins.
    /// </remarks>
    private OpenStep? FindWaitingStep(string name) =>
        _open
            .Values.Where(step => step.Item.Kind == HistoryKind.Wait && step.Item.Name == name)
            .MaxBy(step => step.InputsAtStart);

    private HistoryItem? TakeRaised(OpenStep wait)
    {
        while (_raised.TryGetValue(wait.Item.Name, out var events) && events.TryDequeue(out var at))
        {
            if (wait.Accepts(history[at]))
            {
                return history[at];
            }
        }

        return null;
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

    private void EnsureWithinLimits()
    {
        var (stepsMax, bytesMax) = _compensationCause is null
            ? (WorkflowLimits.StepsMax, WorkflowLimits.HistoryBytesMax)
            : (
                WorkflowLimits.StepsMax + WorkflowLimits.CompensationStepsMax,
                _undoneFromBytes + WorkflowLimits.CompensationBytesMax
            );
        if (Steps >= stepsMax || Bytes >= bytesMax)
        {
            throw new InvocationRefusedException(
                InvocationStatus.TooLarge,
                $"The workflow has {Steps} steps and a history of {Bytes} bytes; it must stay below "
                    + $"{stepsMax} steps and {bytesMax} bytes. Call ContinueAsNew to begin a new history."
            );
        }
    }
}
