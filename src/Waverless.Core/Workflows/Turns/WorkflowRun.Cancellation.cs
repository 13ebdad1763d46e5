using System.Diagnostics.CodeAnalysis;

namespace Waverless.Workflows;

/// <content>
/// Cancels the code. Called functions cannot be stopped, so the code first receives their results and can
/// add their compensations. Meanwhile, it begins no further steps.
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

    // Steps that throw after the last running call ends. Null if no cancellation is pending.
    private List<OpenStep>? _stopped;

    public CancellationToken Cancellation => _cancellation.Token;

    /// <summary>Whether a cancellation has an effect. Compensations cannot be cancelled.</summary>
    public bool CanBeCancelled => !_isCancelRequested && _undoing is null && !IsOver;

    /// <param name="abandonsCalls">Whether the results of calls are no longer expected.</param>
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
    /// Returns whether a step must not begin while a cancellation is pending. The code does not wait for
    /// writes and markers, so it could not detect that they are missing.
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
    /// Skips the next item if the history was truncated at that item. Returns whether the item was skipped.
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
