using Waverless.Concurrency;
using Waverless.Invocations;

namespace Waverless.Events;

/// <summary>
/// Runs the events in lanes (the event queues of functions). Synchronous functions run on guest
/// threads, and asynchronous functions run on the node's task scheduler.
/// </summary>
internal sealed class LaneDispatcher(EventParts parts, EventRunner runner, IGuestThreads threads)
    : ILaneDispatcher
{
    /// <summary>Number of events that a lane runs before it yields its thread to other lanes.</summary>
    private const int EventsPerTurn = 64;

    private static readonly TimeSpan QueueFullDelay = TimeSpan.FromMilliseconds(50);

    private readonly ThreadWaiter _waiter = new(threads);

    /// <summary>Limits the number of guest threads that long-running functions hold.</summary>
    public LongDrains LongDrains { get; } = new(parts.Bounds.LongDrainsMax);

    /// <inheritdoc/>
    public void Start(FunctionLane lane)
    {
        var isSynchronous =
            parts.Catalog.Current.TryFind(lane.Inbox.Id.App, lane.Function, out var function)
            && function.App.Loaded.Traits.RunsSynchronously;
        if (!isSynchronous)
        {
            parts.Tasks.Start(() => DrainAsync(lane));
        }
        else if (function!.Statistics.IsLong && !parts.Tasks.IsStopping)
        {
            if (LongDrains.TryEnter(lane))
            {
                Queue(new LongDrain(lane, this));
            }
        }
        else
        {
            Queue(new LaneDrain(lane, this));
        }
    }

    /// <summary>
    /// Runs up to <see cref="EventsPerTurn"/> events of a lane on the current guest thread. Returns
    /// whether there are more events.
    /// </summary>
    public bool DrainTurn(FunctionLane lane) => _waiter.Wait(DrainTurnAsync(lane, _waiter));

    /// <summary>Queues work for a guest thread. Returns false if the queue is full.</summary>
    public bool TryQueue(IThreadWork work) => threads.TryQueue(work);

    /// <summary>
    /// Starts the next long-running lane that is waiting for a guest thread, if there is one.
    /// Called when a long-running lane releases its thread.
    /// </summary>
    public void EndLongDrain()
    {
        if (LongDrains.Exit() is { } next)
        {
            Queue(new LongDrain(next, this));
        }
    }

    /// <summary>Queues work for a guest thread and retries while the queue is full.</summary>
    private void Queue(IThreadWork work)
    {
        if (threads.TryQueue(work))
        {
            return;
        }

        parts.Tasks.Start(async () =>
        {
            await parts.Tasks.DelayAsync(QueueFullDelay);
            if (!parts.Tasks.IsStopping)
            {
                Queue(work);
            }
        });
    }

    private async Task DrainAsync(FunctionLane lane)
    {
        while (await DrainTurnAsync(lane, waiter: null))
        {
            await Task.Yield();
        }
    }

    /// <summary>
    /// Runs up to <see cref="EventsPerTurn"/> events of a lane. Returns whether there are more events
    /// to run. If <paramref name="waiter"/> is not null, all work happens on the calling guest
    /// thread.
    /// </summary>
    private async ValueTask<bool> DrainTurnAsync(FunctionLane lane, ThreadWaiter? waiter)
    {
        var inbox = lane.Inbox;
        for (var i = 0; i < EventsPerTurn; i++)
        {
            if (!lane.TryTake(out var pending, out var batch))
            {
                inbox.OnLaneEmpty();
                return false;
            }

            await (
                batch is null
                    ? runner.RunAsync(lane, pending, waiter)
                    : runner.RunBatchAsync(lane, batch, waiter)
            );
            if (inbox.Completions.Count >= CompletionBuffer.FlushThreshold)
            {
                await waiter.On(inbox.FlushAsync());
            }
        }

        return true;
    }
}

/// <summary>
/// Runs a function's queued events on a guest thread. After a limited number of events, this work item
/// is queued again, so that other work can use the thread.
/// </summary>
internal sealed class LaneDrain(FunctionLane lane, LaneDispatcher dispatcher) : IThreadWork
{
    public void Run()
    {
        while (dispatcher.DrainTurn(lane))
        {
            if (dispatcher.TryQueue(this))
            {
                return;
            }
        }
    }
}

/// <summary>Work item that runs the next events of a long-running function on a guest thread.</summary>
internal sealed class LongDrain(FunctionLane lane, LaneDispatcher dispatcher) : IThreadWork
{
    public void Run()
    {
        bool more;
        try
        {
            more = dispatcher.DrainTurn(lane);
        }
        finally
        {
            dispatcher.EndLongDrain();
        }

        if (more)
        {
            dispatcher.Start(lane);
        }
    }
}
