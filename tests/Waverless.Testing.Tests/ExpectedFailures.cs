namespace Waverless.Testing;

internal static class ExpectedFailures
{
    /// <summary>Accepts failed and stuck workflows. The test must still declare their log entries.</summary>
    public static async Task AllowFailedWorkflowsAsync(this Task wait)
    {
        if (
            await Record.ExceptionAsync(() => wait) is not FailedEventsException { DeadLetters: [] }
        )
        {
            await wait;
        }
    }
}
