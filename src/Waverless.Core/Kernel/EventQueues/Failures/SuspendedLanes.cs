using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Contains the suspended lanes (event queues of functions). A lane is suspended when an event fails
/// permanently while the app's dead letters are at their size limit. The events of a suspended lane
/// wait in the store. Thread-safe.
/// </summary>
internal sealed class SuspendedLanes(Backlog backlog)
{
    private readonly ConcurrentDictionary<FunctionLane, bool> _lanes = new();

    /// <summary>Functions that have suspended lanes, without duplicates.</summary>
    public IReadOnlyList<FunctionAddress> Functions =>
        [
            .. _lanes
                .Keys.Select(lane => lane.Address)
                .Distinct()
                .OrderBy(a => a.ToString(), StringComparer.Ordinal),
        ];

    /// <summary>Suspends a lane. Returns false if the lane was already suspended.</summary>
    public bool Suspend(FunctionLane lane)
    {
        if (!_lanes.TryAdd(lane, true))
        {
            return false;
        }

        backlog.SetSuspended(lane.Partition.Id.App, isSuspended: true);
        lane.IsSuspended = true;
        return true;
    }

    /// <summary>Resumes the suspended lanes of an app.</summary>
    public void Resume(string app)
    {
        if (_lanes.IsEmpty)
        {
            return;
        }

        backlog.SetSuspended(app, isSuspended: false);
        foreach (var lane in _lanes.Keys.Where(lane => lane.Partition.Id.App == app))
        {
            _lanes.TryRemove(lane, out _);
            lane.IsSuspended = false;
            lane.Wake();
        }
    }

    /// <summary>Removes the lanes of a partition that this node no longer owns.</summary>
    public void RemoveAll(PartitionId partition)
    {
        foreach (var lane in _lanes.Keys.Where(lane => lane.Partition.Id == partition))
        {
            _lanes.TryRemove(lane, out _);
        }

        if (!_lanes.Keys.Any(lane => lane.Partition.Id.App == partition.App))
        {
            backlog.SetSuspended(partition.App, isSuspended: false);
        }
    }
}
