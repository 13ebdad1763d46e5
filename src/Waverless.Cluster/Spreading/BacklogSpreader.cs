using Waverless.Cluster.Calls;
using Waverless.Cluster.Peers;
using Waverless.Events;
using Waverless.Nodes;

namespace Waverless.Cluster.Spreading;

/// <summary>Watches the backlogs of this node, so that their events go to idle nodes. Thread-safe.</summary>
/// <remarks>
/// Drains cannot do this, because they take an event only when this node has a processor for the event.
/// </remarks>
internal sealed class BacklogSpreader(
    NodeServices node,
    NodePicker picker,
    EventPlacer placer,
    PeerClient peers
)
{
    /// <summary>Interval at which a backlog is measured. Shorter backlogs stay on their owner.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(25);

    private int _processorBacklogs;

    /// <summary>Whether events of this node wait although their concurrency limit has room.</summary>
    public bool HasProcessorBacklog => Volatile.Read(ref _processorBacklogs) > 0;

    /// <summary>Spreads the events of a queue until none is waiting.</summary>
    public void Watch(FunctionQueue queue) => node.Tasks.Start(() => WatchAsync(queue));

    private async Task WatchAsync(FunctionQueue queue)
    {
        var backlog = new SpreadBacklog(queue, node, picker, placer, peers);
        var counted = 0;
        try
        {
            do
            {
                await node.Tasks.DelayAsync(CheckInterval);
                var waiting = backlog.Check() ? 1 : 0;
                Interlocked.Add(ref _processorBacklogs, waiting - counted);
                counted = waiting;
            } while (!node.Tasks.IsStopping && !backlog.TryEnd());
        }
        finally
        {
            Interlocked.Add(ref _processorBacklogs, -counted);
        }
    }
}
