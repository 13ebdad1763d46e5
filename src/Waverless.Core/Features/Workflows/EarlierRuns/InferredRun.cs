using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>A run whose stored start is not scoped. The run infers which steps are clean-up.</summary>
/// <remarks>Stored histories depend on these decisions, so this folder must keep its behavior.</remarks>
internal sealed class InferredRun : WorkflowRun
{
    private readonly ObservingScheduler _scheduler;
    private readonly UnreadEvents _events = new();
    private bool _resumesBranches;
    private bool _isAbandoned;
    private bool _interruptsSteps;

    public InferredRun(RunSetup setup)
        : base(setup, new ObservingScheduler())
    {
        _scheduler = (ObservingScheduler)base.Scheduler;
        Cancellation = new(Open);
        Branches = new(_scheduler, Cancellation.Token);
        (Losers, Cleanup) = (new(this), new(this));
    }

    public override bool IsCancelled => Cancellation.IsDelivered;

    public override bool StopsSingleSteps => Cancellation.IsStrict;

    public override bool StopsAllSteps => Cancellation is { IsPending: true, IsStrict: false };

    public override bool InterruptsSteps => _interruptsSteps;

    public override bool HasStepsToStop => base.HasStepsToStop || Losers.DelaySuccess;

    public override Predicate<long>? CleanupCalls =>
        Cleanup.Places.IsAvailable ? Cleanup.Places.IsUnderWay : null;

    public override IEnumerable<KeyValuePair<string, int>> UnreadCounts => _events.Counts;

    protected override bool IsCancellationRequested => Cancellation.IsRequested;

    protected override IEnumerable<HistoryItem> KeptEvents => _events.All;

    public WorkflowCancellation Cancellation { get; }

    public Branches Branches { get; }

    public LostBranches Losers { get; }

    public CleanupSteps Cleanup { get; }

    public new ObservingScheduler Scheduler => _scheduler;

    /// <summary>Continues the code after the end of its history. Null unless this run is a trial.</summary>
    public TrialRun? Trial
    {
        get => Cursor.Next is null ? field : null;
        set;
    }

    /// <summary>Whether the run only shows what its code would do.</summary>
    public bool IsTrial { get; init; }

    /// <summary>Runs the code of a trial under a <see cref="TrialWatch"/>. Null for other runs.</summary>
    public Action<Action>? Watch { get; init; }

    /// <summary>
    /// Whether code that continues after the cancellation is stopped. Histories of earlier releases
    /// contain the steps that followed, as do lenient runs whose code reads the token.
    /// </summary>
    public bool StopsWork =>
        Cancellation.IsDelivered
        && !_resumesBranches
        && !Serializer.IsPlain
        && Compensations.Cause is null;

    public override CancellationToken ReadToken()
    {
        if (IsCurrent && !Cancellation.IsStrict)
        {
            _resumesBranches = true;
        }

        return Cancellation.Token;
    }

    public override Task<int> Race(Func<Task>[] branches) => Branches.Race(branches);

    public override T Cancellable<T>(Func<T> begin, CancellationToken ct) =>
        Branches.Cancellable(begin, ct);

    public override Task RunCleanup(Func<Task> code) => Branches.Declare(code);

    public override Task<T> RunCleanup<T>(Func<Task<T>> code) => Branches.Declare(code);

    public override void MarkNeeded(List<OpenStep> stopping, Predicate<OpenStep> canRun)
    {
        foreach (
            var same in stopping
                .Where(step => step.IsNeeded is null)
                .GroupBy(step => step.Origin!.Key)
        )
        {
            bool? isCleanup = null;
            foreach (var step in same)
            {
                step.IsNeeded =
                    canRun(step)
                    && (
                        Cleanup.Places.IsCleanup(step.Origin!)
                        ?? (isCleanup ??= Cleanup.Contains(step.Origin!))
                    );
            }
        }
    }

