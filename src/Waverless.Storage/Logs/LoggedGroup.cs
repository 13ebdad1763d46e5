using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Logs;

/// <summary>A group of applied commits that the shared log has yet to confirm.</summary>
/// <param name="commits">The commits, with their decisions.</param>
/// <param name="before">Revision of the partition before the group.</param>
/// <param name="state">State of the partition after the group.</param>
internal sealed class LoggedGroup(List<PendingCommit> commits, ulong before, PartitionState state)
{
    /// <summary>The commits, each with the decision whether it was applied or rejected.</summary>
    public List<PendingCommit> Commits => commits;

    /// <summary>Revision of the partition before the group.</summary>
    public ulong BeforeRevision => before;

    /// <summary>Revision of the last commit.</summary>
    public ulong Revision { get; } = state.LastRevision;

    /// <summary>Store time of the last commit, in Unix milliseconds.</summary>
    public long StoreTimeMs { get; } = state.StoreTimeMs;

    /// <summary>
    /// Numbers of timers, delayed messages and idempotency keys in the partition after the group.
    /// </summary>
    public DeferredCounts Deferred { get; } = state.Deferred;

    /// <summary>Receives the outcome of a group without commits, which waits for earlier groups.</summary>
    public TaskCompletionSource<WriteOutcome>? Settled { get; init; }

    /// <summary>Encoded records of the group. Empty if the commits change nothing.</summary>
    public ReadOnlyMemory<byte> Records { get; set; }

    /// <summary>
    /// Snapshot of the partition before this group of commits was applied. Null if the commits change
    /// nothing.
    /// </summary>
    public SharedView? Before { get; set; }

    /// <summary>The state after this group. Null unless a snapshot has read it early.</summary>
    public UnconfirmedState? State { get; set; }

    /// <summary>
    /// Whether the group's events were allowed to start before the shared log confirmed the group.
    /// </summary>
    public bool IsAnnounced { get; set; }

    /// <summary>
    /// Whether the events of these commits may start running before the shared log confirms the
    /// commits. True if no commit sets a deadline, every event is in the state Ready, and no event
    /// comes from or goes to another partition.
    /// </summary>
    public bool CanAnnounceEarly => commits.TrueForAll(static one => IsLocal(one.Commit));

    /// <summary>
    /// Reports the results of applied commits to the callers that asked for an early result, without
    /// waiting for the shared log to confirm the commits.
    /// </summary>
    public void ReportResultsEarly()
    {
        foreach (var pending in commits)
        {
            if (pending.Decision.Outcome == ApplyOutcome.Applied)
            {
                pending.Commit.Early?.SetApplied(pending.Decision.Result);
            }
        }
    }

    private static bool IsLocal(Commit commit)
    {
        if (commit.HasDeadlines)
        {
            return false;
        }

        if (commit.EventCount == 0)
        {
            return true;
        }

        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            var isElsewhere =
                operation.Tag == CommitTag.Accept
                || (
                    operation.Tag == CommitTag.Event
                    && (operation.State != Events.EventState.Ready || !operation.PeerApp.IsEmpty)
                );
            if (isElsewhere)
            {
                return false;
            }
        }

        return true;
    }
}
