using Waverless.Diagnostics;
using Waverless.Invocations;

namespace Waverless.Workflows;

/// <content>Describes the exceptions of the workflow's code and of its steps.</content>
internal sealed partial class WorkflowRun
{
    // Exceptions that the workflow's code and its compensations have not caught.
    private List<Exception>? _failures;

    /// <summary>Number of characters in the stack traces that this run has processed.</summary>
    public long StackTraceChars { get; private set; }

    /// <summary>
    /// Full text of the exceptions that caused <see cref="Error"/>, except for the cancellation of the
    /// workflow. Null if there are none.
    /// </summary>
    public string? StackTrace =>
        _failures?.FindAll(failure => !IsCancelled || failure is not OperationCanceledException)
            is [_, ..] failures
            ? string.Join("\n--- A compensation failed ---\n", failures.Select(StackTraceOf))
            : null;

    /// <summary>Returns the type and the message of an exception and of its inner exceptions.</summary>
    public static string TextOf(Exception failure) =>
        $"{failure.GetType().Name}: {failure.Message}"
        + (failure.InnerException is { } inner ? $" ---> {TextOf(inner)}" : "");

    /// <summary>
    /// Returns whether the stack trace of an error should be stored: the history has room, and the error
    /// is not a repetition between two retries.
    /// </summary>
    public bool WantsStackTrace(HistoryItem error) =>
        StackTraceChars < WorkflowLimits.StackTraceCharsMax
        && !(
            error.Kind == HistoryKind.Retrying
            && _open.TryGetValue(error.Step, out var step)
            && step.LastError.Span.SequenceEqual(error.Data.Span)
        );

    /// <summary>Keeps an exception for <see cref="StackTrace"/>. Returns its error message.</summary>
    private string Record(Exception failure)
    {
        (_failures ??= []).Add(failure);
        return
            failure
                is StepFailedException
                    or InvocationRefusedException
                    or OperationCanceledException
            ? failure.Message
            : TextOf(failure);
    }

    private static string StackTraceOf(Exception failure) =>
        (failure as StepFailedException ?? failure.GetBaseException())
            is StepFailedException { StepStackTrace: { } trace } step
            ? $"{trace}\n--- The workflow awaited '{step.Step}' ---\n{StackTraces.Of(failure)}"
            : StackTraces.Of(failure);
}
