using System.Runtime.InteropServices;
using Waverless.Flow;

namespace Waverless.Events;

/// <summary>Reports how many events wait in a function's queue, and why.</summary>
internal static class QueueSurvey
{
    /// <summary>Returns the state of a queue. Null if it has no events.</summary>
    public static QueueState? Describe(FunctionQueue queue, int keysMax)
    {
        lock (queue.Lock)
        {
            var isComplete = !queue.Lanes.Exists(lane => lane.Spill.HasUnseen);
            if (queue.Schedule.Count == 0 && isComplete)
            {
                return null;
            }

            var keys = new Dictionary<KeyAccount, Sum>();
            var total = default(Sum);
            foreach (var lane in queue.Lanes)
            {
                foreach (var pending in lane.Events.Tracked.All)
                {
                    Add(
                        pending.Share!,
                        pending.Stage < EventStage.Running ? 1 : 0,
                        pending.SinceMs,
                        pending
                    );
                }

                foreach (var range in lane.Spill.Ranges)
                {
                    Add(range.Share, range.Count, range.SinceMs, null);
                }
            }

            var largest = keys.OrderByDescending(key => key.Value.Count)
                .ThenBy(key => key.Key.Key, StringComparer.Ordinal)
                .Take(keysMax)
                .Select(key => key.Value.ToState(key.Key.Key, key.Key.Running));
            return new(queue.Address, total.ToState(null, queue.Running), [.. largest], isComplete);

            void Add(LaneShare share, long count, long sinceMs, PendingEvent? pending)
            {
                CollectionsMarshal
                    .GetValueRefOrAddDefault(keys, share.Account, out _)
                    .Add(share, count, sinceMs, pending);
                total.Add(share, count, sinceMs, pending);
            }
        }
    }

    public static FlowWait? Explain(FunctionQueue queue, int partition, PendingEvent stored)
    {
        lock (queue.Lock)
        {
            if (queue.Lanes.Find(lane => lane.Inbox.Id.Number == partition) is not { } lane)
            {
                return new(WaitReason.Partition);
            }

            if (lane.Events.Tracked.Find(stored.Order) is { } pending)
            {
                return pending.Stage < EventStage.Running ? WaitOf(pending.Share!, pending) : null;
            }

            if (stored.Position.DueMs > lane.NowMs)
            {
                return DueWait(stored);
            }

            lane.Scope(stored);
            var isBlocked = lane.Events.Keys.Find(stored) is not null;
            return queue.WaitOf(stored.Record.FairnessKey)
                ?? new(isBlocked ? WaitReason.OrderingKey : lane.ReasonOf(null));
        }
    }

    private static FlowWait WaitOf(LaneShare share, PendingEvent? pending) =>
        pending is { Stage: EventStage.Postponed }
            ? DueWait(pending)
            : share.Lane.Queue.WaitOf(share.Account.Key)
                ?? new(
                    pending is { Stage: EventStage.Blocked }
                        ? WaitReason.OrderingKey
                        : share.Lane.ReasonOf(share)
                );

    private static FlowWait DueWait(PendingEvent pending)
    {
        var isRetry = pending.State == EventState.Due || pending.IsPostponed;
        var dueMs = pending.Position.DueMs;
        return pending.IsParked
            ? new(WaitReason.Parked)
            : new(
                isRetry ? WaitReason.Retry : WaitReason.Delay,
                Until: dueMs is > 0 and < ParkedEvents.DueMs
                    ? DateTimeOffset.FromUnixTimeMilliseconds(dueMs)
                    : null
            );
    }

    private struct Sum
    {
        private long _oldestMs;
        private LaneShare? _share;
        private PendingEvent? _next;
        private (EventStage, bool) _rank;

        public long Count { get; private set; }

        public void Add(LaneShare share, long count, long sinceMs, PendingEvent? pending)
        {
            if (count == 0)
            {
                return;
            }

            // The due time of a retry can be in the future.
            sinceMs = pending is { State: EventState.Due } ? pending.Record.CreatedMs : sinceMs;
            _oldestMs = Count == 0 ? sinceMs : Math.Min(_oldestMs, sinceMs);
            Count += count;

            // One held key does not explain the wait of a function whose other keys can start.
            var rank = (pending?.Stage ?? EventStage.Running, share.Account.Wait is not null);
            if (_share is null || rank.CompareTo(_rank) < 0)
            {
                (_share, _next, _rank) = (share, pending, rank);
            }
        }

        public readonly KeyState ToState(string? key, int running) =>
            new(key, Count, running, _oldestMs, _share is null ? null : WaitOf(_share, _next));
    }
}
