using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Timers;

namespace Waverless.Nodes;

/// <summary>
/// Forwards the commits of a node to the event queues and to the deadline driver, which deletes
/// expired keys and fires timers.
/// </summary>
internal sealed class CommitListeners(
    EventQueues events,
    DeadlineDriver deadlines,
    OwnerSweeps sweeps,
    AppCatalog catalog
) : ICommitListener, INodeWork
{
    public void OnCommitted(
        PartitionId p,
        Revision revision,
        Commit commit,
        ReadOnlySpan<int> skippedOrdinals
    )
    {
        events.OnCommitted(p, revision, commit, skippedOrdinals);
        sweeps.OnCommitted(p, revision.Number, commit);
        deadlines.OnCommitted(p, revision, commit, skippedOrdinals);
        foreach (var observer in catalog.Plugins.Of<ICommitObserver>())
        {
            observer.OnCommitted(p, revision.Number, commit);
        }
    }

    public bool IsRunning(
        PartitionId partition,
        string function,
        Func<PendingEvent, bool> matches
    ) =>
        events.Find(partition)?.FindLane(function) is { } lane
        && lane.Queue.Survey(_ =>
            lane.State.Events.Tracked.All.Any(one =>
                one.Stage == EventStage.Running && matches(one)
            )
        );

    public DeployedApp? FindRenamed(string app) =>
        catalog.Current.Apps.TryGetValue(app, out var found) && found.HasFormerNames ? found : null;

    public void OnDeadlineSkipped(PartitionId partition, long deadlineMs) =>
        deadlines.OnSkipped(partition, deadlineMs);
}
