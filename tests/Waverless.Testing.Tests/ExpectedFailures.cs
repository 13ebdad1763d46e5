namespace Waverless.Testing;

internal static class ExpectedFailures
{
    /// <summary>
    /// Accepts failed and stuck workflows, and the events that they have not read. The test must still
    /// declare their log entries.
    /// </summary>
    public static async Task AllowFailedWorkflowsAsync(this Task wait)
    {
        if (
            await Record.ExceptionAsync(() => wait) is not FailedEventsException failed
            || !failed.DeadLetters.All(IsUndeliveredEvent)
        )
        {
            await wait;
        }
    }

    /// <summary>Accepts only the dead letters of events that no workflow has read.</summary>
    public static async Task AllowUndeliveredEventsAsync(this Task wait)
    {
        if (
            await Record.ExceptionAsync(() => wait)
                is not FailedEventsException { Workflows: [] } failed
            || !failed.DeadLetters.All(IsUndeliveredEvent)
        )
        {
            await wait;
        }
    }

    // No attempt has failed for these letters.
    private static bool IsUndeliveredEvent(Events.DeadLetter letter) =>
        letter.Record.Errors is [{ Attempt: 0 } only]
        && only.Text.StartsWith("The workflow '", StringComparison.Ordinal);
}
