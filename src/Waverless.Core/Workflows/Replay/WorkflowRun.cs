using Waverless.Compatibility;
using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>
/// Runs the code of a workflow with the recorded inputs until all branches are waiting. The same
/// history always produces the same result. This class only collects the steps that the code starts.
/// It does not execute them.
/// </summary>
internal sealed class WorkflowRun
{
    private const string ForeignTaskMessage =
        "The code awaited a task that does not belong to the workflow. Use the methods of the "
        + "context, such as Sleep instead of Task.Delay, and do everything else in a step.";

    private readonly Func<ReadOnlyMemory<byte>, Task<InvocationResult>> _code;
    private readonly TurnScheduler _scheduler = new();
    private readonly UnreadEvents _events = new();
    private RunFailures? _failures;
    private bool _resumesBranches;

    /// <param name="history">Steps and inputs so far. This class appends new ones to the list.</param>
    /// <param name="lastStep">Highest step number that earlier histories of the workflow used.</param>
    /// <param name="code">Starts the code with its input.</param>
    public WorkflowRun(
        List<HistoryItem> history,
        long lastStep,
        Func<ReadOnlyMemory<byte>, Task<InvocationResult>> code
    )
    {
        (History, _code) = (history, code);
        Cursor = new(history, lastStep);
        Compensations = new(Cursor);
        Cancellation = new(Open);
        Branches = new(_scheduler, Cancellation.Token);
        (Losers, Cleanup, Notes) = (new(this), new(this), new(history));
    }

    public List<HistoryItem> History { get; }

    public CodeChanges Changes => field ??= new(this);

    public ReplayCursor Cursor { get; }

    public OpenSteps Open { get; } = new();

    public Compensations Compensations { get; }

    public WorkflowCancellation Cancellation { get; }

    public Branches Branches { get; }

    public LostBranches Losers { get; }

    public CleanupSteps Cleanup { get; }

    public InputNotes Notes { get; }

    public TurnScheduler Scheduler => _scheduler;

    /// <summary>Continues the code after the end of its history. Null unless this run is a trial.</summary>
    public TrialRun? Trial
    {
        get => Cursor.Next is null ? field : null;
        set;
    }

    /// <summary>Whether the run only shows what its code would do.</summary>
    public bool IsTrial { get; init; }

    public bool IsChild { get; init; }

    /// <summary>Lower bound for the timestamps of new steps, in Unix milliseconds.</summary>
    /// <remarks>
    /// A new step normally gets the time of the workflow's last input. When a failed workflow is
    /// retried, that input can be days old. The retry therefore sets this bound to the current time.
    /// </remarks>
    public long EarliestMs { get; set; }

    /// <summary>Whether the calling code is the workflow's own code, and not a step.</summary>
    public bool IsCurrent => _scheduler.IsCurrent;

    /// <summary>Time of the last input in Unix milliseconds.</summary>
    public long NowMs { get; private set; }

    public LossPolicy DefaultLosses { get; init; } = LossPolicy.Ignore;

    public bool DivertsPool { get; init; }

    public WorkflowSerializer Serializer { get; private set; }

    /// <summary>Whether the workflow's code has ended.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Result of the workflow's code. Null if the code failed or has not ended.</summary>
    public InvocationResult? Result { get; private set; }

    /// <summary>Error of the workflow's code. Null if the code succeeded or has not ended.</summary>
    public string? Error { get; private set; }

    /// <inheritdoc cref="RunFailures.GetStackTrace"/>
    public string? StackTrace => _failures?.GetStackTrace(Cancellation.IsDelivered);

    /// <summary>Reason why the workflow's code cannot continue. Null if it can.</summary>
    public string? BlockedReason { get; set; }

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
        _events
            .All.Concat(
                History
                    .Skip(Cursor.Position)
                    .Where(item => item.Kind is HistoryKind.Raised or HistoryKind.Cancelled)
            )
            .Concat(
                Cancellation.IsRequested && !Cancellation.IsDelivered
                    ? [new HistoryItem(HistoryKind.Cancelled, 0, NowMs)]
                    : []
            );

