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
    OwnerSweeps sweeps
) : ICommitListener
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
    }
}
