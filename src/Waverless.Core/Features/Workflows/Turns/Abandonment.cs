namespace Waverless.Workflows;

/// <summary>Cancels a workflow whose code cannot continue.</summary>
internal static class Abandonment
{
    /// <summary>Returns whether a blocked run has a cancellation that has not taken effect.</summary>
    public static bool IsRequested(
        TurnContext turn,
        WorkflowJournal journal,
        WorkflowRun run,
        List<HistoryItem> inputs
    ) =>
        (
            turn.Input.Kind == WorkflowInputKind.Cancel
            && !(journal.IsScoped && journal.Records.HasRecorded(turn.Cause))
        )
        || (
            run.CanBeCancelled
            && run.DivergedAt == run.HeldFrom
            && inputs.Exists(item => item.Kind == HistoryKind.Cancelled)
        );

    /// <summary>Ends the history where the code has stopped, so that the compensations can run.</summary>
    /// <param name="turn">The turn.</param>
    /// <param name="journal">The workflow.</param>
    /// <param name="at">Number of history items that the code matches.</param>
    /// <param name="isIntact">Whether these are all items, so that running work can still finish.</param>
    /// <param name="replay">Runs the code with the new history.</param>
    public static async ValueTask<LoadedWorkflow> RunAsync(
        TurnContext turn,
        WorkflowJournal journal,
        int at,
        bool isIntact,
        Func<LoadedWorkflow> replay
    )
    {
        turn.Outbox.DiscardAll();
        if (isIntact)
        {
            await journal.CancelEarlierCallsAsync();
        }
        else
        {
            await journal.SignalChildrenAsync(WorkflowInputKind.Cancel, default);
            journal.RevokeFrom(0);
        }

        journal.Truncate(at);
        var name = isIntact ? HistoryItem.Intact : "";
        journal.History.Add(new(HistoryKind.Abandoned, 0, turn.NowMs) { Name = name });
        var loaded = replay();
        if (loaded.Run.BlockedReason is null)
        {
            if (!isIntact)
            {
                // One commit replaces the history, so that a crash cannot leave a part of it.
                journal.RemoveRecords();
                while (journal.Saved <= at)
                {
                    journal.SaveNext(turn.Cause);
                }
            }

            journal.MustSave = journal.IsStatusOutdated = true;
        }

        return loaded;
    }
}