    /// <summary>
    /// Whether the workflow can still be cancelled. False if it was already cancelled, is running its
    /// compensations, or has ended.
    /// </summary>
    public bool CanBeCancelled =>
        !Cancellation.IsRequested && Compensations.Cause is null && !HasEnded;

    /// <summary>
    /// Whether code that continues after the cancellation is stopped. Histories of earlier releases
    /// contain the steps that followed, as do lenient runs whose code reads the token.
    /// </summary>
    public bool StopsWork =>
        Cancellation.IsDelivered
        && !_resumesBranches
        && !Serializer.IsPlain
        && Compensations.Cause is null;

    /// <summary>Returns the workflow's cancellation token to its code or to a step.</summary>
    public CancellationToken ReadToken()
    {
        if (IsCurrent && !Cancellation.IsStrict)
        {
            _resumesBranches = true;
        }

        return Cancellation.Token;
    }

    /// <summary>Throws if the calling code is not the workflow's own code.</summary>
    public void EnsureCurrent() => _scheduler.EnsureCurrent();

    /// <summary>
    /// Passes all remaining history items to the workflow's code, and resumes the code after each
    /// one.
    /// </summary>
    /// <param name="first">Code of a trial that uses the scheduler before the remaining items.</param>
    public void Advance(Action? first = null)
    {
        using var diversion = DivertsPool ? PoolDiversion.Begin() : null;
        first?.Invoke();
        while (BlockedReason is null && !HasEnded && Cursor.SkipChanges() is { } item)
        {
            if (item.IsStep)
            {
                Diverge("nothing");
                return;
            }

            Cursor.MoveNext();
            Cleanup.OnInput();
            if (IsTrial || Cancellation is { IsStrict: true, IsDelivered: true })
            {
                _scheduler.RunCancellation(
                    () => Receive(item),
                    Open.Find(item.Step) is not { IsCleanup: true }
                );
            }
            else
            {
                _scheduler.Run(() => Receive(item));
            }

            if (Cancellation.IsPending && Open.IsEmpty && !HasEnded)
            {
                _scheduler.RunCancellation(Cancellation.Deliver);
            }

            if (
                Cancellation.IsDelivered
                && Cleanup.Places.HasRefused
                && Open.IsEmpty
                && !Losers.HaveAllLost
                && Trial is null
            )
            {
                // An endless loop has swallowed each exception, so the run ends without its code.
                _scheduler.Run(() => _ = RunAsync(null));
            }

            Losers.Settle();
            if (_scheduler.WasResumedExternally)
            {
                BlockedReason ??= ForeignTaskMessage;
            }
        }

        if (!HasEnded && !IsTrial && Cursor.Position > 0 && Open.IsEmpty)
        {
            BlockedReason ??= ForeignTaskMessage;
        }
    }

    /// <summary>Adds an input to the history and passes it to the workflow's code.</summary>
    public void Add(HistoryItem input)
    {
        var cancels = input.Kind == HistoryKind.Cancelled && Cancellation.IsStrict;
        input = cancels && CanBeCancelled ? Cleanup.SpareWaits(input) : input;
        var name = Losers.Withholds(input) ? HistoryItem.Withheld : input.Name;
        Notes.NewInput = History.Count;
        History.Add(input with { Name = name, Refused = [], Spared = [] });
        Advance();
        Notes.NewInput = null;
    }

