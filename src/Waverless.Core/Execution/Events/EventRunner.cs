using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Runs events, singly or in batches, on the scheduler or on the calling guest thread.</summary>
internal sealed class EventRunner(
    EventParts parts,
    FunctionRunner functions,
    InvocationIds ids,
    JobRuns jobs,
    bool hasMiddleware,
    EventSettlement settlement,
    IEventPlacer? placer,
    Func<string, bool> mayArrive
)
{
    private UndeployedEvents Undeployed => field ??= new(this, parts, jobs, settlement, mayArrive);

    /// <summary>
    /// Runs an event. If <paramref name="waiter"/> is not null, all of the work runs on the calling
    /// thread.
    /// </summary>
    public async ValueTask RunAsync(FunctionLane lane, PendingEvent pending, ThreadWaiter? waiter)
    {
        if (!await waiter.On(settlement.ClaimAsync(lane, pending)))
        {
            return;
        }

        if (Enter(lane) is not { } function)
        {
            await waiter.On(Undeployed.HandleAsync(lane, pending));
            return;
        }

        FunctionOutcome? outcome;
        try
        {
            outcome = await RunAdmittedAsync(function, lane, pending, null, waiter);
        }
        catch (OperationCanceledException) when (IsStopped(lane))
        {
            return;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // An exception from one event must not stop the processing of other events. Setting the
            // outcome to null makes this event run again.
            Log.RunFailed(parts.Logger, failure, function.Address, pending.Id);
            outcome = null;
        }
        finally
        {
            function.App.Leave();
        }

        await waiter.On(settlement.SettleAsync(lane, pending, EventTarget.Of(function), outcome));
        NotifyWaiters(lane, pending, function.Manifest.IsWorkflow);
    }

    /// <summary>Runs a batch of events as one invocation.</summary>
    public async ValueTask RunBatchAsync(
        FunctionLane lane,
        List<PendingEvent> events,
        ThreadWaiter? waiter
    )
    {
        if (!await waiter.On(settlement.ClaimAsync(lane, events)))
        {
            return;
        }

        if (Enter(lane) is not { } function)
        {
            // The function is not deployed. Handle the first event of each ordering key,
            // and return the later events to the lane.
            foreach (var group in BatchGroups.Of(events))
            {
                lane.Return(null, [.. group.Skip(1).Select(later => events[later])]);
                await waiter.On(Undeployed.HandleAsync(lane, events[group[0]]));
            }

            return;
        }

        if (
            placer?.MustRunRemotely(function) == true
            || (
                events.Count > 1
                && MisplacedEvents.ArePossible(function.App)
                && await waiter.On(MisplacedEvents.AnyAsync(parts, function.App, lane, events))
            )
        )
        {
            // Batches cannot be sent to another node or partition, so each event is sent separately.
            function.App.Leave();
            if (events is [var only])
            {
                await RunAsync(lane, only, waiter);
            }
            else
            {
                EventSettlement.RunSingly(lane, events);
            }

            return;
        }

        var batch = new EventBatch(events);
        FunctionOutcome? outcome;
        try
        {
            outcome = await RunAdmittedAsync(function, lane, events[0], batch, waiter);
        }
        catch (OperationCanceledException) when (IsStopped(lane))
        {
            return;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            Log.RunFailed(parts.Logger, failure, function.Address, events[0].Id);
            outcome = null;
        }
        finally
        {
            function.App.Leave();
        }

        await waiter.On(
            settlement.SettleBatchAsync(lane, batch, EventTarget.Of(function), outcome)
        );
        NotifyWaiters(lane, events[0], function.Manifest.IsWorkflow);
    }

    /// <summary>
    /// Notifies the callers that wait for the job or workflow to which an event belongs. A job's
    /// event is never batched with other events.
    /// </summary>
    public void NotifyWaiters(FunctionLane lane, PendingEvent pending, bool isWorkflow)
    {
        if (pending.Job is { } job)
        {
            jobs.NotifyChanged(new JobId(job.Key, lane.Partition.Id));
        }
        else if (isWorkflow)
        {
            var id = Encoding.UTF8.GetString(pending.Record.OrderingKey.Span);
            jobs.NotifyChanged(WorkflowInput.SignalOf(lane.Function, id, lane.Partition.Id));
        }
    }

    /// <summary>
    /// Runs an event or a batch of events when the function's concurrency limit allows it. Returns null
    /// if the function's queue is full, or if a named limit was held back meanwhile.
    /// </summary>
    private ValueTask<FunctionOutcome?> RunAdmittedAsync(
        DeployedFunction function,
        FunctionLane lane,
        PendingEvent pending,
        EventBatch? batch,
        ThreadWaiter? waiter
    ) =>
        pending.Job is { } job
            ? RunJobAsync(function, lane, pending, batch, waiter, job)
            : RunOnceAdmittedAsync(function, lane, pending, batch, waiter);

    private async ValueTask<FunctionOutcome?> RunJobAsync(
        DeployedFunction function,
        FunctionLane lane,
        PendingEvent pending,
        EventBatch? batch,
        ThreadWaiter? waiter,
        JobTag job
    )
    {
        try
        {
            return await waiter.On(RunOnceAdmittedAsync(function, lane, pending, batch, waiter));
        }
        finally
        {
            if (pending.Run is { } run)
            {
                jobs.End(lane, job, run);
            }
        }
    }

    private async ValueTask<FunctionOutcome?> RunOnceAdmittedAsync(
        DeployedFunction function,
        FunctionLane lane,
        PendingEvent pending,
        EventBatch? batch,
        ThreadWaiter? waiter
    )
    {
        if (pending.IsConsumed)
        {
            return new FunctionOutcome(InvocationResult.Completed(), CompletionCommitted: true);
        }

        if (
            MisplacedEvents.ArePossible(function.App)
            && batch is null or { Pending.Count: 1 }
            && await waiter.On(MisplacedEvents.ForwardAsync(parts, function.App, lane, pending))
                is { } forwarded
        )
        {
            return forwarded;
        }

        if (!function.Statistics.IsQuick)
        {
            // Store the completions of earlier events now. They are normally written with the next
            // function's commit, but this function may run for a long time.
            lane.Completions.StartFlush();
        }

        if (!function.App.Loaded.Traits.IsContained || pending.Job is not null || hasMiddleware)
        {
            await waiter.On(WaitDurableAsync(lane, pending, batch));
        }

        if (batch is null && await waiter.On(PlaceAsync(function, lane, pending)) is { } elsewhere)
        {
            return elsewhere;
        }

        var mustWait = !function.Gate.TryEnter();
        if (
            mustWait
            && !await waiter.On(function.Gate.EnterTriggeredAsync(lane.Partition.Ownership.Token))
        )
        {
            return null;
        }

        try
        {
            if (mustWait && lane.Queue.IsPaused(pending.Record.FairnessKey))
            {
                return null;
            }

            if (pending.Permit?.CanStart() == false)
            {
                return null;
            }

            if (pending.Job is { } job && !await waiter.On(BeginJobAsync(lane, pending, job)))
            {
                return CancelledJob(function.Address);
            }

            var now = parts.Time.GetTimestamp();
            var call = CreateCall(function, lane, pending, batch, now);
            return await waiter.On(functions.RunAsync(function, call, now));
        }
        finally
        {
            function.Gate.Exit();
        }
    }

    public bool IsStopped(FunctionLane lane) =>
        parts.Tasks.IsStopping || lane.Partition.Ownership.HasEnded;

    /// <summary>
    /// Waits until the commits that created the events are durable. Otherwise, the function could
    /// cause side effects for an event that is then lost in a crash.
    /// </summary>
    public ValueTask WaitDurableAsync(FunctionLane lane, PendingEvent pending, EventBatch? batch)
    {
        return parts.Engine is IEarlyEvents { AnnouncesEarly: true } engine ? WaitAsync() : default;

        async ValueTask WaitAsync()
        {
            var revision =
                batch?.Pending.Max(static item => item.Position.Revision)
                ?? pending.Position.Revision;
            await engine.ConfirmAsync(lane.Partition.Id, revision, lane.Partition.Ownership.Token);
            if (lane.Partition.Ownership.HasEnded)
            {
                // This node lost the partition while waiting for the event's commit to become
                // durable, so that commit may have been lost.
                throw new OperationCanceledException();
            }
        }
    }

    private DeployedFunction? Enter(FunctionLane lane)
    {
        while (
            parts.Catalog.Current.TryFind(lane.Partition.Id.App, lane.Function, out var function)
        )
        {
            if (function.App.TryAdmit())
            {
                return function;
            }

            if (parts.Tasks.IsStopping || function.App.LayoutGate.IsDraining)
            {
                break;
            }
        }

        return null;
    }

    /// <summary>
    /// Runs the event on another node. Returns null if the event must run on this node.
    /// </summary>
    private ValueTask<FunctionOutcome?> PlaceAsync(
        DeployedFunction function,
        FunctionLane lane,
        PendingEvent pending
    ) =>
        placer?.PlaceOf(function, lane.Partition.Id, pending.Record, lane.Queue.IsSaturated)
            is { IsLocal: false } place
            ? RunRemotelyAsync(placer, place, function, lane, pending)
            : default;

    private async ValueTask<FunctionOutcome?> RunRemotelyAsync(
        IEventPlacer nodes,
        CallPlace place,
        DeployedFunction function,
        FunctionLane lane,
        PendingEvent pending
    )
    {
        await WaitDurableAsync(lane, pending, batch: null);
        if (pending.Job is { } job && !await BeginJobAsync(lane, pending, job))
        {
            return CancelledJob(function.Address);
        }

        pending.Permit?.Begin();
        var ends = pending.Run?.Token ?? parts.Stopping;
        lane.Queue.BeginRemoteRun(nodes.CountNodes(function));
        try
        {
            return await nodes.RunAsync(
                place,
                function,
                lane.Function,
                pending,
                lane.Partition.Id,
                ends
            );
        }
        finally
        {
            lane.Queue.EndRemoteRun();
        }
    }

    /// <summary>
    /// Records the start of a job. Returns false if the job has already been cancelled.
    /// </summary>
    public async ValueTask<bool> BeginJobAsync(FunctionLane lane, PendingEvent pending, JobTag job)
    {
        if (job.Caller is not null)
        {
            // A call made by a workflow has no job status.
            return true;
        }

        pending.Run?.Dispose();
        pending.Run = await jobs.BeginAsync(lane, pending, job);
        return !pending.Run.IsCancelled;
    }

    public static FunctionOutcome CancelledJob(FunctionAddress function) =>
        new(
            InvocationResult.Fail(
                InvocationStatus.Cancelled,
                $"The job that runs '{function}' was cancelled."
            ),
            false
        );

    private FunctionCall CreateCall(
        DeployedFunction function,
        FunctionLane lane,
        PendingEvent pending,
        EventBatch? batch,
        long now
    )
    {
        Failpoints.Hit(Failpoint.EventTaken);
        var deadline = Deadline.After(now, parts.Time, function.Manifest.Limits.Timeout);
        var call = EventInvocation.Of(
            ids.Next(),
            function,
            lane.Partition.Id,
            pending,
            deadline,
            batch
        );
        var ends = pending.Run?.Token ?? lane.Partition.Ownership.Token;
        return new FunctionCall(call, lane, pending, ends);
    }
}
