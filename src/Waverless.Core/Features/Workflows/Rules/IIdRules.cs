using Waverless.Apps;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Workflows;

/// <summary>Decides which requests reach the run that has an id.</summary>
internal interface IIdRules : IPlugin
{
    /// <summary>Returns whether a request with one of the <see cref="KeyConflicts"/> is refused.</summary>
    bool Refuses(string conflict);

    /// <summary>Returns the run with which a sender must compare its request, or null.</summary>
    ValueTask<Workflow?> FindHolderAsync(
        IWorkflowHost host,
        DeployedFunction target,
        Message request,
        Workflow? known,
        Func<CancellationToken> cancellation
    );

    /// <summary>Returns whether the turn's event was already waiting when a run took its id.</summary>
    /// <param name="turn">The turn.</param>
    /// <param name="run">The run that has the id.</param>
    /// <param name="claim">The run's status or pointer in the turn's partition.</param>
    bool PrecedesRun(TurnContext turn, Workflow run, KvEntry? claim);

    /// <summary>Whether a start from host code stores <see cref="Workflow.ClaimEpoch"/>.</summary>
    bool MarksClaims { get; }

    /// <summary>Records that the turn's start precedes the start with the given marker.</summary>
    void RecordStart(TurnContext turn, KvEntry marker);

    /// <summary>Adds the deletion of the recorded start, if there is one, to a commit.</summary>
    ValueTask ClearStartAsync(TurnContext turn, RecordReader store, Commit commit);

    /// <summary>Returns whether the turn's start was waiting when a start of its id took effect.</summary>
    ValueTask<bool> IsDuplicateAsync(TurnContext turn);

    /// <summary>Returns whether the turn's start is a duplicate of a run that has expired.</summary>
    ValueTask<bool> IsExpiredDuplicateAsync(TurnContext turn);
}
