namespace Waverless.Events;

/// <content>Shows a running event the events that wait for its ordering key.</content>
internal sealed partial class FunctionLane
{
    /// <inheritdoc cref="LaneQueue.HasBacklog"/>
    public bool HasBacklog
    {
        get
        {
            lock (_lock)
            {
                return _queue.HasBacklog;
            }
        }
    }

    /// <summary>Returns the events in memory that wait behind a running event, in order.</summary>
    /// <param name="running">The running event.</param>
    /// <param name="arrived">Runs once in the background when a further event begins to wait.</param>
    public List<PendingEvent> Watch(PendingEvent running, Func<Task> arrived)
    {
        lock (_lock)
        {
            return _queue.Watch(running.OrderingKey, () => _parts.Tasks.Start(arrived));
        }
    }

    public void Unwatch(PendingEvent running)
    {
        lock (_lock)
        {
            _queue.Unwatch(running.OrderingKey);
        }
    }
}
