namespace Waverless.Workflows;

/// <summary>Identifies a step across runs that take different paths. A pause is named by its time.</summary>
internal readonly record struct OriginKey(int Branch, HistoryKind Kind, string Name, long PauseMs);

/// <summary>The place at which the code has requested a step.</summary>
internal sealed class StepOrigin
{
    public required OriginKey Key { get; init; }

    /// <inheritdoc cref="Branches.Current"/>
    public required Branch? Branch { get; init; }

    /// <summary>Index of the step in the history.</summary>
    public required int Position { get; init; }

    /// <summary>Number of steps, except writes, that were refused at the same position.</summary>
    public required int Ordinal { get; init; }

    /// <summary>Index of the input that resumed the code.</summary>
    public required int Input { get; init; }

    /// <summary>The step that the input ended, or else the step that began last.</summary>
    public required StepOrigin? Cause { get; init; }

    /// <summary>Number among the requests of cancelled code since the input. 0 for other code.</summary>
    public required int Request { get; init; }

    /// <summary>In a lost branch, the number of those requests that had thrown.</summary>
    public required int Thrown { get; init; }

    /// <inheritdoc cref="ObservingScheduler.IsIndirect"/>
    public required bool IsIndirect { get; init; }

    /// <summary>The exceptions that the code had received. Null unless the run is a trial.</summary>
    public required IReadOnlyList<CaughtExceptions.Entry>? Caught { get; init; }

    /// <summary>The calling methods. Null if they were not captured.</summary>
    public required CodeFrame[]? Frames { get; set; }

    /// <summary>The awaits that depend on the step. Null if they were not read.</summary>
    public List<CodeFrame>? Awaits { get; set; }

    /// <inheritdoc cref="Branches.DeclaredIn"/>
    public required Branch? DeclaredIn { get; init; }

    /// <summary>Whether the step is in <c>Cleanup</c>, and has not lost a race there.</summary>
    public bool IsDeclared => DeclaredIn is not null && DeclaredIn.Lost == Branch?.Lost;

    public bool PrecedesRethrow => Caught?.Any(one => one.IsRethrown) == true;

    public IEnumerable<StepOrigin> WithCauses()
    {
        for (var one = this; one is not null; one = one.Cause)
        {
            yield return one;
        }
    }
}

/// <summary>
/// Decides which steps of cancelled code are clean-up. If <see cref="StepPlaces"/> cannot judge
/// a step, the step is clean-up if an earlier exception would have led to the step, and an
/// exception at the step would not. The history records the decision.
/// </summary>
internal sealed class CleanupSteps(InferredRun run)
{
    /// <summary>Number of earlier steps at which a trial throws.</summary>
    private const int CausesMax = 8;

    /// <summary>Number of trials for one input. Each trial replays the history.</summary>
    private const int TrialsMax = 64;

    private Dictionary<
        (int Position, int Refused),
        Dictionary<OriginKey, (int All, int Cleanup)>
    >? _trials;
    private int _newTrials;
    private (int Position, int Count) _traced;
    private int _skips;
    private bool _isLateResult;

    /// <summary>Creates a run of the same code for a history, without effects.</summary>
    public Func<List<HistoryItem>, InferredRun>? CreateTrial { get; set; }

    public StepPlaces Places => field ??= new(run);

    public AwaitPositions Awaits => field ??= new(run);

    /// <summary>Whether the run is a trial that captures the callers of all steps.</summary>
    public bool CapturesFrames { get; set; }

    public List<StepOrigin> Begun { get; } = [];

    public StepOrigin? Cause { get; set; }

    /// <summary>Index of the last input that the code has received.</summary>
    public int Input { get; private set; }

    /// <summary>Number of steps that cancelled code has requested since the last input.</summary>
    public int Requests { get; private set; }

    /// <summary>Number of those requests that had thrown before the latest request.</summary>
    public int Thrown { get; private set; }

    public void OnInput()
    {
        (Input, Cause) = (run.Cursor.Position - 1, Begun.LastOrDefault());
        Requests = Thrown = _newTrials = 0;
        _isLateResult =
            run.History[Input] is { Kind: HistoryKind.Completed } result
            && run.Open.Find(result.Step) is { IsDropped: true };

        // A result can change the path of the clean-up.
        if (
            _trials?.Count > TrialsMax
            || (
                _trials is not null
                && !run.History[Input].Data.IsEmpty
                && run.Open.Find(run.History[Input].Step)
                    is { IsCleanup: true }
                        or { IsNeeded: true }
            )
        )
        {
            _trials = null;
        }
    }

    /// <summary>Returns whether a write follows the rule of steps, as it does after the exception.</summary>
    public bool JudgesWrite() =>
        (CapturesFrames && run.Trial is not null)
        || (
            (run.StopsWork || run.Branches.Current?.Lost is { HasThrown: true })
            && (!_isLateResult || run.Scheduler.IsIndirect)
        );

