using Waverless.Invocations;
using Waverless.Jobs;

namespace Waverless.Events;

/// <summary>Handles events whose function this node does not have.</summary>
internal sealed class UndeployedEvents(
    EventRunner runner,
    EventParts parts,
    JobRuns jobs,
    EventSettlement settlement,
    Func<string, bool> mayArrive
)
{
    /// <summary>
    /// Runs an event on another node that has its function. If there is none, the event waits for a
    /// limited time and then becomes a dead letter.
    /// </summary>
    /// <remarks>
    /// If the node is stopping, the event stays in the store instead. If the node may still receive
    /// the app from its cluster, the event is postponed.
    /// </remarks>
    public ValueTask HandleAsync(FunctionLane lane, PendingEvent pending)
    {
        if (runner.IsStopped(lane))
        {
            return default;
        }

        if (pending.IsConsumed)
        {
            lane.Finish(pending);
            return default;
        }

        if (lane.Partition.IsHeld || mayArrive(lane.Partition.Id.App))
        {
            settlement.PostponeOverloaded(lane, pending);
            return default;
        }

        if (parts.Remote is { } remote)
        {
            if (remote.Exists(lane.Address))
            {
                parts.Awaited.End(lane.Address);
                return RunElsewhereAsync(remote, lane, pending);
            }

            if (parts.Awaited.TryWait(lane.Address))
            {
                settlement.Postpone(lane, pending, AwaitedFunctions.RetryDelay);
                return default;
            }
        }

        return settlement.DeadLetterAsync(
            lane,
            pending,
            ErrorClass.FunctionGone,
            $"FunctionGone: '{lane.Address}' is not deployed."
        );
    }

    private async ValueTask RunElsewhereAsync(
        IRemoteFunctions remote,
        FunctionLane lane,
        PendingEvent pending
    )
    {
        RemoteRun? run;
        try
        {
            run = await RequestAsync(remote, lane, pending);
        }
        catch (OperationCanceledException) when (runner.IsStopped(lane))
        {
            return;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            Log.RunFailed(parts.Logger, failure, lane.Address, pending.Id);
            run = null;
        }
        finally
        {
            if (pending is { Job: { } job, Run: { } attempt })
            {
                jobs.End(lane, job, attempt);
            }
        }

        if (run is not { Result.Status: not InvocationStatus.Unavailable } ended)
        {
            if (!runner.IsStopped(lane))
            {
                settlement.Postpone(lane, pending, AwaitedFunctions.RetryDelay);
            }

            return;
        }

        var outcome = new FunctionOutcome(
            ended.Result,
            ended.CompletionCommitted,
            ended.IsConflict
        );
        await settlement.SettleAsync(lane, pending, ended.Function, outcome);

        // This node cannot know whether the function is a workflow. An unneeded signal has no effect.
        runner.NotifyWaiters(lane, pending, isWorkflow: true);
    }

    private async ValueTask<RemoteRun?> RequestAsync(
        IRemoteFunctions remote,
        FunctionLane lane,
        PendingEvent pending
    )
    {
        await runner.WaitDurableAsync(lane, pending, batch: null);
        if (pending.Job is { } job && !await runner.BeginJobAsync(lane, pending, job))
        {
            var target = new EventTarget(lane.Address, Apps.FunctionRetry.Default, default);
            return new RemoteRun(
                EventRunner.CancelledJob(lane.Address).Result,
                CompletionCommitted: false,
                IsConflict: false,
                target
            );
        }

        var ends = pending.Run?.Token ?? lane.Partition.Ownership.Token;
        return await remote.RunAsync(lane.Address, pending, lane.Partition.Id, ends);
    }
}
