using System.Diagnostics.CodeAnalysis;

namespace Waverless.Workflows;

/// <content>
/// Handles the cancellation of a workflow. No new steps start, but function calls in progress
/// cannot be stopped. Cancellation waits for their results, so that the workflow can compensate for
/// them.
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
    public bool CanBeCancelled => !_isCancelRequested && _compensationCause is null && !HasEnded;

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

    /// <summary>Returns whether cancellation prevents a step of this kind from starting.</summary>
    /// <remarks>
    /// The workflow does not await writes or markers (change and version items), so it could not
    /// detect that they were skipped. Markers therefore always run. Writes run unless the
    /// cancellation has abandoned the running calls.
    /// </remarks>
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
    /// Skips the next history item if it is an <see cref="HistoryKind.Abandoned"/> marker. Returns
    /// true if a marker was skipped.
    /// </summary>
    /// <remarks>
    /// The marker is written when a workflow is cancelled while its code does not match its
    /// history. It replaces the rest of the history.
    /// </remarks>
    private bool TrySkipAbandoned()
    {
        var isAbandoned = history.ElementAtOrDefault(_position)?.Kind == HistoryKind.Abandoned;
        if (isAbandoned)
        {
            MoveNext();
        }

        return isAbandoned;
    }
}
