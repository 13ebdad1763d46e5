using System.Collections.Immutable;
using Waverless.Flow;

namespace Waverless.Workflows;

/// <summary>Runs the code of a step and returns its result as JSON.</summary>
internal delegate Task<byte[]> StepCode(CancellationToken ct);

/// <summary>A step that the code of a workflow has begun.</summary>
/// <param name="item">History item that records the start of the step.</param>
internal sealed class OpenStep(HistoryItem item)
{
    /// <summary>Error of a workflow that was cancelled.</summary>
    public const string CancelledText = "The workflow was cancelled.";

    public const string ForeignTokenText =
        "A token of a wait was cancelled outside of the workflow's code. Pass only tokens that the "
        + "workflow's own code cancels.";

    private readonly TaskCompletionSource<HistoryItem?> _ended = new();

    public HistoryItem Item => item;

    public long Number => item.Step;

    /// <summary>End of the wait in Unix milliseconds. The maximum value if it has no timeout.</summary>
    public long DueMs => item.DueMs == 0 ? long.MaxValue : item.DueMs;

    /// <summary>Whether the step is a pause or a wait for an event.</summary>
    public bool IsWait => item.Kind is HistoryKind.Sleep or HistoryKind.Wait;

    /// <summary>
    /// Completes when the step has ended. The result is null if the step's delay or timeout elapsed.
    /// </summary>
    public Task<HistoryItem?> Ended => _ended.Task;

    /// <summary>Delegate that the step runs. Null for other kinds of step, such as a call or sleep.</summary>
    public StepCode? Code { get; init; }

    /// <summary>Identifies a step with code across retries.</summary>
    public StepKey Key { get; init; }

    /// <summary>Maximum number of attempts. Null to use the retry settings of the function.</summary>
    public int? AttemptsMax { get; init; }

    /// <summary>Maximum duration of an attempt. Null for the timeout of the function.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Whether the code takes a token, and its result does not count after a timeout.</summary>
    public bool MustEndInTime { get; init; }

    public ImmutableArray<LimitUse> Limits { get; set; } = [];

    /// <summary>The user's delegate. Null after its attributes were read, which a replay omits.</summary>
    public Delegate? Declaration { get; set; }

    /// <summary>Why an attribute's limit is invalid. Null if all are valid.</summary>
    public string? AttributeError { get; private set; }

    /// <summary>Names the limits and costs. Steps with the same text wait in one queue.</summary>
    public string LimitGroup =>
        field ??= string.Join(
            ", ",
            Limits.Select(use =>
                use.Cost == 1 ? $"'{use.Name}'" : $"'{use.Name}' (cost {use.Cost})"
            )
        );

    /// <summary>Whether the step waits for its limits.</summary>
    public bool IsHeld { get; set; }

    /// <summary>Number of retries that did not count as attempts.</summary>
    public int Deferrals { get; set; }

    /// <summary>Counts the conflicts after which the step was repeated beside other steps.</summary>
    public Transactions.Rerun Rerun => field ??= new();

    /// <summary>Ends the step when its branch has lost a race, or when its token is cancelled.</summary>
    public CancellationTokenRegistration Registration { get; set; }

    /// <summary>Whether the workflow's code has stopped waiting for the step.</summary>
    public bool IsDropped { get; set; }

    /// <summary>Whether the step belongs to cancelled code, but stays open until it has an outcome.</summary>
    public bool IsStopping { get; set; }

    /// <summary>Whether the step runs although its workflow is cancelled or its branch has lost.</summary>
    public bool IsCleanup { get; set; } = item.Cleanup > 0;

    /// <summary>Whether a stopping step must still run. Null until a turn has decided.</summary>
    public bool? IsNeeded { get; set; }

    /// <summary>What the run knows about the code that has requested the step.</summary>
    public object? Place { get; set; }

    /// <summary>The work of <c>Compensable</c> that has begun the step. Null if there is none.</summary>
    public CompensableWork? Work { get; set; }

