namespace Waverless.Invocations;

/// <summary>Receives the outcome of one run before the caller does, and can replace the result.</summary>
internal interface IOutcomeFilter
{
    /// <summary>The result for the history, if the filter has replaced it.</summary>
    InvocationResult Replaced { get; }

    /// <summary>Waits for the commit or the rollback, and returns the outcome for the caller.</summary>
    /// <param name="run">The run.</param>
    /// <param name="returned">Status with which the function has returned.</param>
    /// <param name="settling">The commit or the rollback.</param>
    ValueTask<FunctionOutcome> FilterAsync(
        InvocationRun run,
        InvocationStatus returned,
        ValueTask<FunctionOutcome> settling
    );
}