    /// <summary>
    /// Begins a new step. During a replay, returns the step that the history has recorded.
    /// </summary>
    /// <param name="kind">Kind of the step.</param>
    /// <param name="name">Name of the step.</param>
    /// <param name="create">Adds the details to a new step.</param>
    /// <param name="open">Creates the <see cref="OpenStep"/> for the step's history item.</param>
    /// <param name="isAlias">Returns whether another recorded name means the same step.</param>
    /// <param name="start">Identifies the workflow that a write starts. Null for other steps.</param>
    /// <exception cref="InvalidOperationException">The caller is not the workflow's code.</exception>
    /// <exception cref="InvocationRefusedException">The history is too long.</exception>
    public OpenStep Begin(
        HistoryKind kind,
        string name,
        Func<HistoryItem, HistoryItem>? create = null,
        Func<HistoryItem, OpenStep>? open = null,
        Predicate<string>? isAlias = null,
        string? start = null
    )
    {
        EnsureCurrent();
        if (BlockedReason is not null || HasEnded)
        {
            return OpenStep.Unrecorded(kind);
        }

        if (Cursor.TrySkipAbandoned())
        {
            RequestCancellation(abandonsCalls: true);
        }

        var isWork =
            kind == HistoryKind.Write
                ? Cancellation.IsStrict && (start is not null || Cleanup.JudgesWrite())
                : kind is not (HistoryKind.Change or HistoryKind.Version);
        var hasMissed = _scheduler.HasMissedCancellation && StopsWork;
        var isSkipped = isWork && (Branches.Current?.Lost is not null || hasMissed);
        var origin =
            isWork && (Cancellation.IsStrict || IsTrial)
                ? Cleanup.Trace(kind, start ?? name, create, isSkipped || Cancellation.IsPending)
                : null;
        if (Trial?.Begin(kind, origin) is { } tried)
        {
            return tried;
        }

        var isCleanup = origin is { Request: > 0 } && Cleanup.Allows(origin);
        isSkipped |= origin is { Request: 0 } && StopsWork && Cleanup.Places.Refuses(origin);
        var refused =
            isCleanup ? null
            : isSkipped ? Branches.Skip(kind, Cursor.Position)
            : Cancellation.Intercept(kind, isWork);
        if (refused is not null)
        {
            (Cancellation.IsStrict ? Notes : null)?.AddRefused(kind, name);
            return refused;
        }

        // Check the history limits even for recorded steps. If the first run exceeded a limit here, a
        // replay must throw the same exception.
        Compensations.EnsureWithinLimits();
        var item = kind == HistoryKind.Change ? Cursor.Next : Cursor.SkipChanges();
        if (item is null)
        {
            item = new HistoryItem(kind, Cursor.LastStep + 1, Math.Max(NowMs, EarliestMs))
            {
                Name = name,
                Cleanup = isCleanup ? origin!.Request : 0,
                RefusedBefore = Cleanup.Places.Refused,
            };
            item = create?.Invoke(item) ?? item;
            Cursor.Append(item);
        }
        else if (item.Kind != kind || (item.Name != name && isAlias?.Invoke(item.Name) != true))
        {
            Diverge(HistoryItem.Describe(kind, name));
            return OpenStep.Unrecorded(kind);
        }

        Cursor.MoveNext();
        var step = open?.Invoke(item) ?? new OpenStep(item);
        Cleanup.OnBegun(step, origin);
        if (item.IsInstant)
        {
            step.End(item.IsRejected ? item with { Kind = HistoryKind.Failed, Type = null } : null);
        }
        else if (kind == HistoryKind.Wait && _events.Take(step) is { } raised)
        {
            step.End(raised);
        }
        else
        {
            step.InputsAtStart = Cursor.Inputs;
            Open.Add(step);
            Losers.Watch(step, Branches.Current);
        }

        return step;
    }

    /// <summary>Stops the workflow at the current item, which its code does not support.</summary>
    public void Block(string reason)
    {
        DivergedAt ??= Cursor.Position;
        BlockedReason ??= reason;
    }

