using System.Diagnostics;
using System.Numerics;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Invocations;

namespace Waverless.Events;

/// <summary>Runs events through at most 32 stages of their function's plan, and settles them.</summary>
internal sealed class EventRunner(
    FunctionRunner functions,
    InvocationIds ids,
    EventSettlement settlement,
    UndeployedEvents undeployed,
    EventParts parts
)
{
    /// <summary>Runs an event or a batch as one invocation.</summary>
    /// <param name="lane">Origin of the event.</param>
    /// <param name="first">The event, or the first event of the batch.</param>
    /// <param name="events">The batch. Null if the event runs alone.</param>
    /// <param name="waiter">Keeps all work on the calling guest thread. Null on the scheduler.</param>
    /// <param name="handout">The node that must run the event. Null if no node was assigned.</param>
    public async ValueTask RunAsync(
        FunctionLane lane,
        PendingEvent first,
        List<PendingEvent>? events,
        ThreadWaiter? waiter,
        EventHandout? handout = null
    )
    {
        if (
            NeedsClaim(lane, first, events) && !await waiter.On(ClaimAsync(lane, events ?? [first]))
        )
        {
            return;
        }

        if (Enter(lane) is not { } function)
        {
            await undeployed.HandleAsync(lane, first, events, waiter);
            return;
        }

        var work = new EventWork(function, lane, first, events is null ? null : new(events), waiter)
        {
            Handout = handout,
        };
        parts.GuardErased(lane.Address.App, first);
        var stages = work.Stages;
        Debug.Assert(stages.Length <= 32, "'passed' has one bit for each stage.");
        FunctionOutcome? outcome = null;
        EarlyEnd? end = null;

        // One bit for each stage that the work has passed.
        var passed = 0u;
        try
        {
            for (var index = 0; index < stages.Length && end is null; index++)
            {
                if (stages[index].AppliesTo(work))
                {
                    end = await waiter.On(stages[index].EnterAsync(work));
                    passed |= end is null ? 1u << index : 0;
                }
            }

            outcome = end is null ? await waiter.On(InvokeAsync(work)) : end.Outcome;
        }
        catch (OperationCanceledException) when (lane.Partition.IsStopped)
        {
            return;
        }
        catch (Exception failure)
        {
            // Other events continue. Without an outcome, this event runs again.
            Log.RunFailed(parts.Logger, failure, function.Address, first.Id);
        }
        finally
        {
            for (var rest = passed; rest != 0; rest ^= 1u << BitOperations.Log2(rest))
            {
                stages[BitOperations.Log2(rest)].Exit(work);
            }

            first.Run?.End();
            if (outcome is null || end == EarlyEnd.Singly)
            {
                function.App.Leave();
            }
        }

        if (end != EarlyEnd.Singly)
        {
            await waiter.On(SettleAsync(work, end, outcome));
            for (; passed != 0; passed &= passed - 1)
            {
                stages[BitOperations.TrailingZeroCount(passed)].Settled(lane, first);
            }
        }
        else if (events is { Count: > 1 })
        {
            SingleRuns.ReturnAll(lane, events);
        }
        else
        {
            await RunAsync(lane, first, events: null, waiter, handout);
        }
    }

    /// <summary>Runs the events again that an unexpected exception has left without an outcome.</summary>
    public void PutBack(FunctionLane lane, List<PendingEvent> events, Exception failure)
    {
        foreach (var pending in events.FindAll(pending => pending.Stage == EventStage.Running))
        {
            settlement.Postpone(lane, pending, RerunReason.NotStarted, failure.Message);
        }
    }

    /// <summary>Postpones an event whose commit has an undelivered message, or splits its batch.</summary>
    public void AwaitDelivery(FunctionLane lane, PendingEvent early, List<PendingEvent>? batch)
    {
        if (batch is { Count: > 1 })
        {
            SingleRuns.ReturnAll(lane, batch);
            return;
        }

        const string Reason = "An ordered message of its commit has not reached its partition";
        settlement.Postpone(lane, early, RerunReason.Unavailable, Reason);
    }

    // A run with an outcome leaves its app only here. A stop then finds the completion in the buffer.
    private ValueTask SettleAsync(in EventWork work, EarlyEnd? end, in FunctionOutcome? outcome)
    {
        try
        {
            if (end == EarlyEnd.Settled)
            {
                return default;
            }

            var target = EventTarget.Of(work.Function);
            return work.Batch is { } batch
                ? settlement.SettleBatchAsync(work.Lane, batch, target, outcome)
                : settlement.SettleAsync(work.Lane, work.Event, target, outcome);
        }
        finally
        {
            if (outcome is not null)
            {
                work.Function.App.Leave();
            }
        }
    }

    private static bool NeedsClaim(
        FunctionLane lane,
        PendingEvent first,
        List<PendingEvent>? events
    )
    {
        for (var index = 0; index < (events?.Count ?? 1); index++)
        {
            if (lane.Held?.Affects(lane.Function, events?[index] ?? first) == true)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns false if the events were returned to their lane.</summary>
    private async ValueTask<bool> ClaimAsync(FunctionLane lane, List<PendingEvent> events)
    {
        var claim = await lane.Held!.ClaimAsync(lane.Function, events);
        if (claim == HeldClaim.Singly)
        {
            SingleRuns.ReturnAll(lane, events);
        }
        else if (claim == HeldClaim.Later)
        {
            var target = new EventTarget(lane.Address, FunctionRetry.Default, default);
            await settlement.SettleBatchAsync(lane, new EventBatch(events), target, outcome: null);
        }

        return claim == HeldClaim.Now;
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

    private ValueTask<FunctionOutcome> InvokeAsync(in EventWork work)
    {
        var (function, lane, pending, batch, _) = work;
        var home = lane.Partition;
        var now = parts.Time.GetTimestamp();
        Failpoints.Hit(Failpoint.EventTaken);
        var deadline = Deadline.After(now, parts.Time, function.Manifest.Limits.Timeout);
        var call = EventInvocation.Of(ids.Next(), function, home.Id, pending, deadline, batch);
        var ends = pending.Run?.Token ?? home.Ownership.Token;
        return functions.RunAsync(function, new(call, lane, pending, ends), now);
    }
}
