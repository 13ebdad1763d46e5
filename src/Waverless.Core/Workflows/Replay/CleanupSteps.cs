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
    /// <summary>Number of earlier steps among which the end of a <c>try</c> block is searched.</summary>
    public const int LookbackMax = 8;

    /// <summary>Number of history items that the trials of one run replay.</summary>
    public const int ReplayedItemsMax = 200_000;

    /// <summary>
    /// Prefix of the change marker that precedes such a step, so that a replay needs no trial.
    /// </summary>
    public const string Marker = "/cleanup ";

    private (int Continuation, bool IsCleanup) _last = (-1, false);
    private readonly Dictionary<string, bool> _verdicts = [];
    private int _candidates;
    private long _replayed;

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
            ? flow.Turn.CanAddCleanup && IsCleanup(name, History.Count, run.Scheduler.Continuations)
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
            .Open.Ready.Where(step => IsCleanup(step.Item.Name, step.Position, step.Continuation))
            .Select(step => step.Number);

    // Steps that begin together, as for Task.WhenAll, share the decision.
    private bool IsCleanup(string name, int position, int continuation)
    {
        if (flow.Turn.Behaviors.CancelOnlyAtWaits)
        {
            return true;
        }

        if (_replayed > ReplayedItemsMax)
        {
            // In doubt, the step runs. Trials for each branch of a fan-out would take quadratic time.
            return _verdicts.GetValueOrDefault(name, true);
        }

        if (_last.Continuation != continuation)
        {
            _last = (
                continuation,
                EarlierPoints(position).Any(point => Skips(point, false) && Skips(point, true))
            );
        }

        _verdicts[name] = _last.IsCleanup || _verdicts.GetValueOrDefault(name);
        return _last.IsCleanup;

        // Unlike most catch blocks, a finally block runs for both kinds of exception.
        bool Skips(TrialPoint point, bool isCancellation) =>
            Try(point, isCancellation, out var trial) is [_, ..] earlier
            && !trial.IsUnrelated(name)
            && Try(new(position, continuation, []), isCancellation, out _) is { } later
            && (
                earlier.Count(one => one == name) > later.Count(one => one == name)
                || (
                    earlier.Count > later.Count && History[point.Position].Kind != HistoryKind.Sleep
                )
            );
    }

    private List<string>? Try(TrialPoint point, bool isCancellation, out TrialRun trial)
    {
        _replayed += point.Position;
        trial = new TrialRun(History, point, isCancellation);
        return trial.Run(flow.Turn.Fork(History[..point.Position], trial));
    }

    /// <summary>Returns the outcomes and pauses that have led to a position, the latest first.</summary>
    private IEnumerable<TrialPoint> EarlierPoints(int position)
    {
        List<int> since = [];
        var (input, tried) = (InputBefore(position), 0);
        while (input > 0 && tried < LookbackMax)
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
                if (item.Kind != HistoryKind.Cancelled)
                {
                    yield return new(input, null, since);
                }

                // Task.WhenAny hides the exception of a task, but not that of the call that sets the timeout.
                var pause = History.FindIndex(
                    cause + 1,
                    one => !one.IsStep || one.Kind == HistoryKind.Sleep
                );
                if (History[pause].IsStep)
                {
                    yield return new(pause, null, since);
                }
            }

            since.Add(input = cause);
        }
    }

    private int InputBefore(int position) =>
        History.FindLastIndex(position - 1, item => !item.IsStep);
}