    private void Receive(HistoryItem item)
    {
        NowMs = Math.Max(NowMs, item.TimeMs);
        switch (item.Kind)
        {
            case HistoryKind.Started:
                (Cancellation.IsStrict, Serializer) = item.ReadStart(DefaultLosses);
                _ = RunAsync(item);
                break;
            case HistoryKind.Raised when Open.FindWaitingStep(item.Name) is { } waiting:
                if (waiting.Accepts(item))
                {
                    End(waiting, item);
                }
                else
                {
                    History[Cursor.Position - 1] = item with { Type = HistoryItem.Rejected };
                }

                break;
            case HistoryKind.Raised:
                _events.Add(Cursor.Position, item);
                break;
            case HistoryKind.Cancelled:
                _resumesBranches |= item.Name == HistoryItem.ResumedBranches;
                RequestCancellation(abandonsCalls: false, running: item.Type);
                break;
            case HistoryKind.Abandoned:
                RequestCancellation(abandonsCalls: true);
                break;
            default:
                if (Open.Find(item.Step) is { } step)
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
                Open.Postpone(step, item);
                break;
            case HistoryKind.Fired when step.Item.Kind == HistoryKind.Step:
                Open.Retry(step);
                break;
            case HistoryKind.Fired:
                End(step, null);
                break;
            case HistoryKind.Failed when step.IsDropped:
                Losers.Throw(step);
                break;
            case HistoryKind.Completed when item.Name == HistoryItem.Withheld && step.IsDropped:
                Losers.Withhold(step, item);
                break;
            case HistoryKind.Failed when Cancellation.IsPending && !step.IsCleanup:
                // The workflow is being cancelled, so treat the failed step as cancelled. Such a step
                // usually failed because its child workflow was cancelled too.
                Cancellation.Stop(step);
                break;
            default:
                End(step, item);
                break;
        }
    }

    private void End(OpenStep step, HistoryItem? result)
    {
        Open.Close(step);
        Cleanup.Cause = step.Origin;
        TurnScheduler.Continue(() => step.End(result));
    }

    private async Task RunAsync(HistoryItem? start)
    {
        InvocationResult? result = null;
        string? error = null;
        _scheduler.Adopt();
        try
        {
            var input = start?.Data ?? throw new OperationCanceledException(OpenStep.CancelledText);
            var returned = await Losers.Start(() => _code(input));
            if (Open.HasReadySteps)
            {
                await Open.FinishNewStepsAsync(Cursor.Inputs);
            }

            result = returned;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            error = Record(failure);
        }

        var isCancelled = error is null && Cancellation.DiscardsResult(IsChild);
        if (Cancellation.End(Cursor.TrySkipAbandoned() || isCancelled))
        {
            (result, error) = (null, error ?? OpenStep.CancelledText);
        }

        await Losers.CloseAsync(hasFailed: error is not null);

        // Awaited here, because another asynchronous method would change the order of a replay.
        foreach (var undo in error is null ? [] : Compensations.Unwind(error))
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
        if (BlockedReason is null && Cursor.FindRequiredStep() is >= 0 and var recorded)
        {
            Diverge("end", recorded);
        }

        HasEnded = BlockedReason is null;
    }

    private string Record(Exception failure) => (_failures ??= new()).Record(failure);

    private void RequestCancellation(bool abandonsCalls, string? running = null)
    {
        if (CanBeCancelled)
        {
            Cancellation.Request();
        }

        if (!Losers.IgnoresCancellation(abandonsCalls))
        {
            Cancellation.StopSteps(abandonsCalls, running);
        }
    }

    /// <summary>Stops the workflow because its code does not match the recorded history.</summary>
    private void Diverge(string instead, int? recordedAt = null)
    {
        DivergedAt = Cursor.Position;
        BlockedReason = Cursor.DescribeMismatch(instead, recordedAt);
        if (Compensations.Cause is { } cause)
        {
            BlockedReason += $" The code failed: {WorkflowLimits.Truncate(cause)}";
        }
    }
}
