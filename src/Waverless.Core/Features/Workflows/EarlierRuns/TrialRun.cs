namespace Waverless.Workflows;

/// <summary>Replays part of a history, and shows which steps the code begins after an exception.</summary>
internal sealed class TrialRun
{
    /// <summary>Refuses all requests of cancelled code, as the real run did.</summary>
    public const int AllRequests = int.MaxValue;

    /// <summary>Throws nothing, and captures the callers of all steps.</summary>
    public const int Uncancelled = -1;

    /// <summary>Number of new steps that <see cref="Succeed"/> ends.</summary>
    private const int FutureStepsMax = 256;

    /// <summary>The result of a step that has not run.</summary>
    public static readonly HistoryItem Default = new(HistoryKind.Completed, 0, 0);

    private readonly List<OpenStep> _steps = [];
    private readonly InferredRun _real;
    private readonly int _refused;
    private readonly bool _allowsRest;
    private readonly int _watchedMax;
    private List<StepOrigin>? _future;
    private bool _hasThrown;

    /// <param name="real">The run whose code and history the trial uses.</param>
    /// <param name="position">Number of history items to replay.</param>
    /// <param name="refused">Number of requests of cancelled code that throw after the last input.</param>
    /// <param name="allowsRest">Whether all other steps may begin.</param>
    /// <param name="watchedMax">Number of steps for <see cref="Refuse"/>. 0 for other trials.</param>
    public TrialRun(
        InferredRun real,
        int position,
        int refused,
        bool allowsRest = false,
        int watchedMax = 0
    )
    {
        (_real, _refused, _allowsRest, _watchedMax) = (real, refused, allowsRest, watchedMax);
        Run = real.Cleanup.CreateTrial!(real.History.GetRange(0, position));
        Run.Trial = this;
        Run.Scheduler.Caught = new(capturesFrames: allowsRest);
        Run.Cleanup.CapturesFrames = refused == Uncancelled;
        Run.Advance();
    }

    public InferredRun Run { get; }

    /// <summary>Number of steps of <see cref="Succeed"/> that began before a new exception.</summary>
    public int StepsBeforeException { get; private set; }

    /// <summary>Returns whether the code rethrows an exception if a step and all others succeed.</summary>
    /// <returns>Null if the code cannot continue with default results.</returns>
    public static bool? Rethrows(InferredRun real, StepOrigin step, Branch? lost)
    {
        var trial = new TrialRun(
            real,
            step.Position,
            Math.Max(0, step.Request - 1),
            allowsRest: true
        );
        var tried = trial._steps.Find(one => one.Origin!.Key == step.Key)?.Origin;
        var outer = tried?.Branch?.WithParents().LastOrDefault(one => one.Number == lost?.Number);
        if (tried?.Caught!.Except(outer?.Caught ?? []).ToList() is not [_, ..] caught)
        {
            return tried is null ? null : false;
        }

        // While a handler without await runs, a stack trace shows the position that threw.
        if (tried.Frames!.Any(frame => frame.IsAt(caught[0].Frame) && frame.HasPlainFinally()))
        {
            return true;
        }

        var thrown = trial.Run.Scheduler.Caught!.Count;
        var isConclusive =
            trial.Succeed().Count < FutureStepsMax && trial.Run.Scheduler.Caught.Count == thrown;
        return caught.Exists(one => one.IsRethrown) ? true
            : isConclusive ? false
            : null;
    }

    /// <summary>Refuses the first steps at a position, and returns them with their awaits.</summary>
    public static List<StepOrigin> Refuse(InferredRun real, int position, int count) =>
        new TrialRun(real, position, AllRequests, watchedMax: count)._steps.ConvertAll(step =>
            step.Origin!
        );

    /// <summary>Returns a step that has no effect. Null if the run must refuse the step.</summary>
    public OpenStep? Begin(HistoryKind kind, StepOrigin? origin)
    {
        var step = OpenStep.Unrecorded(kind);
        if (origin is null)
        {
            return step;
        }

        if (_watchedMax > 0)
        {
            if (kind == HistoryKind.Write || _steps.Count == _watchedMax)
            {
                return step;
            }

            origin.Frames = CodeFrame.Capture();
            var stopped = origin.Branch?.Lost is null ? Run.Cancellation.Intercept(kind) : null;
            return Add(stopped ?? Run.Branches.Skip(kind, 0), origin);
        }

        if (
            !_hasThrown
            && origin.Request <= _refused
            && (origin.Request > 0 || !(Run.Cancellation.IsDelivered || _allowsRest))
        )
        {
            return origin.Request > 0 ? null : step;
        }

        if (
            _refused == Uncancelled
                ? origin.Request > 0
                : Run.Scheduler.HasMissedCancellation && !_allowsRest
        )
        {
            return Run.Branches.Skip(kind, 0);
        }

        origin.Frames ??= _allowsRest && origin.Caught is [_, ..] ? CodeFrame.Capture() : null;
        return Add(step, origin);
    }

