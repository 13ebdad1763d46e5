namespace Waverless.Workflows;

/// <summary>
/// Thrown in a workflow when a step, a call or a child workflow has failed and will not be retried. A
/// step can also throw this exception to fail without retries.
/// </summary>
public sealed class StepFailedException : Exception
{
    /// <summary>Creates the exception, for a step that must not be retried.</summary>
    /// <param name="message">Reason for the failure.</param>
    public StepFailedException(string message)
        : base(message) { }

    internal StepFailedException(string step, string message)
        : base(message) => Step = step;

    /// <summary>
    /// Name of the step, or address of the called function. Null if the step itself created the exception.
    /// </summary>
    public string? Step { get; }

    /// <summary>Stack trace of the step's own exception. Null if there is none.</summary>
    internal string? StepStackTrace { get; init; }

    /// <summary>Number of the failed step. Null if code has created the exception.</summary>
    internal long? Number { get; init; }

    /// <summary>Whether the code of the step has returned, and only its result was refused.</summary>
    internal bool HasRun { get; init; }
}
