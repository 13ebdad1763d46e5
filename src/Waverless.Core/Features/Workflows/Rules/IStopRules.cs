using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Workflows;

/// <summary>Decides how a cancellation or termination affects calls and restarts.</summary>
internal interface IStopRules : IPlugin
{
    /// <summary>Addresses a request to a run. A restart can then wait for the run's termination.</summary>
    Message Address(Workflow run, Message request);

    /// <summary>Keeps the waiting calls of some steps from running.</summary>
    void Revoke(TurnContext turn, WorkflowJournal journal, Predicate<long> isRevoked);

    /// <summary>Revokes the calls of a cancelled run that are not part of a clean-up.</summary>
    void RevokeUnneeded(TurnContext turn, WorkflowJournal journal, Predicate<long>? isNeeded);

    /// <summary>Returns the calls that a stop must still find after <c>ContinueAsNew</c>.</summary>
    HistoryItem[] CallsToCarry(WorkflowJournal journal);

    /// <summary>Returns whether a run that succeeds or fails counts as stopped.</summary>
    bool HasLateStop(WorkflowJournal journal);

    /// <summary>Records a stop that arrives after the end, so that a restart can follow the stop.</summary>
    ValueTask RecordLateStopAsync(TurnContext turn, Workflow? status, KvEntry? stored);

    /// <summary>Returns the creation time of the run with which the turn replaces an ended run.</summary>
    DateTimeOffset RestartTimeOf(TurnContext turn);

    /// <summary>Postpones a restart that finds a cancelled run. False if the restart is lost.</summary>
    ValueTask<bool> TryRestartAfterCleanupAsync(
        TurnContext turn,
        WorkflowJournal journal,
        WorkContext context,
        TimeSpan? delay
    );
}
