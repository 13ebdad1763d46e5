using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Passes due messages to their lane, or stores them again as ready events. Thread-safe.</summary>
/// <remarks>
/// Delayed messages are read in the order of their due times, and only a limited number fits into memory.
/// The messages of a paused or busy fairness key would therefore hold back all other keys. As ready
/// events, they can wait on disk.
/// </remarks>
internal sealed class DueSpill(FunctionLane lane, LaneDelays delays, EventParts parts)
{
    private const int PerCommit = 128;

    private readonly Lock _lock = new();
    private readonly Queue<PendingEvent[]> _chunks = new();
    private bool _isWriting;
    private bool _hasSeenKey;
    private bool _isSpilling;

    public void Deliver(List<PendingEvent> due)
    {
        var isHalfFull =
            delays.Count >= parts.Bounds.LaneDelayedMax / 2
            || delays.Bytes >= parts.Bounds.LaneBytesMax / 2;
        bool isSpilling,
            mustStart;
        lock (_lock)
        {
            // Later messages must not overtake those that were stored again.
            _hasSeenKey |= due.Exists(pending => pending.Record.FairnessKey is not null);
            isSpilling = _isSpilling =
                (isHalfFull && _hasSeenKey) || _isWriting || (_isSpilling && lane.HasBacklog);
            foreach (var chunk in isSpilling ? due.Chunk(PerCommit) : [])
            {
                _chunks.Enqueue(chunk);
            }

            mustStart = isSpilling && !_isWriting;
            _isWriting |= mustStart;
        }

        if (mustStart)
        {
            parts.Tasks.Start(WriteAsync);
        }
        else if (!isSpilling)
        {
            lane.EnqueueDelayed(due);
        }
    }

    private PendingEvent[]? NextChunk()
    {
        lock (_lock)
        {
            _isWriting = _chunks.TryDequeue(out var chunk);
            return chunk;
        }
    }

    private async Task WriteAsync()
    {
        while (NextChunk() is { } chunk)
        {
            if (
                !parts.Tasks.IsStopping
                && !lane.Inbox.IsHeld
                && await parts.Records.CommitAsync(lane.Inbox.Id, CommitOf(chunk))
            )
            {
                Array.ForEach(chunk, delays.Untrack);
            }
            else
            {
                // The outcome of the commit can be unknown.
                Array.ForEach(chunk, pending => pending.MayHaveDuplicate = true);
                lane.EnqueueDelayed([.. chunk]);
            }
        }
    }

    private Commit CommitOf(PendingEvent[] chunk)
    {
        var commit = new Commit { Ownership = lane.Inbox.Ownership };
        foreach (var pending in chunk)
        {
            commit.RequireEvent(lane.Utf8Function, pending.State, pending.Position);
            commit.Complete(lane.Utf8Function, pending.State, pending.Position);
            commit.AddEvent(
                EventCondition.Always,
                default,
                target: null,
                lane.Utf8Function,
                EventState.Ready,
                0,
                pending.Position.Priority,
                pending.Record with
                {
                    Source = pending.Id,
                    KeyRevision = (ulong)-pending.Position.DueMs,
                }
            );
        }

        return commit;
    }
}
