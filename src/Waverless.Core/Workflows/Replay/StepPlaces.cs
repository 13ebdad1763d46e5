namespace Waverless.Workflows;

/// <summary>Judges the steps of a cancelled workflow by their places in its code.</summary>
/// <remarks>Stack traces are slow, so a trial supplies those of the steps before the cancellation.</remarks>
internal sealed class StepPlaces(WorkflowRun run)
{
    private (int Position, int Count) _refused;
    private HashSet<string>? _normal;
    private HashSet<string>? _unwinding;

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

    /// <summary>Returns whether a step that was open at the cancellation is clean-up.</summary>
    public bool IsUnderWay(long step) =>
        IsAvailable
        && run.Open.Find(step) is { IsDropped: false }
        && Earlier.TryGetValue(step, out var origin)
        && IsCleanup(origin);

    /// <summary>Returns whether a step is in <c>finally</c>, or in a <c>catch</c> that rethrows.</summary>
    public bool IsCleanup(StepOrigin step)
    {
        if (FramesOf(step, isCertain: true).Any(frame => frame.IsInFinally()))
        {
            return true;
        }

        _unwinding ??= Earlier.Values.Any(one => one.Caught is [_, ..])
            ? [.. Uncancelled.Succeed().Where(one => one.PrecedesRethrow).Select(PlaceOf)]
            : [];
        return _unwinding.Count > 0 && _unwinding.Contains(PlaceOf(step));
    }

    /// <summary>Returns whether code has swallowed the cancellation, and returns to its work.</summary>
    public bool Refuses(StepOrigin step)
    {
        var refuses = run.Cursor.Next is { } next
            ? !next.IsStep || next.Cleanup != -Refused
            : IsAvailable && IsWork(step);
        _refused = refuses ? (run.Cursor.Position, Refused + 1) : _refused;
        return refuses;
    }

    private bool IsWork(StepOrigin step)
    {
        step.Frames = CodeFrame.Capture();
        if (step.Frames is [] || FramesOf(step).Any(frame => frame.IsInFinally()))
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

    /// <summary>Returns the places that need no exception, with any number of their callers.</summary>
    private HashSet<string> FindNormalPlaces() =>
        [
            .. Uncancelled
                .Succeed()
                .Take(Uncancelled.StepsBeforeException)
                .Select(step => FramesOf(step).ToList())
                .SelectMany(frames =>
                    frames.Select((_, last) => string.Concat(frames.Take(last + 1)))
                ),
        ];

    private string PlaceOf(StepOrigin step) => string.Concat(FramesOf(step));

    /// <summary>Returns a step's callers. Those of a resumed method come from its earlier steps.</summary>
    /// <param name="step">The step.</param>
    /// <param name="isCertain">Whether to stop at a method that another branch has resumed.</param>
    private IEnumerable<CodeFrame> FramesOf(StepOrigin step, bool isCertain = false)
    {
        Type? resumed = null;
        foreach (var one in step.WithCauses())
        {
            var frames =
                one.Frames
                ?? Earlier.GetValueOrDefault(run.History[one.Position].Step)?.Frames
                ?? [];
            var known = Array.FindIndex(frames, frame => frame.Type == resumed);
            foreach (var frame in one == step || known >= 0 ? frames[(known + 1)..] : [])
            {
                resumed = frame.Type;
                yield return frame;
            }

            if (isCertain && one.IsIndirect)
            {
                break;
            }
        }
    }
}
