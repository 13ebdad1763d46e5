namespace Waverless.Workflows;

/// <summary>Keeps the waiting calls of a stopped or retried run from running.</summary>
internal static class CallStops
{
    /// <summary>Revokes the waiting calls of a step and of all later steps.</summary>
    public static void RevokeFrom(this WorkflowJournal journal, long firstStep) =>
        Revoke(journal, step => step >= firstStep);

    /// <summary>Revokes the calls of a cancelled run that are not part of a clean-up.</summary>
    /// <param name="turn">The turn.</param>
    /// <param name="journal">The workflow.</param>
    /// <param name="isNeeded">Finds the steps of the clean-up. Null if they are unknown.</param>
    public static void RevokeUnneeded(
        TurnContext turn,
        WorkflowJournal journal,
        Predicate<long>? isNeeded
    )
    {
        if (isNeeded is not null)
        {
            Revoke(journal, step => !isNeeded(step));
        }
        else if (journal.FindOpenCalls().Any(call => call.Child is null))
        {
            turn.Host.Reports.LogOpenCalls(turn.Address, turn.LocalId);
        }
    }

    /// <summary>Cancels the calls and children from before <c>ContinueAsNew</c>.</summary>
    public static ValueTask CancelEarlierCallsAsync(this WorkflowJournal journal)
    {
        var earlier = journal.Status.EarlierCalls;
        if (earlier is [.., var last])
        {
            Revoke(journal, step => step <= last.Step);
        }

        return journal.SignalAsync(
            earlier.Where(call => call.Child is not null),
            WorkflowInputKind.Cancel,
            default
        );
    }

    private static void Revoke(WorkflowJournal journal, Predicate<long> isRevoked)
    {
        var open = journal.FindOpenCalls().Where(call => call.Child is null).ToList();
        if (open.FindAll(call => isRevoked(call.Step)) is [_, ..] calls)
        {
            journal.Revoke(calls, open);
        }
    }
}
