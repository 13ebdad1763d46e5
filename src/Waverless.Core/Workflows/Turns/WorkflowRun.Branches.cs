namespace Waverless.Workflows;

/// <content>
/// Ends the steps for which the workflow's code no longer waits. This needs no history item, because the
/// code does the same in each replay.
/// </content>
internal sealed partial class WorkflowRun
{
    /// <summary>Number of steps that cancelled branches can begin between two history items.</summary>
    private const int SkippedMax = WorkflowLimits.StepsMax;

    private const string ForeignTokenMessage =
        "A token of a wait was cancelled outside of the workflow's code. Pass only tokens that the "
        + "workflow's own code cancels.";

    private static readonly Comparer<OpenStep> ByDueTime = Comparer<OpenStep>.Create(
        (one, other) => (one.DueMs, one.Number).CompareTo((other.DueMs, other.Number))
    );

    // Token of the branch that the calling code belongs to.
    private readonly AsyncLocal<CancellationToken> _branch = new();

    private readonly SortedSet<OpenStep> _waits = new(ByDueTime);
    private (int Position, int Count) _skipped;

    /// <summary>The open pause or wait that is due first. Waits without a timeout come last.</summary>
    public OpenStep? NextWait => _waits.Min;

    /// <summary>Steps that have ended since the caller last cleared this list.</summary>
    public List<OpenStep> Closed { get; } = [];

    /// <summary>Token of the branch that the calling code belongs to.</summary>
    public CancellationToken Branch => _branch.Value;

    /// <summary>Starts code whose steps, also its later ones, end when a token is cancelled.</summary>
    public T InBranch<T>(Func<T> start, CancellationToken token)
    {
        EnsureCurrent();
        var outer = _branch.Value;
        _branch.Value = token;
        try
        {
            return start();
        }
        finally
        {
            _branch.Value = outer;
        }
    }

    /// <summary>Like <c>Task.WhenAny</c>, but resumes the caller as the end of a step does.</summary>
    /// <remarks>
    /// An asynchronous method ends inside the workflow's synchronization context. From there,
    /// <c>ConfigureAwait(false)</c> would continue on the thread pool.
    /// </remarks>
    public static Task<Task> FirstOf(List<Task> branches)
    {
        var first = new TaskCompletionSource<Task>();
        _ = Task.WhenAny(branches)
            .ContinueWith(
                ended => Continue(() => first.SetFromTask(ended)),
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
        return first.Task;
    }

    /// <summary>Returns a cancelled step for a branch that has lost or was cancelled.</summary>
    private OpenStep Skip(HistoryKind kind, CancellationToken token)
    {
        // A loop that catches every exception would never end, so its step finally stays pending.
        var skipped = new OpenStep(new HistoryItem(kind, 0, 0));
        _skipped = (_position, _skipped.Position == _position ? _skipped.Count + 1 : 1);
        if (_skipped.Count <= SkippedMax)
        {
            // A separate continuation, so that only code that awaits the step receives its exception.
            _scheduler.Post(_ => Continue(() => skipped.Cancel(token)), null);
        }

        return skipped;
    }

    private void DropOnCancellation(OpenStep step, CancellationToken token)
    {
        if (!token.CanBeCanceled)
        {
            return;
        }

        step.Registration = token.Register(() =>
        {
            if (!IsCurrent)
            {
                BlockedReason ??= ForeignTokenMessage;
            }
            else if (IsOpen(step.Number))
            {
                step.IsDropped = true;
                Close(step);
                Continue(() => step.Cancel(token));
            }
        });
    }

    private void Close(OpenStep step)
    {
        _open.Remove(step.Number);
        _ready.Remove(step.Number);
        _waits.Remove(step);
        step.Registration.Unregister();
        Closed.Add(step);
    }

    /// <summary>
    /// Waits for the steps that the code has begun since its last input. They have not started, and would
    /// never run if the workflow ended now.
    /// </summary>
    private Task FinishNewStepsAsync() =>
        _ready.Count == 0
            ? Task.CompletedTask
            : Task.WhenAll(
                _ready
                    .Values.Where(step => step.InputsAtStart == _position - Steps)
                    .Select(step => step.Ended)
            );
}
