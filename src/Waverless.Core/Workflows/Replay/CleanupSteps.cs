using Waverless.Compatibility;

namespace Waverless.Workflows;

/// <summary>Finds the steps and calls that clean up, and therefore begin despite a cancellation.</summary>
/// <remarks>
/// A step that is running at a cancellation returns normally, so that the code can add its compensation.
/// The next step throws instead, unless it is in a <c>finally</c> block. Compiled code does not show such
/// blocks, so this class compares two trial runs: if an earlier exception leads to steps that an exception
/// of the new step would skip, the new step cleans up.
/// </remarks>
internal sealed class CleanupSteps(WorkflowRun run, WorkflowContext flow)
{
    /// <summary>Number of history items that the trials of one run replay.</summary>
    public const int ReplayedItemsMax = 200_000;

    /// <summary>
    /// Prefix of the change marker that precedes such a step, so that a replay needs no trial.
    /// </summary>
    public const string Marker = "/cleanup ";

    // Trials beyond this number of earlier steps have their own budget, so that the search through a long
    // history does not leave the following steps in doubt.
    private const int NearSteps = 8;

    private (int Continuation, bool IsCleanup) _last = (-1, false);
    private readonly Dictionary<string, bool> _verdicts = [];
    private int _candidates;
    private long _replayed;
    private long _replayedFar;
    private bool _isStuck;

    // Positions at which an exception leads to no cleanup.
    private readonly HashSet<(int Position, bool FollowsCaller)> _unguarded = [];

    private List<HistoryItem> History => run.History;

    /// <summary>Returns whether a step may begin during a cancellation. If so, records that.</summary>
    public bool Admit(HistoryKind kind, string name)
    {
        if (kind is not (HistoryKind.Step or HistoryKind.Call) || run.Cancellation.IsAbandoned)
        {
            return false;
        }

        var marker = $"{Marker}{++_candidates}";
        var isAdmitted = run.Cursor.Next is null
            ? flow.Turn.CanAddCleanup
                && MayStart(name, History.Count, run.Scheduler.Continuations, run.Cursor.Inputs)
            : run.Cursor.TrySeekChange(marker) && run.Cursor.Next is not null;
        if (isAdmitted)
        {
            run.Begin(HistoryKind.Change, marker);
        }

        return isAdmitted;
    }

    /// <summary>Returns the numbers of the steps that clean up, and have begun but not started.</summary>
    public IEnumerable<long> FindReady() =>
        run
            .Open.Ready.Where(step =>
                MayStart(step.Item.Name, step.Position, step.Continuation, step.InputsAtStart)
            )
            .Select(step => step.Number);

    private bool MayStart(string name, int position, int continuation, int inputs)
    {
        if (flow.Turn.Behaviors.CancelOnlyAtWaits || IsCleanup(name, position, continuation))
        {
            return true;
        }

        if (
            run.Compensations.InputsAtLastAdd < inputs
            && History[InputBefore(position)].Kind == HistoryKind.Completed
        )
        {
            flow.Turn.Behaviors.Traps.Report(
                nameof(Behaviors.CancelOnlyAtWaits),
                $"The cancelled workflow '{flow.Id}' of '{flow.Function}' skipped the step '{name}'. If "
                    + "the code adds a compensation only after that step, the earlier steps are not undone.",
                "call OnFailure directly after the step that it undoes, or set "
                    + "'Waverless:Compatibility:CancelOnlyAtWaits' to 'true'"
            );
        }

        return false;
    }

    // Steps that begin together, as for Task.WhenAll, share the decision.
    private bool IsCleanup(string name, int position, int continuation)
    {
        if (_replayed > ReplayedItemsMax)
        {
            // In doubt, the step runs. Trials for each branch of a fan-out would take quadratic time.
            return _verdicts.GetValueOrDefault(name, true);
        }

        if (_last.Continuation != continuation)
        {
            _last = (continuation, Search(name, new(position, continuation, [])) || _isStuck);
        }

        _verdicts[name] = _last.IsCleanup || _verdicts.GetValueOrDefault(name);
        return _last.IsCleanup;
    }

    /// <summary>Tries an exception in each step that has led to a new step, the latest first.</summary>
    private bool Search(string name, TrialPoint next)
    {
        List<int> since = [];
        var (input, tried) = (InputBefore(next.Position), 0);
        while (input > 0 && !_isStuck && (tried < NearSteps || _replayedFar < ReplayedItemsMax))
        {
            var item = History[input];
            var begun = History.FindLastIndex(
                input,
                one => one.IsStep && (item.Step == 0 || one.Step == item.Step)
            );
            if (begun < 0)
            {
                break;
            }

            var cause = InputBefore(begun);
            if (since is [] || !History[begun - 1].IsCleanupMarker)
            {
                tried++;
                var (end, hasEnded) = (
                    new TrialPoint(input, null, since),
                    item.Kind != HistoryKind.Cancelled
                );

                // Task.WhenAny hides the exception of a task, but not that of the call that creates the
                // task. A timeout is the call that is least likely to be in another method.
                var pause = History.FindIndex(
                    cause + 1,
                    one => !one.IsStep || one.Kind == HistoryKind.Sleep
                );
                var start = end with { Position = History[pause].IsStep ? pause : begun };
                if (
                    (hasEnded && Guards(end, out _))
                    || Guards(start, out var isHidden)
                    || (hasEnded && isHidden && Guards(end with { FollowsCaller = true }, out _))
                )
                {
                    return true;
                }
            }

            since.Add(input = cause);
        }

        return false;

        // Unlike most catch blocks, a finally block runs for both kinds of exception.
        bool Guards(TrialPoint point, out bool isHidden)
        {
            isHidden = false;
            if (_unguarded.Contains((point.Position, point.FollowsCaller)))
            {
                return false;
            }

            var skips = Skips(point, false, out var trial);
            isHidden =
                History[point.Position].IsStep
                && trial.HasUnrelatedSteps
                && !_unguarded.Contains((input, true));
            if (!trial.MayCleanUp && !isHidden)
            {
                _unguarded.Add((point.Position, point.FollowsCaller));
            }

            return skips && Skips(point, true, out _);
        }

        bool Skips(TrialPoint point, bool isCancellation, out TrialRun trial) =>
            Try(point, isCancellation, out trial) is [_, ..] earlier
            && trial.MayCleanUp
            && !trial.IsUnrelated(name)
            && Try(next, isCancellation, out _) is { } later
            && (later is [] || !point.FollowsCaller)
            && (
                earlier.Count(one => one == name) > later.Count(one => one == name)
                || (earlier.Count > later.Count && !History[point.Position].IsStep)
            );

        List<string>? Try(TrialPoint point, bool isCancellation, out TrialRun trial)
        {
            (tried > NearSteps ? ref _replayedFar : ref _replayed) += point.Position;
            trial = new TrialRun(History, point, isCancellation);
            var steps = _isStuck
                ? null
                : trial.Run(flow.Turn.Fork(History[..point.Position], trial));
            _isStuck |= trial.IsStuck;
            return steps;
        }
    }

    private int InputBefore(int position) =>
        History.FindLastIndex(position - 1, item => !item.IsStep);
}
