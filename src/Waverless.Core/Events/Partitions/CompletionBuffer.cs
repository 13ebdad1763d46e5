using Waverless.Diagnostics;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Buffers the completed events of one partition, so that the partition's next commit can delete
/// their stored records. If a lane runs out of events before that commit, a separate commit deletes
/// the records.
/// </summary>
internal sealed class CompletionBuffer(
    EventParts parts,
    Action refused,
    PartitionOwnership? ownership = null
)
{
    /// <summary>
    /// Number of buffered completions that triggers a flush. A flush commits the completions
    /// without waiting for the partition's next commit.
    /// </summary>
    public const int FlushThreshold = 64;

    /// <summary>Maximum number of completions in one commit.</summary>
    private const int PerCommitMax = 512;

    private readonly Lock _lock = new();
    private readonly HashSet<FunctionLane> _cursors = [];
    private List<(FunctionLane Lane, PendingEvent Pending)> _waiting = [];
    private int _cursorCount;
    private bool _isAwaited;
    private long _since;

    /// <summary>Whether a caller waits for the cascade of any buffered event.</summary>
    public bool IsAwaited => Volatile.Read(ref _isAwaited);

    /// <summary>Time since the oldest buffered event was added.</summary>
    public TimeSpan Age => parts.Tasks.Elapsed(Volatile.Read(ref _since));

    public int Count => Volatile.Read(ref _waiting).Count + Volatile.Read(ref _cursorCount);

    /// <summary>
    /// Makes the next commit save the position of a function's first ready event. Later reads start
    /// at that position and skip the deleted records before it.
    /// </summary>
    public void AddCursor(FunctionLane lane)
    {
        lock (_lock)
        {
            _cursors.Add(lane);
            _cursorCount = _cursors.Count;
        }
    }

    public void Add(FunctionLane lane, PendingEvent pending)
    {
        lock (_lock)
        {
            Track(pending);
            _waiting.Add((lane, pending));
        }
    }

    public void Add(FunctionLane lane, IReadOnlyList<PendingEvent> events)
    {
        lock (_lock)
        {
            for (var index = 0; index < events.Count; index++)
            {
                Track(events[index]);
                _waiting.Add((lane, events[index]));
            }
        }
    }

    /// <summary>
    /// Moves the waiting completions into a commit. Returns null if there are none.
    /// </summary>
    public ICompletions? TakeInto(Commit commit)
    {
        if (Count == 0)
        {
            return null;
        }

        List<(FunctionLane Lane, PendingEvent Pending)> taken;
        FunctionLane[] cursors;
        lock (_lock)
        {
            cursors = [.. _cursors];
            _cursors.Clear();
            _cursorCount = 0;
            if (_waiting.Count <= PerCommitMax)
            {
                taken = _waiting;
                _waiting = [];
                _isAwaited = false;
            }
            else
            {
                taken = _waiting.GetRange(0, PerCommitMax);
                _waiting.RemoveRange(0, PerCommitMax);
            }
        }

        Failpoints.Hit(Failpoint.CompletionsTaken);
        commit.Ownership = ownership;
        foreach (var (lane, pending) in taken)
        {
            commit.Complete(lane.Utf8Function, pending.State, pending.Position);
        }

        // Save each lane's cursors. A cursor marks where later reads from disk can start. The cursors
        // do not skip the events completed above, because this commit can still fail.
        foreach (var lane in cursors)
        {
            lane.AddCursors(commit);
        }

        return taken.Count + cursors.Length == 0
            ? null
            : new TakenCompletions(this, taken, cursors);
    }

    private sealed class TakenCompletions(
        CompletionBuffer buffer,
        List<(FunctionLane Lane, PendingEvent Pending)> events,
        FunctionLane[] cursors
    ) : ICompletions
    {
        public void Settle(bool committed)
        {
            if (committed)
            {
                Failpoints.Hit(Failpoint.CompletionsWritten);
                End();
                return;
            }

            lock (buffer._lock)
            {
                buffer._isAwaited |= events.Exists(item => buffer.HasWaiter(item.Pending));
                buffer._waiting.InsertRange(0, events);
                buffer._cursors.UnionWith(cursors);
                buffer._cursorCount = buffer._cursors.Count;
            }

            buffer.OnCommitFailed();
        }

        /// <summary>
        /// Reports the completed events to their lanes. Consecutive events of the same lane are
        /// reported together.
        /// </summary>
        private void End()
        {
            for (int first = 0, end; first < events.Count; first = end)
            {
                var lane = events[first].Lane;
                end = first + 1;
                while (end < events.Count && events[end].Lane == lane)
                {
                    end++;
                }

                var run = new PendingEvent[end - first];
                for (var index = first; index < end; index++)
                {
                    run[index - first] = events[index].Pending;
                }

                lane.Inbox.Ended(lane, run);
            }
        }
    }

    private void Track(PendingEvent pending)
    {
        if (_waiting.Count == 0)
        {
            _since = parts.Tasks.Timestamp;
        }

        _isAwaited |= HasWaiter(pending);
    }

    private bool HasWaiter(PendingEvent pending) =>
        parts.Cascades.IsAwaited(pending.Record.Cascade);

    private void OnCommitFailed() => refused();
}