    /// <summary>Whether the result of this step or call can still lead to a compensation.</summary>
    public bool IsCompensable => !IsWait && Work is { IsOpen: true };

    /// <summary>Whether the step's token is cancelled when the step is no longer needed.</summary>
    public bool IsInterruptible { get; set; }

    /// <summary>Whether the step was cancelled before any turn could start or send it.</summary>
    public bool IsWithdrawn { get; set; }

    /// <summary>
    /// Validates the data of an event. Returns an error message, or null if the data is valid. If
    /// this property is null, any data is accepted.
    /// </summary>
    public EventCheck? Validator { get; init; }

    /// <summary>
    /// Validation error of the most recently ignored event. Null if no event was ignored.
    /// </summary>
    public string? IgnoredReason { get; private set; }

    /// <summary>Number of inputs that the workflow's code had received when the step began.</summary>
    public int InputsAtStart { get; set; }

    /// <summary>Number of failed attempts.</summary>
    public int FailedAttempts { get; set; }

    /// <summary>Number of tries with an error, including those that did not count as attempts.</summary>
    public int Errors { get; set; }

    /// <summary>Error of the last failed attempt as UTF-8. Empty if there is none.</summary>
    public ReadOnlyMemory<byte> LastError { get; set; }

    /// <summary>Creates a step that is not part of the history and never runs.</summary>
    public static OpenStep Unrecorded(HistoryKind kind) => new(new HistoryItem(kind, 0, 0));

    /// <summary>
    /// Returns whether an event's data is valid for this waiting step. If not, records the reason.
    /// </summary>
    public bool Accepts(HistoryItem raised, bool isDead = false)
    {
        var reason = Validator?.Invoke(raised.Data, isDead);
        IgnoredReason = reason ?? IgnoredReason;
        return reason is null && !isDead;
    }

    /// <summary>Adds the limits of attributes. A cost in the step's options takes precedence.</summary>
    public void AddLimits(List<LimitUse> declared)
    {
        var given = Limits;
        foreach (var use in declared)
        {
            if (!given.Any(one => one.Name == use.Name))
            {
                AttributeError ??= use.FindError(Limits);
                Limits = Limits.Add(use);
            }
        }
    }

    /// <summary>Continues the code that waits for the step.</summary>
    public void End(HistoryItem? result)
    {
        if (result is { Kind: HistoryKind.Failed } failed)
        {
            var text = System.Text.Encoding.UTF8.GetString(failed.Data.Span);
            _ended.TrySetException(
                new StepFailedException(item.Name, text)
                {
                    StepStackTrace = failed.StackTrace,
                    Number = item.Step,
                }
            );
        }
        else
        {
            _ended.TrySetResult(result);
        }
    }

    /// <summary>
    /// Ends the step, so that the code that awaits it gets an <see cref="OperationCanceledException"/>.
    /// </summary>
    /// <param name="token">Token of the step's branch. If it is not cancelled, the workflow is.</param>
    public void Cancel(CancellationToken token) =>
        _ = token.IsCancellationRequested
            ? _ended.TrySetCanceled(token)
            : _ended.TrySetException(new OperationCanceledException(CancelledText));

    /// <summary>Ends a step that is <see cref="HistoryItem.IsInstant"/>.</summary>
    public void EndInstantly() =>
        End(item.IsRejected ? item with { Kind = HistoryKind.Failed, Type = null } : null);

    public override string ToString()
    {
        var due = DateTimeOffset.FromUnixTimeMilliseconds(item.DueMs);
        return item
            + (item.DueMs == 0 ? "" : $" until {due:yyyy-MM-dd HH:mm:ss} UTC")
            + (IsHeld ? $", held back by the limit {LimitGroup}" : "")
            + (IgnoredReason is null ? "" : $". An unreadable event was ignored: {IgnoredReason}");
    }
}
