using System.Diagnostics.CodeAnalysis;

namespace Waverless.Workflows;

/// <content>
/// Handles the cancellation of a workflow. Functions that the workflow has already called cannot be
/// stopped. The cancellation therefore waits for their results, so that the workflow's code can add
/// compensations for these calls. No new steps start in the meantime.
/// </content>
[SuppressMessage(
    "Design",
    "CA1001:Types that own disposable fields should be disposable",
    Justification = "The token source has neither a timer nor linked tokens."
)]
internal sealed partial class WorkflowRun
{
    private readonly CancellationTokenSource _cancellation = new();
    private bool _isCancelRequested;
    private bool _isAbandoned;

    // Steps that were cancelled. They throw their cancellation exception only after all running
    // calls have ended. Null if no cancellation is pending.
    private List<OpenStep>? _stopped;

    public CancellationToken Cancellation => _cancellation.Token;

    /// <summary>
    /// Whether the workflow can still be cancelled. False if it was already cancelled, is running its
    /// compensations, or has ended.
    /// </summary>
    public bool CanBeCancelled => !_isCancelRequested && _undoing is null && !IsOver;

    /// <param name="abandonsCalls">Whether to stop waiting for the results of running calls.</param>
    private void RequestCancellation(bool abandonsCalls)
    {
        if (CanBeCancelled)
        {
            _isCancelRequested = true;
            _stopped = [];
        }

        if (_stopped is null)
        {
            return;
        }

        _isAbandoned |= abandonsCalls;
        foreach (var step in _open.Values.ToList())
        {
            if (abandonsCalls || step.Item.Kind != HistoryKind.Call)
            {
                _open.Remove(step.Number);
                _stopped.Add(step);
            }
        }

        _ready.Clear();
    }

    /// <summary>
    /// Returns whether a step of this kind must not start while the workflow is being cancelled.
    /// Version markers, change markers and writes still run, because the workflow's code does not
    /// await them and would not notice if they were skipped. Writes are skipped only if the
    /// cancellation does not wait for running calls.
    /// </summary>
    private bool IsStopped(HistoryKind kind) =>
        kind switch
        {
            HistoryKind.Change or HistoryKind.Version => false,
            HistoryKind.Write => _isAbandoned,
            _ => true,
        };

    private void Cancel()
    {
        var steps = _stopped!;
        _stopped = null;
        IsCancelled = true;
        _cancellation.Cancel();
        foreach (var step in steps)
        {
            Continue(step.Cancel);
        }
    }

    /// <summary>
    /// Skips the next history item if its kind is <see cref="HistoryKind.Abandoned"/>, and returns
    /// whether it was skipped. Such an item replaces the rest of the history when a workflow is
    /// cancelled while its code does not match its history.
    /// </summary>
    private bool PassAbandoned()
    {
        var isAbandoned = history.ElementAtOrDefault(_at)?.Kind == HistoryKind.Abandoned;
        if (isAbandoned)
        {
            Pass();
        }

        return isAbandoned;
    }
}
