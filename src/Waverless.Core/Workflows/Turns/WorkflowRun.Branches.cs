namespace Waverless.Workflows;

/// <content>
/// Ends the steps for which the workflow's code no longer waits. This needs no history item, because the
/// code does the same in each replay.
/// </content>
internal sealed partial class WorkflowRun
{
    private const string ForeignTokenMessage =
        "A token of a wait was cancelled outside of the workflow's code. Pass only tokens that the "
        + "workflow's own code cancels.";

    // Token of the branch that the calling code belongs to.
    private readonly AsyncLocal<CancellationToken> _branch = new();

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
