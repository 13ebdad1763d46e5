using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.ExceptionServices;

namespace Waverless.Workflows;

/// <summary>The place at which a trial run throws its exception.</summary>
/// <param name="Position">Number of history items that the trial replays first.</param>
/// <param name="Continuation">
/// Continuation of the code whose new steps fail. Null to fail the step of the item at the position.
/// </param>
/// <param name="Since">Positions of the later inputs whose steps the code must repeat.</param>
internal sealed record TrialPoint(int Position, int? Continuation, List<int> Since)
{
    /// <summary>Whether to follow the caller of a method whose exception does not reach it.</summary>
    public bool FollowsCaller { get; init; }
}

/// <summary>
/// Replays a workflow up to a point, throws an exception there, and collects the steps that the code begins
/// while it handles the exception. These steps fail too. A trial runs and stores no step.
/// </summary>
internal sealed class TrialRun(List<HistoryItem> history, TrialPoint point, bool isCancellation)
{
    private static readonly TimeSpan RunTimeout = TimeSpan.FromSeconds(5);

    // Set in the methods that the exception has reached, and in the methods that they call.
    private readonly AsyncLocal<bool> _isHandling = new();
    private readonly List<string> _steps = [];
    private readonly List<HistoryItem> _recorded =
    [
        .. point
            .Since.Order()
            .SelectMany(input => history.Skip(input + 1).TakeWhile(item => item.IsStep)),
    ];
    private readonly HashSet<string> _unrelated = [];
    private int _begun;
    private int _repeated;
    private int _failures;
    private int _thrownIn;
    private bool _isInCaller;
    private bool? _mayBeInFinally;
    private volatile bool _isStuck;

    /// <summary>Whether the code has blocked or looped until the timeout.</summary>
    public bool IsStuck => _isStuck;

    /// <summary>Whether the exception has led to a step that may be in a <c>finally</c> block.</summary>
    public bool MayCleanUp => _mayBeInFinally == true;

    /// <summary>Whether code that has not received the exception began a step.</summary>
    public bool HasUnrelatedSteps => _unrelated.Count > 0;

    /// <summary>Whether the trial has left the recorded history.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Returns whether only another branch, such as one behind a semaphore, began a step.</summary>
    public bool IsUnrelated(string name) => _unrelated.Contains(name) && !_steps.Contains(name);

    /// <summary>Returns the names of the steps. Null if the code takes another path or loops.</summary>
    public List<string>? Run(WorkflowRun run)
    {
        // The code takes a path that it has never taken, and may not return from there.
        List<string>? steps = null;
        var thread = new Thread(() => steps = Replay(run)) { IsBackground = true };
        thread.Start();
        _isStuck = !thread.Join(RunTimeout);
        return _isStuck ? null : steps;
    }

    /// <summary>Throws if the point is the start of the step that the code is about to begin.</summary>
    public void ThrowAtPoint(WorkflowRun run)
    {
        if (
            !HasBegun
            && run.Cursor.Next is null
            && point.Continuation is null
            && history[point.Position].IsStep
        )
        {
            HasBegun = true;
            throw NewFailure();
        }
    }

    /// <summary>Returns false if no calling method awaits in a catch or finally block.</summary>
    /// <remarks>For such a block, the C# compiler keeps the exception in a field of type object.</remarks>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "True without metadata.")]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "True without metadata.")]
    private static bool MayBeInFinally()
    {
        const BindingFlags All =
            BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        List<FieldInfo> fields = [];
        foreach (var frame in new StackTrace().GetFrames())
        {
            if (
                frame.GetMethod()?.DeclaringType is { } type
                && type.Assembly != typeof(TrialRun).Assembly
            )
            {
                fields.AddRange(type.GetFields(All));
            }
        }

        return !fields.Exists(one => one.Name == "<>1__state")
            || fields.Exists(one => one.Name is ['<', '>', ..] && one.FieldType == typeof(object));
    }

