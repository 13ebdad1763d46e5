using Waverless.Diagnostics;
using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>The exceptions that the code of a workflow and its compensations have not caught.</summary>
internal sealed class RunFailures
{
    private readonly List<Exception> _failures = [];

    /// <summary>Number of the step whose failure has left the code. Null if the cause is another.</summary>
    public long? FailedStep => _failures is [var first, ..] ? StepFailureIn(first)?.Number : null;

    /// <summary>Returns the type and the message of an exception and of its inner exceptions.</summary>
    public static string TextOf(Exception failure) =>
        $"{failure.GetType().Name}: {failure.Message}"
        + (failure.InnerException is { } inner ? $" ---> {TextOf(inner)}" : "");

    /// <summary>
    /// Returns the full text of the exceptions, except for the workflow's cancellation. Null for none.
    /// </summary>
    public string? GetStackTrace(bool isCancelled) =>
        _failures.FindAll(failure => !isCancelled || failure is not OperationCanceledException)
            is [_, ..] failures
            ? string.Join("\n--- A compensation failed ---\n", failures.Select(StackTraceOf))
            : null;

    /// <summary>Adds an exception and returns its error message.</summary>
    public string Record(Exception failure)
    {
        _failures.Add(failure);
        return
            failure
                is StepFailedException
                    or InvocationRefusedException
                    or OperationCanceledException
                    or MissingResultException
            ? failure.Message
            : TextOf(failure);
    }

    private static StepFailedException? StepFailureIn(Exception failure) =>
        failure as StepFailedException ?? failure.GetBaseException() as StepFailedException;

    private static string StackTraceOf(Exception failure) =>
        StepFailureIn(failure) is { StepStackTrace: { } trace } step
            ? $"{trace}\n--- The workflow awaited '{step.Step}' ---\n{StackTraces.Of(failure)}"
            : StackTraces.Of(failure);
}
