using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>The queues of all functions on a node. Thread-safe.</summary>
internal sealed class FunctionQueues
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<FunctionAddress, FunctionQueue> _queues = new();

    // The order of the dictionary differs between processes, and a simulation must be repeatable.
    private readonly List<FunctionQueue> _inOrder = [];

    public StepBacklog Steps { get; } = new();

    /// <summary>Creates a lane in the queue of its function.</summary>
    public FunctionLane AddLane(PartitionInbox inbox, string function, EventParts parts)
    {
        var address = new FunctionAddress(inbox.Id.App, function);
        lock (_lock)
        {
            if (!_queues.TryGetValue(address, out var queue))
            {
                _inOrder.Add(_queues[address] = queue = new FunctionQueue(address, parts));
            }

            var lane = new FunctionLane(inbox, queue, parts);
            lock (queue.Lock)
            {
                queue.Lanes.Add(lane);
            }

            return lane;
        }
    }

    public void RemoveLane(FunctionLane lane)
    {
        var queue = lane.Queue;
        lock (_lock)
            lock (queue.Lock)
            {
                if (queue.Lanes.Remove(lane) && queue.Lanes.Count == 0)
                {
                    _queues.TryRemove(queue.Address, out _);
                    _inOrder.Remove(queue);
                }
            }
    }

    /// <inheritdoc cref="FunctionQueue.Reconsider"/>
    public void Reconsider() => QueuesOf(null).ForEach(queue => queue.Reconsider());

    /// <summary>Describes the functions that have events. The time grows with the events in memory.</summary>
    public List<QueueState> Describe(string? app, int keysMax) =>
        [
            .. QueuesOf(app)
                .Select(queue =>
                    QueueSurvey.Describe(queue, Steps.Describe(queue.Address), keysMax)
                )
                .OfType<QueueState>(),
        ];

    /// <summary>Returns the number of waiting and running events of a function, in constant time.</summary>
    public long CountOf(FunctionAddress function) =>
        _queues.GetValueOrDefault(function)?.Schedule.Count ?? 0;

    /// <summary>Returns the number of waiting and running events of a key, in constant time.</summary>
    public long CountOf(FunctionAddress function, string? key)
    {
        if (!_queues.TryGetValue(function, out var queue))
        {
            return 0;
        }

        lock (queue.Lock)
        {
            return queue.Schedule.Find(key)?.Count ?? 0;
        }
    }

    /// <inheritdoc cref="KeyPlaces.Of"/>
    public KeyPlaces? Locate(PartitionId partition, string function, Func<string, bool> isWanted) =>
        _queues.TryGetValue(new(partition.App, function), out var queue)
            ? KeyPlaces.Of(queue, partition.Number, isWanted)
            : null;

    /// <summary>Returns what a stored event of this node waits for. Null if the event is running.</summary>
    public FlowWait? Explain(PartitionId partition, string function, PendingEvent stored) =>
        _queues.TryGetValue(new(partition.App, function), out var queue)
            ? QueueSurvey.Explain(queue, Steps, partition.Number, stored)
            : new(WaitReason.Partition);

    /// <summary>Returns the queues of an app, or with null those of all apps.</summary>
    public List<FunctionQueue> QueuesOf(string? app)
    {
        lock (_lock)
        {
            return _inOrder.FindAll(queue => app is null || queue.Address.App == app);
        }
    }
}