    public override List<OpenStep> FindUnawaited() =>
        Losers.DelaySuccess && !Losers.HaveCleanup(null)
            ? [.. Open.All.Where(step => step.IsNeeded == false)]
            : [];

    public override void Advance() => Advance(null);

    /// <param name="first">Code of a trial that uses the scheduler before the remaining items.</param>
    public void Advance(Action? first)
    {
        if (Watch is null)
        {
            Replay(first);

            // The code can have caught the exception of its trial.
            ThrowIfAbandoned();
        }
        else
        {
            Watch(() => Replay(first));
        }
    }

    /// <summary>Stops the code, because a trial has returned after the end of its turn.</summary>
    public void Abandon() => (_isAbandoned, BlockedReason) = (true, "The invocation has ended.");

    public void ThrowIfAbandoned()
    {
        if (_isAbandoned)
        {
            throw new InvalidOperationException(BlockedReason);
        }
    }

    private void Replay(Action? first)
    {
        using var diversion = Setup.DivertsPool ? PoolDiversion.Begin() : null;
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

    public override void Add(HistoryItem input)
    {
        var cancels = input.Kind == HistoryKind.Cancelled && Cancellation.IsStrict;
        input = cancels && CanBeCancelled ? Cleanup.SpareWaits(input) : input;
        var name = Losers.Withholds(input) ? HistoryItem.Withheld : input.Name;
        Notes.NewInput = History.Count;
        History.Add(input with { Name = name, Refused = [], Spared = [] });
        Advance();
        Notes.NewInput = null;
    }

    public override OpenStep Begin(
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

        if (
            TakeStep(
                kind,
                name,
                create,
                isAlias,
                (isCleanup ? origin!.Request : 0, Cleanup.Places.Refused)
            )
            is not { } item
        )
        {
            return OpenStep.Unrecorded(kind);
        }

        var step = open?.Invoke(item) ?? new OpenStep(item);
        Cleanup.OnBegun(step, origin);
        if (item.IsInstant)
        {
            step.EndInstantly();
        }
        else if (kind == HistoryKind.Wait && _events.Take(step, Unreadable) is { } raised)
        {
            step.End(raised);
        }
        else
        {
            step.InputsAtStart = Cursor.Inputs;
            step.Work = Claims.Work;
            Open.Add(step);
            Losers.Watch(step, Branches.Current);
        }

        return step;
    }

    private void Receive(HistoryItem item)
    {
        NowMs = Math.Max(NowMs, item.TimeMs);
        item = item.Kind == HistoryKind.Raised ? Unreadable.Unmark(Cursor.Position - 1) : item;
        switch (item.Kind)
        {
            case HistoryKind.Started:
                var rules = new StartRules(item);
                Cancellation.IsStrict = rules.IsStrict;
                Serializer = rules.Serializer;
                _interruptsSteps = rules.InterruptsSteps;
                _ = RunAsync(item);
                break;
            case HistoryKind.Raised when Open.FindWaitingStep(item.Name) is { } waiting:
                if (waiting.Accepts(item))
                {
                    End(waiting, item);
                }
                else
                {
                    Unreadable.Mark(Cursor.Position - 1);
                }

                break;
            case HistoryKind.Raised:
                _events.Add(Cursor.Position - 1, item);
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
            var returned = await Losers.Start(() => Setup.Code(input));
            if (Open.HasReadySteps)
            {
                await Open.FinishNewStepsAsync(Cursor.Inputs);
            }

            result = returned;
        }
        catch (Exception failure)
        {
            error = Record(failure);
        }

        if (error is not null)
        {
            await Losers.FinishCompensableAsync();
        }

        var isCancelled = error is null && Cancellation.DiscardsResult(Setup.IsChild);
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
                Notes.AddReturned(Compensations.FirstStep);
            }
            catch (Exception failure)
            {
                Compensations.HasFailed = true;
                error += $" A compensation failed: {Record(failure)}";
            }
        }

        Finish(result, error);
    }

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
}
