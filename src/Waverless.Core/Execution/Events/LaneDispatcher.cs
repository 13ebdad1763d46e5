using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;

namespace Waverless.Events;

/// <summary>
/// Runs the events in lanes (the event queues of functions). Synchronous functions run on guest
/// threads, and asynchronous functions run on the node's task scheduler.
/// </summary>
internal sealed class LaneDispatcher(
    EventParts parts,
    EventRunner runner,
    SetTracker sets,
    IGuestThreads threads
) : ILaneDispatcher
{
    /// <summary>Number of events that a lane runs before it yields its thread to other lanes.</summary>
    private const int EventsPerTurn = 64;

    private static readonly TimeSpan QueueFullDelay = TimeSpan.FromMilliseconds(50);

    private readonly ThreadWaiter _waiter = new(threads);

    /// <summary>Limits the number of guest threads that long-running functions hold.</summary>
    public LongDrains LongDrains { get; } = new(parts.Bounds.LongDrainsMax);

    /// <inheritdoc/>
    public void Start(FunctionQueue queue)
    {
        var isSynchronous =
            parts.Catalog.Current.TryFind(
                queue.Address.App,
                queue.Address.Function,
                out var function
            ) && function.App.Loaded.Traits.RunsSynchronously;
        if (!isSynchronous)
        {
            parts.Tasks.Start(() => DrainAsync(queue));
        }
        else if (function!.Statistics.IsLong && !parts.Tasks.IsStopping)
        {
            if (LongDrains.TryEnter(queue))
            {
                Queue(new LongDrain(queue, this));
            }
        }
        else
        {
            Queue(new LaneDrain(queue, this));
        }
    }

    /// <summary>
    /// Runs up to <see cref="EventsPerTurn"/> events of a lane on the current guest thread. Returns
    /// whether there are more events.
    /// </summary>
    public bool DrainTurn(FunctionQueue queue) => _waiter.Wait(DrainTurnAsync(queue, _waiter));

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

    private async Task DrainAsync(FunctionQueue queue)
    {
        while (await DrainTurnAsync(queue, waiter: null))
        {
            await Task.Yield();
        }
    }

    /// <summary>
    /// Runs up to <see cref="EventsPerTurn"/> events of a lane. Returns whether there are more events
    /// to run. If <paramref name="waiter"/> is not null, all work happens on the calling guest
    /// thread.
    /// </summary>
    private async ValueTask<bool> DrainTurnAsync(FunctionQueue queue, ThreadWaiter? waiter)
    {
        for (var i = 0; i < EventsPerTurn; i++)
        {
            if (!queue.TryTake(out var run))
            {
                return false;
            }

            var (lane, start) = (run.Lane, parts.Tasks.Timestamp);
            try
            {
                await (
                    run.Batch?.Exists(pending => pending.LacksPayload) ?? run.Event.LacksPayload
                        ? LoadAndRunAsync(run, waiter)
                        : RunAsync(run, waiter)
                );
            }
            catch (Exception failure)
                when (!parts.Tasks.IsStopping && failure is not OutOfMemoryException)
            {
                // The drain continues, because the function would lose its slot.
                parts.Tasks.Health.Crash("events or the cluster", failure);
            }

            var elapsed = parts.Tasks.Elapsed(start);
            run.Permit?.Release();
            if (lane.Inbox.Completions.Count >= CompletionBuffer.FlushThreshold)
            {
                await waiter.On(lane.Inbox.FlushAsync());
            }

            queue.End(run, elapsed);
        }

        return true;
    }

    private ValueTask RunAsync(in EventRun run, ThreadWaiter? waiter) =>
        run.Lane.Function == KeySet.Lane ? sets.RunAsync(run.Lane, run.Batch ?? [run.Event])
        : run.Batch is null ? runner.RunAsync(run.Lane, run.Event, waiter)
        : runner.RunBatchAsync(run.Lane, run.Batch, waiter);

    private async ValueTask LoadAndRunAsync(EventRun run, ThreadWaiter? waiter)
    {
        if (!await waiter.On(run.Lane.Reader.LoadPayloadsAsync(run.Batch ?? [run.Event])))
        {
            return;
        }

        if (run.Batch is { Count: > 1 } batch && batch.Exists(pending => pending.IsConsumed))
        {
            EventSettlement.RunSingly(run.Lane, batch);
            return;
        }

        await RunAsync(run, waiter);
    }
}

/// <summary>
/// Runs a function's queued events on a guest thread. After a limited number of events, this work item
/// is queued again, so that other work can use the thread.
/// </summary>
internal sealed class LaneDrain(FunctionQueue queue, LaneDispatcher dispatcher) : IThreadWork
{
    public void Run()
    {
        while (dispatcher.DrainTurn(queue))
        {
            if (dispatcher.TryQueue(this))
            {
                return;
            }
        }
    }
}

/// <summary>Work item that runs the next events of a long-running function on a guest thread.</summary>
internal sealed class LongDrain(FunctionQueue queue, LaneDispatcher dispatcher) : IThreadWork
{
    public void Run()
    {
        bool more;
        try
        {
            more = dispatcher.DrainTurn(queue);
        }
        finally
        {
            dispatcher.EndLongDrain();
        }

        if (more)
        {
            dispatcher.Start(queue);
        }
    }
}
