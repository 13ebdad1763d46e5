using Waverless.Apps;
using Waverless.Concurrency;

namespace Waverless.Events;

/// <summary>
/// Runs the events in lanes (the event queues of functions). Synchronous functions run on guest
/// threads, and asynchronous functions run on the node's task scheduler.
/// </summary>
internal sealed class LaneDispatcher(
    EventParts parts,
    StallWatch stalls,
    EventRunner runner,
    SetTracker sets,
    IGuestThreads threads,
    IEventPlacer? placer = null
)
{
    /// <summary>Number of events that a drain runs before it yields its thread to other work.</summary>
    private const int EventsPerSlice = 64;

    /// <summary>Time on the scheduler's threads after which a drain yields to other work.</summary>
    private static readonly TimeSpan SliceDuration = TimeSpan.FromMilliseconds(0.5);

    /// <summary>The same for guest threads, which requests and commits do not need.</summary>
    private static readonly TimeSpan GuestSliceDuration = TimeSpan.FromMilliseconds(5);

    private static readonly TimeSpan QueueFullDelay = TimeSpan.FromMilliseconds(50);

    private readonly ThreadWaiter _waiter = new(threads);
    private readonly Lock _lock = new();

    // Drains wait here, because requests and commits would wait behind them in the scheduler's queue.
    private readonly WaitingDrains _waiting = new();
    private int _scheduled;

    /// <summary>Limits the number of guest threads that events hold.</summary>
    public LongDrains LongDrains { get; } = new(parts.Bounds.LongDrainsMax);

    private Func<Task> NextSlice => field ??= RunNextSliceAsync;

    /// <summary>Starts a drain, which runs the waiting events of a function.</summary>
    public void Start(FunctionQueue queue)
    {
        stalls.Arm();
        if (Find(queue) is not { App.Traits.RunsSynchronously: true } function)
        {
            Schedule(queue);
            return;
        }

        var reserved = function.Statistics switch
        {
            _ when parts.Tasks.IsStopping => int.MaxValue,
            { IsQuick: true } => threads.Slots,
            { IsLong: true } when !threads.HasSpareThreads => 0,
            _ => 1,
        };
        if (LongDrains.TryEnter(queue.GuestDrains, reserved))
        {
            Queue(new GuestDrain(queue, this));
        }
    }

    /// <summary>Runs one slice of a drain on the current guest thread.</summary>
    public void RunGuestSlice(FunctionQueue queue)
    {
        var isHeld = IsCrowded(queue) && !parts.Tasks.IsStopping;
        bool hasMore;
        try
        {
            hasMore = !isHeld && _waiter.Wait(DrainSliceAsync(queue, _waiter));
        }
        finally
        {
            if (LongDrains.Exit(queue.GuestDrains) is { } next)
            {
                Queue(new GuestDrain(next.Queue, this));
            }
        }

        if (isHeld)
        {
            StartLater(queue);
        }
        else if (hasMore)
        {
            Start(queue);
        }
    }

    /// <summary>Runs an event of <see cref="FunctionQueue.TryHandOut"/>, without a guest thread.</summary>
    public async Task HandOutAsync(EventRun run)
    {
        var start = parts.Tasks.Timestamp;
        try
        {
            await (run.Event.LacksPayload ? LoadAndRunAsync(run, null) : RunAsync(run, null));
        }
        finally
        {
            run.Lane.Queue.EndHandout(run, parts.Tasks.Elapsed(start));
        }
    }

    /// <summary>Returns whether another event of a guest would only wait for a processor.</summary>
    private bool IsCrowded(FunctionQueue queue)
    {
        // More computing events would only slow each other down until they time out.
        if (threads.IsCrowded && queue.LocalRunning >= threads.Slots)
        {
            return true;
        }

        // An event that has started can no longer go to an idle node.
        return placer is not null
            && queue.LocalRunning > threads.Slots
            && Find(queue) is { } function
            && function.Statistics.Computing > threads.Slots
            && placer.CanSpread(function);
    }

    private void StartLater(FunctionQueue queue) =>
        parts.Tasks.Start(async () =>
        {
            await parts.Tasks.DelayAsync(QueueFullDelay);
            Start(queue);
        });

    private DeployedFunction? Find(FunctionQueue queue) =>
        parts.Catalog.Current.TryFind(queue.Address.App, queue.Address.Function, out var function)
            ? function
            : null;

    /// <summary>Queues work for a guest thread and retries while the queue is full.</summary>
    private void Queue(IThreadWork work)
    {
        if (!threads.TryQueue(work))
        {
            QueueLater(work);
        }
    }

    private void QueueLater(IThreadWork work) =>
        parts.Tasks.Start(() =>
            new BackgroundLoop(parts.Tasks.Delays, QueueFullDelay)
            {
                IsDelayed = true,
                While = () => !parts.Tasks.IsStopping,
            }.RunAsync(() => new(threads.TryQueue(work) ? Round.Done : Round.Retry))
        );

    private void Schedule(FunctionQueue queue)
    {
        lock (_lock)
        {
            _waiting.Add(queue.ScheduledDrains);
            if (_scheduled >= threads.Slots)
            {
                return;
            }

            _scheduled++;
        }

        parts.Tasks.Start(NextSlice, TaskCreationOptions.PreferFairness);
    }

    private async Task RunNextSliceAsync()
    {
        DrainGroup group;
        bool hasUnscheduled;
        lock (_lock)
        {
            group = _waiting.Next!;
            _waiting.Take(group);
            hasUnscheduled = _waiting.Count >= _scheduled;
            _scheduled -= hasUnscheduled ? 0 : 1;
        }

        if (hasUnscheduled)
        {
            parts.Tasks.Start(NextSlice, TaskCreationOptions.PreferFairness);
        }

        if (await DrainSliceAsync(group.Queue, waiter: null))
        {
            Start(group.Queue);
        }
    }

    /// <summary>
    /// Runs up to <see cref="EventsPerSlice"/> events of a lane. Returns whether there are more events
    /// to run. If <paramref name="waiter"/> is not null, all work happens on the calling guest
    /// thread.
    /// </summary>
    private async ValueTask<bool> DrainSliceAsync(FunctionQueue queue, ThreadWaiter? waiter)
    {
        var left = waiter is null ? SliceDuration : GuestSliceDuration;
        var occupied = waiter is null ? Find(queue)?.Threads : null;
        for (var i = 0; i < EventsPerSlice && left > TimeSpan.Zero; i++)
        {
            if (occupied is not null && !parts.Tasks.IsStopping)
            {
                await occupied.WhenAdmitted();
            }

            if (!queue.TryTake(out var run))
            {
                return false;
            }

            var lane = run.Lane;
            var start = parts.Tasks.Timestamp;
            try
            {
                var running =
                    run.Batch?.Exists(pending => pending.LacksPayload) ?? run.Event.LacksPayload
                        ? LoadAndRunAsync(run, waiter)
                        : RunAsync(run, waiter);
                left -= parts.Tasks.Elapsed(start);
                await running;
            }
            catch (Exception failure) when (!parts.Tasks.IsStopping)
            {
                // The drain continues, because the function would lose its slot.
                parts.Tasks.Health.Crash("events or the cluster", failure);
                runner.PutBack(lane, run.Batch ?? [run.Event], failure);
            }

            var elapsed = parts.Tasks.Elapsed(start);
            run.Permit?.Release();
            if (lane.Completions.Count >= CompletionBuffer.FlushThreshold)
            {
                await waiter.On(lane.Completions.FlushAsync());
            }

            queue.End(run, elapsed);
        }

        return true;
    }

    private ValueTask RunAsync(in EventRun run, ThreadWaiter? waiter) =>
        parts.Order.MayWait(run.Event) ? RunAfterSendsAsync(run, waiter) : RunNowAsync(run, waiter);

    private async ValueTask RunAfterSendsAsync(EventRun run, ThreadWaiter? waiter)
    {
        var early = await waiter.On(
            parts.Order.WaitAsync(run.Batch ?? [run.Event], run.Lane.Partition.FirstLiveRevision)
        );
        if (run.Lane.Partition.Ownership.HasEnded)
        {
            return;
        }

        if (early is null)
        {
            await RunNowAsync(run, waiter);
        }
        else
        {
            runner.AwaitDelivery(run.Lane, early, run.Batch);
        }
    }

    private ValueTask RunNowAsync(in EventRun run, ThreadWaiter? waiter) =>
        run.Lane.Function == KeySet.Lane
            ? sets.RunAsync(run.Lane, run.Batch ?? [run.Event])
            : runner.RunAsync(run.Lane, run.Event, run.Batch, waiter, run.Handout);

    private async ValueTask LoadAndRunAsync(EventRun run, ThreadWaiter? waiter)
    {
        if (!await waiter.On(run.Lane.Reader.LoadPayloadsAsync(run.Batch ?? [run.Event])))
        {
            return;
        }

        if (run.Batch is { Count: > 1 } batch && batch.Exists(pending => pending.IsConsumed))
        {
            SingleRuns.ReturnAll(run.Lane, batch);
            return;
        }

        await RunAsync(run, waiter);
    }
}

/// <summary>Work item that runs the next events of a function on a guest thread.</summary>
internal sealed class GuestDrain(FunctionQueue queue, LaneDispatcher dispatcher) : IThreadWork
{
    public ThreadShare Share => new(queue.Address.App, queue.Address.Function, IsEvents: true);

    public void Run() => dispatcher.RunGuestSlice(queue);
}
