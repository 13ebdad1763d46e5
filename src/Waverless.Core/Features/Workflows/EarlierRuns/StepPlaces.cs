namespace Waverless.Workflows;

/// <summary>Judges the steps of cancelled workflows and lost branches by their places in the code.</summary>
/// <remarks>Stack traces are slow, so a trial supplies those of earlier steps outside of races.</remarks>
internal sealed class StepPlaces(InferredRun run)
{
    private (int Position, int Count) _refused;
    private HashSet<string>? _normal;

    /// <summary>Number of steps that were refused since the last history item.</summary>
    public int Refused => _refused.Position == run.Cursor.Position ? _refused.Count : 0;

    public bool HasRefused => _refused.Count > 0;

    public bool IsAvailable => CodeFrame.IsAvailable && run.Cleanup.CreateTrial is not null;

    private TrialRun Uncancelled =>
        field ??= new(
            run,
            run.History.TakeWhile(item =>
                    item.Kind is not (HistoryKind.Cancelled or HistoryKind.Abandoned)
                )
                .Count(),
            TrialRun.Uncancelled
        );

    private Dictionary<long, StepOrigin> Earlier =>
        field ??= Uncancelled.Run.Cleanup.Begun.ToDictionary(one => run.History[one.Position].Step);

    private Dictionary<string, bool> Swallowed => field ??= [];

    private Dictionary<(string Place, Branch? Lost), bool> Rethrown => field ??= [];

    /// <summary>Returns whether a step that was open at the cancellation is clean-up.</summary>
    public bool IsUnderWay(long step) =>
        IsAvailable
        && run.Open.Find(step) is { IsDropped: false } open
        && (open.Origin ?? Earlier.GetValueOrDefault(step)) is { } origin
        && IsCleanup(origin) == true;

    /// <summary>Returns whether a step is in <c>finally</c>, or in a <c>catch</c> that rethrows.</summary>
    /// <returns>Null if a caller is unknown, or if an imprecise position could hide the block.</returns>
    /// <remarks>Blocks around a lost branch do not count, so a race in a block still stops.</remarks>
    public bool? IsCleanup(StepOrigin step)
    {
        if (step.IsDeclared)
        {
            return true;
        }

        if (!IsAvailable)
        {
            return null;
        }

        var lost = step.Branch?.Lost;
        var (frames, isComplete) = FindCallers(step, lost, isCertain: true);
        return IsInFinally(step, frames)
            || (!isComplete && IsAwaitedInFinally(step, lost))
            || PrecedesRethrow(step, lost)
                ? true
            : isComplete
            && frames.TrueForAll(frame =>
                frame is { IsCSharp: true, Offset: > 0 }
                && (frame.IsExact || step.Key.Kind == HistoryKind.Write || !frame.HasFinally())
            )
                ? false
            : null;
    }

    /// <summary>Returns whether a <c>finally</c> block of a lost branch awaits after a step.</summary>
    public bool HasFinally(StepOrigin step) =>
        IsAvailable
        && FindCallers(step, step.Branch?.Lost).Frames.Exists(frame => frame.HasFinally());

    /// <summary>Returns whether code has swallowed the cancellation, and returns to its work.</summary>
    public bool Refuses(StepOrigin step)
    {
        var refuses = run.Cursor.Next is { } next
            ? !next.IsStep || next.Cleanup > 0 || next.RefusedBefore != Refused
            : IsAvailable && !step.IsDeclared && IsWork(step);
        _refused = refuses ? (run.Cursor.Position, Refused + 1) : _refused;
        return refuses;
    }

    // Unoptimized code reports the offset 0 in a finally block without await.
    private bool IsInFinally(StepOrigin step, List<CodeFrame> frames) =>
        frames.Exists(frame =>
            frame.IsInFinally()
            || frame.EntersFinally(
                step.Key.Kind == HistoryKind.Write,
                step.WithCauses().SelectMany(one => FramesOf(one, step.Branch?.Lost))
            )
            || (step.Key.Kind == HistoryKind.Write && frame.Offset == 0)
        );

    /// <summary>Returns whether a step shares the block of the branch that has resumed it.</summary>
    /// <remarks>The await alone proves nothing, because the block can await earlier work.</remarks>
    private bool IsAwaitedInFinally(StepOrigin step, Branch? lost) =>
        FindCallers(step, lost)
            .Frames.Exists(frame =>
                frame.IsInFinally()
                && run.Cleanup.Awaits.AwaitsOf(step).Exists(one => frame.IsAt(one))
            );