    private List<string>? Replay(WorkflowRun run)
    {
        void OnThrown(object? sender, FirstChanceExceptionEventArgs thrown)
        {
            if (run.IsCurrent && HasBegun)
            {
                (_isHandling.Value, _thrownIn) = (true, run.Scheduler.Continuations);
                if (_isStuck)
                {
                    // A loop that catches every exception cannot be ended, only suspended.
                    AppDomain.CurrentDomain.FirstChanceException -= OnThrown;
                    Thread.CurrentThread.Join();
                }
            }
        }

        AppDomain.CurrentDomain.FirstChanceException += OnThrown;
        try
        {
            run.Advance();
            if (!HasBegun && point.Continuation is null && FindFailing(run) is { } step)
            {
                run.Scheduler.Run(() => Fail(run, step));
            }
        }
        catch (Exception)
        {
            // An 'async void' method or a callback of the token has thrown.
            return null;
        }
        finally
        {
            AppDomain.CurrentDomain.FirstChanceException -= OnThrown;
        }

        return _repeated >= point.Since.Count && _failures <= WorkflowLimits.CompensationStepsMax
            ? _steps
            : null;
    }

    /// <summary>Returns a step in place of the code's new step. Null while the history applies.</summary>
    public OpenStep? Intercept(WorkflowRun run, HistoryKind kind, string name)
    {
        if (run.Cursor.Next is not null)
        {
            return null;
        }

        if (_isStuck || ++_begun > 2 * WorkflowLimits.StepsMax)
        {
            // Ends a loop that does not await its steps.
            throw NewFailure();
        }

        var step = OpenStep.Unrecorded(kind);
        if (step.Item.IsInstant)
        {
            return step;
        }

        ThrowAtPoint(run);
        var isAtPoint = run.Scheduler.Continuations == point.Continuation;

        // A caller resumes in the same continuation, and a branch behind a semaphore in a later one.
        _isInCaller |=
            point.FollowsCaller && _thrownIn == run.Scheduler.Continuations && !_isHandling.Value;
        if (_isHandling.Value || _isInCaller)
        {
            _mayBeInFinally ??= MayBeInFinally();
            Handle(run, step, name);
        }
        else if (isAtPoint && kind == HistoryKind.Sleep)
        {
            HasBegun = true;
            throw NewFailure();
        }
        else if (isAtPoint)
        {
            Fail(run, step);
        }
        else if (HasBegun)
        {
            _unrelated.Add(name);
        }

        return HasBegun ? step : null;
    }

    private OpenStep? FindFailing(WorkflowRun run) =>
        history[point.Position] is { Kind: HistoryKind.Raised } raised
            ? run.Open.FindWaitingStep(raised.Name)
            : run.Open.Find(history[point.Position].Step);

    private void Handle(WorkflowRun run, OpenStep step, string name)
    {
        var begun = _recorded.Find(item => item.Kind == step.Item.Kind && item.Name == name);
        if (begun is not null && _steps is [] && OutcomeOf(begun) is { } outcome)
        {
            _recorded.Remove(begun);
            _repeated++;
            run.Scheduler.Post(_ => TurnScheduler.Continue(() => step.End(outcome)), null);
            return;
        }

        if (!step.IsWait)
        {
            _steps.Add(name);
        }

        Fail(run, step);
    }

    private HistoryItem? OutcomeOf(HistoryItem step) =>
        history.FindLast(item =>
            item.Step == step.Step
            && (
                item.Kind is HistoryKind.Completed or HistoryKind.Failed
                || (item.Kind, step.Kind) is (HistoryKind.Fired, HistoryKind.Sleep)
            )
        );

    private void Fail(WorkflowRun run, OpenStep step)
    {
        HasBegun = true;
        if (++_failures > WorkflowLimits.CompensationStepsMax)
        {
            return;
        }

        run.Scheduler.Post(
            _ =>
            {
                if (isCancellation)
                {
                    run.Cancellation.CancelToken();
                }

                TurnScheduler.Continue(() => step.Fail(NewFailure()));
            },
            null
        );
    }

    private Exception NewFailure() =>
        isCancellation
            ? new OperationCanceledException(OpenStep.CancelledText)
            : new ThreadInterruptedException(OpenStep.CancelledText);
}
