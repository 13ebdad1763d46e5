using System.Text;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Replays the history of a workflow without running a step or committing.</summary>
internal static class DryTurn
{
    /// <summary>Media type of a response that describes a changed input, which stops no run.</summary>
    public const string ChangedInputType = "text/x-changed-input";

    /// <summary>Media type of an empty response for code that fails at the end of its history.</summary>
    public const string FailsType = "text/x-fails";

    /// <summary>Responds with the reason why the code cannot continue, a changed input, or nothing.</summary>
    public static async ValueTask<InvocationResult> RunAsync(TurnContext turn, WorkflowCode code)
    {
        try
        {
            var store = new RecordReader(turn.Host.Engine, turn.Call.Home);
            var key = WorkflowKeys.StatusOf(turn.Address.Function, turn.Id);
            var records = new WorkflowRecords(turn.Address.Function, turn.Id);
            var before = await store.ReadEntryAsync(key, turn.StoppingToken);
            var history = await records.LoadAsync(store, turn.StoppingToken);

            // If the status has changed, the history can belong to another run.
            if (
                await store.ReadEntryAsync(key, turn.StoppingToken) is not { } entry
                || entry.Number != before?.Number
                || WorkflowJson.Read(turn.Address, turn.Id, entry.Value)
                    is not { WaitsFor: not [WorkflowRecords.Restarting or "retry"] } status
            )
            {
                return InvocationResult.Completed();
            }

            turn.Host.SetContext(status.Context);
            ContextRule.ApplyCulture(turn.Call.Context.Baggage);
            var journal = new WorkflowJournal(turn, status, records, history);
            var flow = new WorkflowContext(turn.Address, turn.LocalId);
            var run = WorkflowRuns.Create(turn, journal, flow, code, inputs: []);
            flow.Turn = new(turn, journal, run) { IsReplaying = true };
            run.Advance();
            return run switch
            {
                { BlockedReason: { } reason } => InvocationResult.Completed(
                    Encoding.UTF8.GetBytes(journal.Secrets().Mask(reason))
                ),
                { HasEnded: true, Result: null } when status.HasEnded => InvocationResult.Completed(
                    default,
                    FailsType
                ),
                { ChangedInputs.Found: [var change, ..] } => InvocationResult.Completed(
                    Encoding.UTF8.GetBytes(change),
                    ChangedInputType
                ),
                _ => InvocationResult.Completed(),
            };
        }
        catch (StorageException failure)
        {
            return InvocationResult.Fail(InvocationStatus.Unavailable, failure.Message);
        }
        finally
        {
            await turn.ReleaseAsync();
        }
    }
}
