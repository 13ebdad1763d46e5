using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Waverless.Workflows;

/// <summary>
/// Handles the cancellation of a workflow. No new steps start. Cancellation waits for the results of
/// running steps and calls, so that the workflow can compensate for them.
/// </summary>
[SuppressMessage(
    "Design",
    "CA1001:Types that own disposable fields should be disposable",
    Justification = "The token source has neither a timer nor linked tokens."
)]
internal sealed class WorkflowCancellation(OpenSteps open)
{
    private readonly CancellationTokenSource _cancellation = new();
    private bool _isAbandoned;

    // Cancelled steps whose exceptions are still pending. The exceptions are delayed while the
    // workflow waits for running function calls. Null if no cancellation is pending.
    private List<OpenStep>? _stopped;

    public CancellationToken Token => _cancellation.Token;

    /// <inheritdoc cref="StartRules.IsStrict"/>
    public bool IsStrict { get; set; }

    public bool IsRequested { get; private set; }

    /// <summary>Whether a cancellation waits for running steps and calls.</summary>
    public bool IsPending => _stopped is not null;

    /// <summary>Whether the cancellation has reached the workflow's code.</summary>
    public bool IsDelivered { get; private set; }

    /// <summary>Returns whether code that has returned still ends as cancelled.</summary>
    /// <remarks>A child that has done all its work succeeds, so that its parent can compensate.</remarks>
    public bool DiscardsResult(bool isChild) =>
        IsStrict && IsRequested && !(isChild && _stopped is []);

    public void Request() => (IsRequested, _stopped) = (true, []);

    /// <summary>Closes the open steps that a pending cancellation does not wait for.</summary>
    /// <param name="abandonsCalls">Whether to stop waiting for the results of running calls.</param>
    /// <param name="running">Numbers of the steps that may finish, separated by commas.</param>
    public void StopSteps(bool abandonsCalls, string? running = null)
    {
        if (_stopped is null)
        {
            return;
        }

        _isAbandoned |= abandonsCalls;
        var awaited = running
            ?.Split(',')
            .Select(number => long.Parse(number, CultureInfo.InvariantCulture))
            .ToHashSet();
        foreach (var step in open.All.ToList())
        {
            if (IsStrict && !abandonsCalls && step is not { IsWait: true, IsCleanup: false })
            {
                open.Stop(step);
            }
            else if (
                abandonsCalls
                || !(step.Item.Kind == HistoryKind.Call || awaited?.Contains(step.Number) == true)
            )
            {
                Stop(step);
            }
        }
    }

    /// <summary>Closes a step. The step throws when the pending cancellation is delivered.</summary>
    public void Stop(OpenStep step)
    {
        open.Close(step);
        _stopped!.Add(step);
    }

    /// <summary>Returns a stopped step in place of a new step. Null if the new step may begin.</summary>
    /// <remarks>
    /// Cancellation lets writes, change markers and version markers run. The workflow does not await
    /// these steps, so it would not notice if they were skipped. A write is stopped only if it starts
    /// work, or if the cancellation abandons the running calls.
    /// </remarks>
    public OpenStep? Intercept(HistoryKind kind, bool isWork = false)
    {
        if (
            _stopped is null
            || kind is HistoryKind.Change or HistoryKind.Version
            || (kind == HistoryKind.Write && !_isAbandoned && !isWork)
        )
        {
            return null;
        }

        _stopped.Add(OpenStep.Unrecorded(kind));
        return _stopped[^1];
    }

    /// <summary>Cancels the token and the stopped steps.</summary>
    public void Deliver()
    {
        var steps = _stopped;
        _stopped = null;
        IsDelivered = true;
        _cancellation.Cancel();
        Throw(steps);
    }

    /// <summary>Called when the code has ended. Returns whether its result must be discarded.</summary>
    /// <param name="isAbandoned">Whether the run ends as cancelled, even without an exception.</param>
    public bool End(bool isAbandoned)
    {
        isAbandoned |= _isAbandoned && IsPending;
        IsDelivered |= isAbandoned;
        var steps = _stopped;
        _stopped = null;
        Throw(IsStrict ? steps : null);
        return isAbandoned;
    }

    private static void Throw(List<OpenStep>? steps) =>
        steps?.ForEach(step => TurnScheduler.Continue(() => step.Cancel(CancellationToken.None)));
}
