namespace Waverless.Workflows;

/// <summary>Settings of a step. Immutable.</summary>
public sealed record StepOptions
{
    /// <summary>
    /// Maximum number of attempts, including the first. The function's retry settings determine the delays
    /// between attempts.
    /// </summary>
    /// <value>At least 1. Default: null, for the retry settings of the function.</value>
    public int? Attempts { get; init; }
}
