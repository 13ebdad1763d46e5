using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Finds the waiting and running events of timers.</summary>
internal static class TimerEvents
{
    extension(EventQueues queues)
    {
        /// <summary>Returns whether the timer with a key has an event in a partition of this node.</summary>
        /// <remarks>An occurrence that may overlap counts only until its first run has started.</remarks>
        public bool HasTimer(PartitionId partition, string function, KvKey key) =>
            queues.Find(partition)?.FindLane(function) is { } lane
            && lane.Queue.Use(
                lane,
                state =>
                    TimerRuns.IsOverlapKey(key.Span)
                        ? state.Spill.HasUnstarted(key)
                        : state.Spill.HasKey(key)
            );

        /// <summary>Returns false if a timer has no event in a partition, for any function.</summary>
        public bool MayHaveTimer(PartitionId partition, string function, KvKey key) =>
            !queues.IsLocal(partition)
            || queues
                .Find(partition)
                ?.Lanes.Any(lane =>
                    (lane.State.Spill.HasSeenFindable || lane.Function == function)
                    && lane.Queue.Use(
                        lane,
                        state => state.Index.HasUnseen || state.Spill.HasKey(key)
                    )
                ) == true;
    }
}