    private bool PrecedesRethrow(StepOrigin step, Branch? lost)
    {
        var frames = FindCallers(step, lost).Frames;
        var key = (string.Concat(frames), lost);
        if (
            !Rethrown.TryGetValue(key, out var isRethrown)
            && frames.Exists(frame => frame.FollowsTry())
        )
        {
            Rethrown[key] = isRethrown =
                TrialRun.Rethrows(run, step, lost)
                ?? frames.Exists(frame => frame.PrecedesRethrow());
        }

        return isRethrown;
    }

    private bool IsWork(StepOrigin step)
    {
        if (step.Frames is [] || IsInFinally(step, FindCallers(step).Frames))
        {
            return false;
        }

        var place = PlaceOf(step);
        if (!Swallowed.TryGetValue(place, out var isSwallowed))
        {
            Swallowed[place] = isSwallowed = run.Cleanup.FollowsSwallowedException(step);
        }

        // The handler of an endless loop must not run again for each refusal.
        return isSwallowed
            && (
                (_normal ??= FindNormalPlaces()).Contains(place)
                || (Refused > 0 && step.Cause is { } cause && HasPassed(cause, place))
            );
    }

    private bool HasPassed(StepOrigin last, string place) =>
        last.WithCauses()
            .TakeWhile(one => one.Frames is not null)
            .Any(one => PlaceOf(one) == place);

    /// <summary>Returns the places of the steps that an uncancelled run requests before it throws.</summary>
    /// <remarks>
    /// The set has each prefix of a step's frames, so that a place matches however many callers it lists.
    /// For example, the frames A, B and C add A, AB and ABC.
    /// </remarks>
    private HashSet<string> FindNormalPlaces() =>
        [
            .. Uncancelled
                .Succeed()
                .Take(Uncancelled.StepsBeforeException)
                .Select(step => FindCallers(step).Frames)
                .SelectMany(frames =>
                    frames.Select((_, last) => string.Concat(frames.Take(last + 1)))
                ),
        ];

    /// <summary>Returns whether the cause of a step has won a race of the step's own branch.</summary>
    private bool FollowsRace(StepOrigin step) =>
        step.Cause?.Branch?.WithParents()
            .Any(one =>
                one.IsInRace
                && one.Parent == step.Branch
                && one.Lost != one
                && run.Branches.Tasks[one.Number] is { IsCompleted: true }
            ) == true;

    private CodeFrame[] FramesOf(StepOrigin step, Branch? branch) =>
        branch is not null && step.Branch?.WithParents().Contains(branch) != true
            ? []
            : step.Frames
                ?? Earlier.GetValueOrDefault(run.History[step.Position].Step)?.Frames
                ?? [];

    private string PlaceOf(StepOrigin step) => string.Concat(FindCallers(step).Frames);

    /// <summary>Returns a step's callers. Those of a resumed method come from its earlier steps.</summary>
    /// <param name="step">The step.</param>
    /// <param name="root">The branch at whose start the callers end. Null for the whole code.</param>
    /// <param name="isCertain">Whether to stop at a method that another branch has resumed.</param>
    private (List<CodeFrame> Frames, bool IsComplete) FindCallers(
        StepOrigin step,
        Branch? root = null,
        bool isCertain = false
    )
    {
        var (callers, branch) = (new List<CodeFrame>(), step.Branch);
        foreach (var one in step.WithCauses())
        {
            var frames = FramesOf(one, branch);
            var known = Array.FindIndex(
                frames,
                frame => frame.Type == callers.LastOrDefault().Type
            );
            foreach (var frame in one == step || known >= 0 ? frames[(known + 1)..] : [])
            {
                if (!frame.IsRoot)
                {
                    callers.Add(frame);
                }
                else if (branch == root || (branch?.Parent is null && run.Cancellation.IsStrict))
                {
                    return (callers, true);
                }
                else
                {
                    branch = branch?.Parent;
                }
            }

            if (isCertain && one.IsIndirect && !FollowsRace(one))
            {
                break;
            }
        }

        // The type of a branch's task names the outermost method of the branch.
        var task = root is { IsInRace: true } ? run.Branches.Tasks[root.Number] : null;
        return (
            callers,
            task?.GetType().GenericTypeArguments is [.., var method]
                && method == callers.LastOrDefault().Type
        );
    }
}