    /// <summary>Lets all steps succeed, and returns the open steps and the steps that follow.</summary>
    public List<StepOrigin> Succeed()
    {
        if (_future is null)
        {
            _steps.AddRange(Run.Open.All.Where(step => !step.IsDropped));
            var (open, thrown) = (StepsBeforeException = _steps.Count, Run.Scheduler.Caught!.Count);
            Run.Advance(() =>
            {
                for (var index = 0; index < Math.Min(_steps.Count, open + FutureStepsMax); index++)
                {
                    End(_steps[index], Default);
                    StepsBeforeException =
                        Run.Scheduler.Caught.Count == thrown ? _steps.Count : StepsBeforeException;
                }
            });
        }

        return _future ??= _steps.ConvertAll(step => step.Origin!);
    }

    /// <summary>Lets all open steps throw, and counts the steps that follow.</summary>
    public Dictionary<OriginKey, (int All, int Cleanup)> Cancel()
    {
        Dictionary<OriginKey, (int All, int Cleanup)> counts = [];
        Run.Advance(() => counts = ThrowAndCount());
        return counts;
    }

    private OpenStep Add(OpenStep step, StepOrigin origin)
    {
        step.Origin = origin;
        _steps.Add(step);
        Run.Cleanup.Awaits.Watch(step, origin);
        return step;
    }

    private void End(OpenStep step, HistoryItem result)
    {
        Run.Cleanup.Cause = step.Origin;
        Run.Scheduler.RunCancellation(
            () => TurnScheduler.Continue(() => step.End(result)),
            isResult: true
        );
    }

    private Dictionary<OriginKey, (int All, int Cleanup)> ThrowAndCount()
    {
        var (branches, wasCancelled) = (
            Run.Branches.Tasks.Count,
            Run.Cancellation.IsRequested || Run.Losers.HaveAllLost
        );
        _hasThrown = true;
        Run.Scheduler.RunCancellation(() =>
        {
            Run.Cancellation.Deliver();
            Run.Open.All.ToList().ForEach(Run.Losers.Throw);
        });

        var later = _real
            .History.Skip(Run.History.Count)
            .Where(item => item.Kind is HistoryKind.Completed or HistoryKind.Failed)
            .ToLookup(item => item.Step);
        var known = _real
            .Cleanup.Begun.Where(one => one.Position >= Run.History.Count)
            .ToLookup(
                one => one.Key,
                one => later[_real.History[one.Position].Step].FirstOrDefault()
            );
        var counts = new Dictionary<OriginKey, (int All, int Cleanup)>();
        for (var index = 0; index < Math.Min(_steps.Count, WorkflowLimits.StepsMax); index++)
        {
            var step = _steps[index];
            var before = counts.GetValueOrDefault(step.Origin!.Key).All;
            var result = known[step.Origin!.Key].ElementAtOrDefault(before) ?? Default;
            counts[step.Origin!.Key] = (before + 1, 0);
            End(step, result);
        }

        var rethrown = _steps
            .Where(step => step.Origin!.PrecedesRethrow)
            .ToLookup(step => step.Origin!.Key);
        return counts.ToDictionary(
            one => one.Key,
            one => (one.Value.All, IsCleanup(one.Key) ? one.Value.All : rethrown[one.Key].Count())
        );

        // Where the places of steps are unknown, the outcome of the branch also counts, so that no finally
        // block is lost. A branch can fail because of a default result, and WhenAll prefers the failure of
        // a step to the cancellation.
        bool IsCleanup(OriginKey key)
        {
            var branch = key.Branch < branches ? key.Branch : 0;
            return Run.Branches.Tasks[branch] is { IsCompleted: true } code
                && !(branch == 0 && _real.Cancellation.IsRequested && CodeFrame.IsAvailable)
                && _steps.Count <= WorkflowLimits.StepsMax
                && (
                    code.IsCanceled
                    || (
                        key.Kind is HistoryKind.Step or HistoryKind.Call
                        && (
                            branch == 0
                                ? wasCancelled
                                    || code.Exception?.InnerException is StepFailedException
                                : code.IsFaulted
                        )
                    )
                );
        }
    }
}