    public StepOrigin Trace(
        HistoryKind kind,
        string name,
        Func<HistoryItem, HistoryItem>? create,
        bool isCancelled
    )
    {
        if (isCancelled && _skips != run.Branches.Thrown)
        {
            (_skips, Thrown) = (run.Branches.Thrown, Requests);
        }

        var pauseMs = kind == HistoryKind.Sleep ? create!(new(kind, 0, 0)).DueMs : 0;
        var needsFrames = run.IsTrial
            ? CapturesFrames
            : isCancelled || run.Cancellation.IsRequested || run.Branches.Number > 0;
        var ordinal = _traced.Position == run.Cursor.Position ? _traced.Count : 0;
        _traced = (run.Cursor.Position, kind == HistoryKind.Write ? ordinal : ordinal + 1);
        var origin = new StepOrigin
        {
            Key = new(run.Branches.Number, kind, name, pauseMs),
            Position = run.Cursor.Position,
            Ordinal = ordinal,
            Input = Input,
            Cause = Cause,
            IsIndirect = run.Scheduler.IsIndirect,
            Caught = run.Scheduler.Caught?.Current,
            Branch = run.Branches.Current,
            DeclaredIn = run.Branches.DeclaredIn,
            Frames = needsFrames ? CodeFrame.Capture() : null,
            Request = isCancelled ? ++Requests : 0,
            Thrown = run.Branches.Current?.Lost is null ? 0 : Thrown,
        };
        if (
            (isCancelled || run.StopsWork)
            && run.Cursor.Next is null
            && !run.IsTrial
            && Places.IsAvailable
        )
        {
            Awaits.Predict(origin);
        }

        return origin;
    }

    public void OnBegun(OpenStep step, StepOrigin? origin)
    {
        if (origin is not null)
        {
            Begun.Add(step.Origin = origin);
            if (origin.Frames is not null)
            {
                Awaits.Watch(step, origin);
            }
        }
    }

    /// <summary>Returns whether a step that cancelled code requests may begin.</summary>
    public bool Allows(StepOrigin step) =>
        run.Cursor.Next is { } recorded
            ? recorded.Cleanup == step.Request
            : !run.IsTrial && CreateTrial is not null && IsCleanup(step);

    /// <summary>Returns whether a requested or open step is clean-up.</summary>
    public bool IsCleanup(StepOrigin step) => Places.IsCleanup(step) ?? Contains(step);

    /// <summary>Adds the waits of running clean-up to the steps that a cancellation awaits.</summary>
    public HistoryItem SpareWaits(HistoryItem cancellation)
    {
        var spared = run
            .Open.All.Where(step =>
                step.IsWait
                && CreateTrial is not null
                && (Places.IsAvailable ? Places.IsUnderWay(step.Number) : IsCleanup(step.Origin!))
            )
            .Select(step => $"{step.Number}")
            .Concat(cancellation.Type?.Split(',') ?? [])
            .ToList();
        return spared is [] ? cancellation : cancellation with { Type = string.Join(',', spared) };
    }

    /// <summary>Returns whether no exception would be rethrown after a step.</summary>
    public bool FollowsSwallowedException(StepOrigin step) =>
        Try(step.Position, Requests)?.GetValueOrDefault(step.Key) is var (all, cleanup)
        && (cleanup == 0 || cleanup < all);

    /// <summary>Returns whether trials find clean-up with the name of a step.</summary>
    public bool Contains(StepOrigin step)
    {
        foreach (var (position, refused) in PlacesBefore(step))
        {
            var reached = Try(position, refused)?.GetValueOrDefault(step.Key).Cleanup;
            if (
                reached > 0
                && reached
                    - Begun.Count(one =>
                        one.Position >= position
                        && one.Position < step.Position
                        && one.Key == step.Key
                    )
                    is > 0
                        and var left
                && left > CountAfter(step)
            )
            {
                return true;
            }
        }

        return false;
    }

    private static IEnumerable<(int Position, int Refused)> PlacesBefore(StepOrigin step)
    {
        var left = CausesMax;
        for (var one = step; one is { Input: > 0 } && left > 0; one = one.Cause)
        {
            if (one.Cause is not { Request: > 0 } || one.Cause.Key.Branch != one.Key.Branch)
            {
                left--;
                yield return (one.Input, TrialRun.AllRequests);
            }

            if (one.Thrown > 0)
            {
                yield return (one.Position, one.Thrown);
            }
        }
    }

    /// <summary>Returns how often the code reaches the name of a step if that step throws.</summary>
    private int? CountAfter(StepOrigin step)
    {
        if (step.Request == 0)
        {
            var next = run.History.FindIndex(step.Position, item => !item.IsStep);
            return Try(next < 0 ? run.History.Count : next, TrialRun.AllRequests)
                ?.GetValueOrDefault(step.Key)
                .All;
        }

        // Parallel steps share the trial of the first one.
        return Begun is [.., { Request: > 0 } last] && last.Input == step.Input
            ? 0
            : Try(step.Position, step.Request)?.GetValueOrDefault(step.Key).All;
    }

    private Dictionary<OriginKey, (int All, int Cleanup)>? Try(int position, int refused)
    {
        if (
            !(_trials ??= []).TryGetValue((position, refused), out var steps)
            && _newTrials++ < TrialsMax
        )
        {
            steps = _trials[(position, refused)] = new TrialRun(run, position, refused).Cancel();
        }

        return steps;
    }
}
