using System.Runtime.InteropServices;
using Waverless.Flow;

namespace Waverless.Events;

/// <summary>Reports how many events wait in a function's queue, and why.</summary>
internal static class QueueSurvey
{
    /// <summary>Returns the state of a queue. Null if it has no events.</summary>
    public static QueueState? Describe(FunctionQueue queue, List<WaitingSteps> steps, int keysMax)
    {
        lock (queue.Lock)
        {
            var isComplete = !queue.Lanes.Exists(lane => lane.Spill.HasUnseen);
            if (queue.Schedule.Count == 0 && steps.Count == 0 && isComplete)
            {
                return null;
            }

            var keys = new Dictionary<string, Sum>(StringComparer.Ordinal);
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

            foreach (var waiting in steps)
            {
                var wait = queue.WaitOf(waiting.Key) ?? waiting.Wait;
                CollectionsMarshal
                    .GetValueRefOrAddDefault(keys, waiting.Key ?? "", out _)
                    .Add(waiting, wait);
                total.Add(waiting, wait);
            }

            var largest = keys.OrderByDescending(key => key.Value.Count)
                .ThenBy(key => key.Key, StringComparer.Ordinal)
                .Take(keysMax)
                .Select(key =>
                    key.Value.ToState(
                        key.Key is "" ? null : key.Key,
                        queue.Schedule.Find(key.Key)?.Running ?? 0
                    )
                );
            return new(queue.Address, total.ToState(null, queue.Running), [.. largest], isComplete);

            void Add(LaneShare share, long count, long sinceMs, PendingEvent? pending)
            {
                CollectionsMarshal
                    .GetValueRefOrAddDefault(keys, share.Account.Key ?? "", out _)
                    .Add(share, count, sinceMs, pending);
                total.Add(share, count, sinceMs, pending);
            }
        }
    }

    public static FlowWait? Explain(
        FunctionQueue queue,
        StepBacklog steps,
        int partition,
        PendingEvent stored
    )
    {
        var check = StepChecks.Of(stored);
        var limit = check is var (id, dueMs) ? steps.Explain(queue.Address, id, dueMs) : null;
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
                return check is null ? DueWait(stored)
                    : limit is null ? null
                    : queue.WaitOf(stored.Record.FairnessKey) ?? limit;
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
        private FlowWait? _stepWait;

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

        public void Add(WaitingSteps steps, FlowWait wait)
        {
            _oldestMs = Count == 0 ? steps.OldestMs : Math.Min(_oldestMs, steps.OldestMs);
            Count += steps.Count;
            _stepWait = _stepWait is { IsForKey: false } ? _stepWait : wait;
        }

        public readonly KeyState ToState(string? key, int running) =>
            new(
                key,
                Count,
                running,
                _oldestMs,
                _stepWait ?? (_share is null ? null : WaitOf(_share, _next))
            );
    }
}
