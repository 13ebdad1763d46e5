using Waverless.Apps;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Workflows;

namespace Waverless.Compatibility;

/// <summary>Before 1.2, every request reaches the run that has its id when the request arrives.</summary>
internal sealed class SharedIds(TrapWarnings traps) : IIdRules
{
    public bool Refuses(string conflict)
    {
        traps.Report(nameof(Behaviors.StrictWorkflowIds), conflict);
        return false;
    }

    public ValueTask<Workflow?> FindHolderAsync(
        IWorkflowHost host,
        DeployedFunction target,
        Message request,
        Workflow? known,
        Func<CancellationToken> cancellation
    ) => default;

    public bool PrecedesRun(TurnContext turn, Workflow run, KvEntry? claim) => false;

    public bool MarksClaims => false;

    public void RecordStart(TurnContext turn, KvEntry marker) { }

    public ValueTask ClearStartAsync(TurnContext turn, RecordReader store, Commit commit) =>
        default;

    public ValueTask<bool> IsDuplicateAsync(TurnContext turn) => new(false);

    public ValueTask<bool> IsExpiredDuplicateAsync(TurnContext turn) => new(false);
}
