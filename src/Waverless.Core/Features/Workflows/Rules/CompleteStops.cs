using System.Text;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Workflows;

/// <summary>A stop revokes the waiting calls of its run, and a restart follows the stop.</summary>
internal sealed class CompleteStops : IStopRules
{
    public Message Address(Workflow run, Message request) =>
        EventHeaders.Has(request.Request.Span, EventTraits.Terminates)
            ? request with
            {
                Request = new WorkflowInput(
                    WorkflowInputKind.Terminate,
                    run.CreatedAt.ToUnixTimeMilliseconds()
                ).Encode(),
            }
            : request;

    public void Revoke(TurnContext turn, WorkflowJournal journal, Predicate<long> isRevoked)
    {
        var open = journal.FindOpenCalls().Where(call => call.Child is null).ToList();
        if (open.FindAll(call => isRevoked(call.Step)) is [_, ..] calls)
        {
            journal.Revoke(calls, open);
        }
    }

    public void RevokeUnneeded(TurnContext turn, WorkflowJournal journal, Predicate<long>? isNeeded)
    {
        if (isNeeded is not null)
        {
            Revoke(turn, journal, step => !isNeeded(step));
        }
        else if (journal.FindOpenCalls().Any(call => call.Child is null))
        {
            turn.Host.Reports.LogOpenCalls(turn.Address, turn.LocalId);
        }
    }

    public HistoryItem[] CallsToCarry(WorkflowJournal journal) => [.. journal.FindOpenCalls()];

    public bool HasLateStop(WorkflowJournal journal) => journal.SinceCancellation() is not [];

    public async ValueTask RecordLateStopAsync(TurnContext turn, Workflow? status, KvEntry? stored)
    {
        if (
            turn.Input.Stops
            && status is { HasEnded: true, WasStopped: false }
            && stored is { } entry
        )
        {
            await EndedStatus.ReplaceAsync(turn, entry, status with { HasLateStop = true });
        }
    }

    public DateTimeOffset RestartTimeOf(TurnContext turn) =>
        // A termination names a queued run by the time of its start's message.
        TurnInputs.NewStatus(turn).CreatedAt;

    public async ValueTask<bool> TryRestartAfterCleanupAsync(
        TurnContext turn,
        WorkflowJournal journal,
        WorkContext context,
        TimeSpan? delay
    )
    {
        // The commit that ends the run cannot create a run in another partition.
        await TurnRouter.DemandKeyAsync(turn, journal.Status, isRequired: true);
        var next = TurnInputs.NewStatus(turn);
        next = next with { Context = context, CreatedAt = next.CreatedAt + (delay ?? default) };
        journal.Records.AppendWaiting(
            turn.Cause,
            new(HistoryKind.Raised, 0, turn.NowMs)
            {
                Name = HistoryItem.Restart,
                Type = Encoding.UTF8.GetString(WorkflowJson.Write(next)),
                Data = turn.Event.Payload,
            }
        );
        return true;
    }
}
