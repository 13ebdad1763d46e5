using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Waverless.Workflows;

/// <content>
/// Handles the cancellation of a workflow. No new steps start. Cancellation waits for the results of
/// running steps and calls, so that the workflow can compensate for them.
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
    private bool _readsToken;

    // Cancelled steps whose exceptions are still pending. The exceptions are delayed while the
    // workflow waits for running function calls. Null if no cancellation is pending.
    private List<OpenStep>? _stopped;

    public CancellationToken Cancellation => _cancellation.Token;

    /// <summary>
    /// Whether the workflow can still be cancelled. False if it was already cancelled, is running its
    /// compensations, or has ended.
    /// </summary>
    public bool CanBeCancelled => !_isCancelRequested && _compensationCause is null && !HasEnded;

    /// <summary>Whether a cancellation waits for running steps and calls.</summary>
    public bool IsCancelling => _stopped is not null;

    /// <summary>
    /// Whether the calling code continues as if the workflow had not been cancelled. Code that reads the
    /// token decides for itself, and histories of earlier releases contain the steps that followed.
    /// </summary>
    private bool HasMissedCancellation =>
        _scheduler.HasMissedCancellation
        && !_readsToken
        && !Serializer.IsPlain
        && _compensationCause is null;

    /// <summary>Returns <see cref="Cancellation"/> to the workflow's code or to a step.</summary>
    public CancellationToken ReadToken()
    {
        if (IsCurrent)
        {
            _readsToken = true;
        }

        return Cancellation;
    }

    /// <param name="abandonsCalls">Whether to stop waiting for the results of running calls.</param>
    /// <param name="running">Numbers of the steps whose code was running, separated by commas.</param>
    private void RequestCancellation(bool abandonsCalls, string? running = null)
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
        var awaited = running
            ?.Split(',')
            .Select(number => long.Parse(number, CultureInfo.InvariantCulture))
            .ToHashSet();
        foreach (var step in _open.Values.ToList())
        {
            if (
                abandonsCalls
                || !(step.Item.Kind == HistoryKind.Call || awaited?.Contains(step.Number) == true)
            )
            {
                Close(step);
                _stopped.Add(step);
            }
        }
    }

    /// <summary>Returns whether cancellation prevents a step of this kind from starting.</summary>
    /// <remarks>
    /// Cancellation lets writes, change markers and version markers run. The workflow does not await
    /// these steps, so it would not notice if they were skipped. There is one exception: a
    /// cancellation that abandons the running calls also stops writes.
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
            Continue(() => step.Cancel(CancellationToken.None));
        }
    }

    /// <summary>
    /// Skips the next history item if it is an <see cref="HistoryKind.Abandoned"/> marker. Returns
    /// true if a marker was skipped.
    /// </summary>
    /// <remarks>
    /// If a workflow's code no longer matches its history, cancelling the workflow replaces the rest
    /// of the history with this marker.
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
