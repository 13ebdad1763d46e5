namespace Waverless.Workflows;

/// <summary>Connects the run of a workflow's code to a turn.</summary>
internal static class WorkflowRuns
{
    /// <summary>Creates a run with the rules of the start item, which can still be an input.</summary>
    public static WorkflowRun Create(
        TurnContext turn,
        WorkflowJournal journal,
        WorkflowContext flow,
        WorkflowCode code,
        List<HistoryItem> inputs
    )
    {
        var setup = new RunSetup(
            journal.History,
            journal.Status.LastStep,
            input => TurnContext.Start(code, flow, input)
        )
        {
            IsChild = journal.Status.Parent is not null,
            DivertsPool = turn.Settings.AwaitsLibraries,
            HoldsOnChangedInput = turn.Settings.HoldsOnChangedInput,
            RejectedEvents = journal.Status.RejectedEvents,
        };
        var items = journal.History is [] ? inputs : journal.History;
        return items.Find(item => item.Kind == HistoryKind.Started) is { IsScoped: false } start
            ? turn
                .Host.Catalog.Plugins.Find<IEarlierRuns>()!
                .Create(start, setup, flow, code, turn.Call.IsDryRun)
            : new ScopedRun(setup, turn.Settings);
    }

    /// <summary>Logs newly changed inputs after the turn's commit. Returns all changed inputs.</summary>
    public static IReadOnlyList<string> ReportChanges(
        TurnContext turn,
        Workflow status,
        WorkflowRun run
    )
    {
        var known = status.ChangedInputs;
        if (
            run.ChangedInputs.Found is not [_, ..] found
            || found.Except(known).ToList() is not [var first, ..] added
        )
        {
            return known;
        }

        turn.Host.OnCommitted(() =>
            turn.Host.Reports.LogChangedInput(turn.Address, turn.LocalId, first)
        );
        return [.. known.Concat(added).TakeLast(WorkflowLimits.ReportedMax)];
    }

    /// <summary>Logs the new notes of a run after the turn's commit. Returns all refused steps.</summary>
    public static IReadOnlyList<string> ReportNotes(
        TurnContext turn,
        WorkflowJournal journal,
        InputNotes notes
    )
    {
        var (known, reports) = (journal.Status.RefusedSteps, turn.Host.Reports);
        foreach (var warning in notes.Warnings.Select(text => journal.Secrets().Mask(text)))
        {
            turn.Host.OnCommitted(() => reports.LogProblem(turn.Address, turn.LocalId, warning));
        }

        notes.Warnings = [];
        if (
            notes.RefusedSteps is []
            || notes.RefusedSteps.Except(known).ToList() is not [_, ..] added
        )
        {
            return known;
        }

        turn.Host.OnCommitted(() =>
            reports.LogRefused(turn.Address, turn.LocalId, string.Join(", ", added))
        );
        return
        [
            .. known
                .Except(notes.RefusedSteps)
                .Concat(notes.RefusedSteps)
                .TakeLast(WorkflowLimits.ReportedMax),
        ];
    }
}
