using System.Collections.Concurrent;
using Waverless.Kv;
using Waverless.Kv.Logs;

namespace Waverless.Storage.Postgres.Log;

/// <summary>
/// The last entry that this node has appended to each partition. A transaction that begins later and
/// does not see that entry runs on a server that has lost commits. Thread-safe.
/// </summary>
internal sealed class ConfirmedRevisions
{
    private readonly ConcurrentDictionary<PartitionId, (long Epoch, long Revision)> _last = new();

    /// <summary>Returns zeros if this node has appended nothing.</summary>
    public (long Epoch, long Revision) Of(PartitionId partition) =>
        _last.GetValueOrDefault(partition);

    /// <summary>Returns 0 if this node has appended nothing in the epoch of the head.</summary>
    public long RevisionOf(LogHead head) =>
        Of(head.Partition) is var last && last.Epoch == head.Epoch ? last.Revision : 0;

    /// <summary>Waits for an append, and records the entry if it is stored.</summary>
    public async ValueTask<LogOutcome> TrackAsync(LogEntry entry, ValueTask<LogOutcome> appending)
    {
        var outcome = await appending.ConfigureAwait(false);
        if (outcome == LogOutcome.Written)
        {
            _last[entry.Head.Partition] = (entry.Head.Epoch, entry.Revision);
        }

        return outcome;
    }
}
