using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Workflows;

namespace Waverless.Compatibility;

/// <summary>Before 1.2, the calls of a stopped run still run, and no restart waits for a stop.</summary>
internal sealed class PartialStops(TrapWarnings traps) : IStopRules
{
    public Message Address(Workflow run, Message request) => request;

    public void Revoke(TurnContext turn, WorkflowJournal journal, Predicate<long> isRevoked) =>
        ReportOpenCalls(turn, journal);

    public void RevokeUnneeded(
        TurnContext turn,
        WorkflowJournal journal,
        Predicate<long>? isNeeded
    ) => ReportOpenCalls(turn, journal);

    public HistoryItem[] CallsToCarry(WorkflowJournal journal) => [];

    public bool HasLateStop(WorkflowJournal journal) => false;

    public ValueTask RecordLateStopAsync(TurnContext turn, Workflow? status, KvEntry? stored) =>
        default;

    public DateTimeOffset RestartTimeOf(TurnContext turn) =>
        turn.Input.Step != 0 ? TurnInputs.NewStatus(turn).CreatedAt : turn.Now;

    public ValueTask<bool> TryRestartAfterCleanupAsync(
        TurnContext turn,
        WorkflowJournal journal,
        WorkContext context,
        TimeSpan? delay
    )
    {
        if (delay is { } time && !TurnRouter.IsAnnouncedBy(turn, journal.Status))
        {
            turn.Outbox.SendSelf(WorkflowMessage.Restart, time, turn.Event.Payload);
            return new(true);
        }

        traps.Report(
            nameof(Behaviors.StrictCancellation),
            $"A workflow of '{turn.Address}' was not restarted, because its cancelled run has not ended."
        );
        return new(false);
    }

    private void ReportOpenCalls(TurnContext turn, WorkflowJournal journal)
    {
        if (journal.FindOpenCalls().Any(call => call.Child is null))
        {
            traps.Report(
                nameof(Behaviors.StrictCancellation),
                $"A workflow of '{turn.Address}' was stopped, but its waiting calls still run."
            );
        }
    }
}
