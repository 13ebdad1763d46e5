using Waverless.Apps;
using Waverless.Diagnostics;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Events;

/// <summary>
/// Handles the outcome of an event that has run. The event completes, runs again later, becomes a dead
/// letter, or is parked (held until a user replays or drops it).
/// </summary>
internal sealed class EventSettlement(
    EventParts parts,
    DeadLetterKeeper keeper,
    ParkedEvents parked,
    RetryPolicy retries,
    EventOwners owners
)
{
    /// <summary>
    /// Processes the outcome of an event. If the outcome is null, the event runs again later.
    /// </summary>
    public ValueTask SettleAsync(
        FunctionLane lane,
        PendingEvent pending,
        EventTarget function,
        in FunctionOutcome? outcome
    )
    {
        Failpoints.Hit(Failpoint.EventRan);
        var result = outcome?.Result;
        if (HasMoved(lane, outcome))
        {
            return default;
        }

        pending.Report(null, outcome, function);
        if (
            owners.OfOutcome(pending) is { } owner
            && outcome is { CompletionCommitted: false, Result.IsCompleted: true } ended
        )
        {
            return CompleteAsync(lane, pending, function, owner, ended.Result);
        }

        switch (result?.Status)
        {
            case InvocationStatus.Completed:
                parts.Cascades.Responded(pending.Record.Cascade, result.Value);
                lane.Complete(pending, outcome!.Value.CompletionCommitted);
                lane.Release(pending);
                return default;
            case not null when pending.Suspicion.IsExhausted:
                return GiveUpSuspectAsync(lane, pending, function);
            case not null when pending.Run is { IsCancelled: true, IsErased: false }:
                return OnFailedAsync(lane, pending, function, result.Value);
            case null:
            case not null when pending.Run is { IsErased: true }:
            case InvocationStatus.Conflict when outcome!.Value.IsConflict:
            case { } status when IsOverload(status):
                pending.HasFailed =
                    result?.Status is InvocationStatus.Overloaded or InvocationStatus.QueueFull;
                Postpone(lane, pending, ReasonOf(result?.Status), result?.Error);
                return default;
            case InvocationStatus.Cancelled when parts.Tasks.IsStopping:
                return default;
            default:
                return OnFailedAsync(lane, pending, function, result.Value);
        }
    }

    /// <summary>
    /// Processes the outcome of a batch of events. If the invocation completed, each event has its own
    /// outcome. If the invocation failed, each event runs again alone, and the failure does not count
    /// as an attempt.
    /// </summary>
    public async ValueTask SettleBatchAsync(
        FunctionLane lane,
        EventBatch batch,
        EventTarget function,
        FunctionOutcome? outcome
    )
    {
        var events = batch.Pending;
        if (batch.Taken.Count > events.Count && !lane.Partition.Ownership.HasEnded)
        {
            SingleRuns.ReturnRest(lane, batch.Taken);
        }

        var isCompleted = outcome?.Result.IsCompleted == true;
        if (events.Count == 1 && (!isCompleted || batch.Succeeded(0)))
        {
            await SettleAsync(lane, events[0], function, outcome);
            return;
        }

        var isStopped =
            outcome?.Result.Status == InvocationStatus.Cancelled && parts.Tasks.IsStopping;
        if (isStopped || HasMoved(lane, outcome))
        {
            return;
        }

        events[0].Report(batch, outcome, function);
        if (isCompleted && !batch.HasFailed)
        {
            lane.Complete(events, outcome!.Value.CompletionCommitted);
            lane.Release(events);
            return;
        }

        if (outcome?.Result is { Status: InvocationStatus.Throttled } throttled)
        {
            batch.Restart();
            batch.RetryRestLater(throttled);
            isCompleted = true;
        }

        var runsAgainSoon =
            outcome is { IsConflict: false } known && !IsOverload(known.Result.Status);
        if (!isCompleted && runsAgainSoon)
        {
            var result = outcome!.Value.Result;
            Log.WindowFailed(
                parts.Logger,
                function.Address,
                events.Count,
                result.Status,
                result.Error
            );
        }

        foreach (var group in BatchGroups.Of(events))
        {
            if (isCompleted || (batch.IsSplit && batch.FailureAt(group[0])?.Throttle is not null))
            {
                await SettleGroupAsync(lane, batch, group, function, outcome ?? default);
            }
            else
            {
                ReturnGroup(
                    lane,
                    [.. group.Select(index => events[index])],
                    runsAgainSoon || batch.IsSplit,
                    outcome?.Result
                );
            }
        }
    }

    /// <summary>Ends an event whose owner has ended. Returns false if the event is still needed.</summary>
    /// <remarks>If the store fails, the event is postponed.</remarks>
    public async ValueTask<bool> TryDropAsync(FunctionLane lane, PendingEvent pending)
    {
        try
        {
            var commit = await owners.FindEndAsync(lane, pending);
            parts.Tasks.Health.Clear(QueueWork.EventRead, lane.Address);
            if (commit is null)
            {
                return false;
            }

            var status = await parts.Records.TryCommitAsync(lane.Partition.Id, commit);
            if (status is CommitStatus.Committed or CommitStatus.ConditionFailed)
            {
                lane.Finish(pending);
                return true;
            }
        }
        catch (StorageException failure)
        {
            parts.Tasks.Health.Fail(QueueWork.EventRead, lane.Address, failure.Message);
        }

        Postpone(lane, pending, RerunReason.Outcome);
        return true;
    }

    /// <summary>Runs an event again after a growing delay. This does not count as an attempt.</summary>
    public void Postpone(
        FunctionLane lane,
        PendingEvent pending,
        RerunReason reason,
        string? error = null,
        long notBeforeMs = 0
    )
    {
        var reruns = new Reruns((pending.Reruns?.Count ?? 0) + 1, reason, error, parts.NowMs);
        pending.Reruns = reruns;
        parts.Metrics.Rerun(lane.Address, reason.Name);
        var dueMs = parts.NowMs + (long)retries.GetDelay(reruns).TotalMilliseconds;
        lane.Postpone(pending, Math.Max(dueMs, notBeforeMs));
    }

    /// <summary>Ends an event after a death in its last run, whatever attempts are left.</summary>
    public async ValueTask GiveUpSuspectAsync(
        FunctionLane lane,
        PendingEvent pending,
        EventTarget function
    )
    {
        var text = Suspicion.Describe(function.Address, pending.Record);
        if (!await TryDropAsync(lane, pending))
        {
            parts.Metrics.Failed(lane.Address, ErrorClass.Other);
            await GiveUpAsync(lane, pending, function, ErrorClass.Other, text, stackTrace: null);
        }

        // A parked event keeps its place, and gets new runs when it is replayed.
        if (pending.Share is null)
        {
            await lane.Partition.Marks.EndAsync([pending]);
        }
    }

    /// <summary>Makes an event a dead letter, or parks it if later events must not pass it.</summary>
    public ValueTask GiveUpAsync(
        FunctionLane lane,
        PendingEvent pending,
        EventTarget function,
        ErrorClass error,
        string text,
        string? stackTrace = null
    ) =>
        MustKeepOrder(lane, pending.Record)
        || (function.OnPoison == PoisonPolicy.Park && pending.IsOrdered && parked.HasRoom(lane))
            ? ParkAsync(lane, pending, error, text, stackTrace)
            : DeadLetterAsync(lane, pending, error, text, stackTrace);

    /// <summary>Returns whether an event is a message whose sender has named an ordering key.</summary>
    /// <remarks>The node also gives such keys to receivers, timers, merges and its own functions.</remarks>
    private bool MustKeepOrder(FunctionLane lane, EventRecord record) =>
        record.IsOrderedMessage
        && !record.Has(EventTraits.Addressed | EventTraits.Merged | EventTraits.Findable)
        // Without a partition key, equal ordering keys can belong to different tenants.
        && !UnreadableKeys.LacksKey(record)
        && !(
            parts.Catalog.Current.TryFind(lane.Address.App, lane.Function, out var function)
            && function.Manifest.BuiltInFor is not null
        );

    private async ValueTask DeadLetterAsync(
        FunctionLane lane,
        PendingEvent pending,
        ErrorClass error,
        string text,
        string? stackTrace
    )
    {
        var commit = new Commit { Ownership = lane.Partition.Ownership };
        var record = pending.Record.WithFailure(parts.NowMs, error, text, stackTrace);
        commit.Bury(lane.Utf8Function, pending.State, pending.Position, record);
        var id = DeadLetterId.Of(lane.Partition.Id, lane.Function, pending.Position);
        var letter = new DeadLetter(id, record, IsParked: false);
        owners.OfOutcome(pending)?.Bury(new(commit, lane, pending), letter);
        FailureHandlers.AddTo(commit, parts.Catalog.Current, letter, parts.NowMs);
        if (!await CommitAsync(lane, pending, commit))
        {
            return;
        }

        Failpoints.Hit(Failpoint.Buried);
        Log.Buried(parts.Logger, lane.Address, pending.Id, text);
        keeper.Add(lane, id, record);
        lane.Finish(pending, failed: true);
    }

    /// <summary>
    /// Returns whether this node has lost the partition and the invocation did not commit the
    /// completion of its events. If so, the outcome must be ignored, because the new owner runs the
    /// events again.
    /// </summary>
    private static bool HasMoved(FunctionLane lane, in FunctionOutcome? outcome) =>
        lane.Partition.Ownership.HasEnded && outcome is not { CompletionCommitted: true };

    /// <summary>Completes an event together with the result that its owner keeps.</summary>
    private async ValueTask CompleteAsync(
        FunctionLane lane,
        PendingEvent pending,
        EventTarget function,
        IOutcomeOwner owner,
        InvocationResult result
    )
    {
        var commit = new Commit { Ownership = lane.Partition.Ownership, MayUseReserve = true };
        await (pending.MayHaveDuplicate ? owner.RefreshAsync(lane, pending) : default);
        if (owner.Complete(new(commit, lane, pending), function.Address, result) is { } refusal)
        {
            await OnFailedAsync(lane, pending, function, refusal);
            return;
        }

        commit.Complete(lane.Utf8Function, pending.State, pending.Position);
        if (await CommitAsync(lane, pending, commit))
        {
            lane.Finish(pending);
        }
    }

    private async ValueTask SettleGroupAsync(
        FunctionLane lane,
        EventBatch batch,
        List<int> group,
        EventTarget function,
        FunctionOutcome outcome
    )
    {
        var events = batch.Pending;
        foreach (var (place, index) in group.Index())
        {
            var pending = events[index];
            if (batch.Succeeded(index))
            {
                lane.Complete(pending, outcome.CompletionCommitted);
                continue;
            }

            // This event has failed, and the later events with the same ordering key must wait for
            // it. Requeue them before handling the failure, because that step can release the key.
            lane.Return(null, [.. group.Skip(place + 1).Select(later => events[later])]);
            var failure =
                batch.FailureAt(index)
                ?? InvocationResult.Fail(
                    InvocationStatus.Failed,
                    "An earlier event with the same key failed."
                );
            await OnFailedAsync(lane, pending, function, failure.WithFunction(function.Address));
            return;
        }

        lane.Release(events[group[^1]]);
    }

    private void ReturnGroup(
        FunctionLane lane,
        PendingEvent[] group,
        bool runsAgainSoon,
        InvocationResult? result
    )
    {
        if (!runsAgainSoon)
        {
            lane.Return(null, group.AsSpan(1));
            Postpone(lane, group[0], ReasonOf(result?.Status), result?.Error);
            return;
        }

        SingleRuns.Return(lane, group);
    }

    private static RerunReason ReasonOf(InvocationStatus? status) =>
        status switch
        {
            InvocationStatus.Overloaded or InvocationStatus.QueueFull => RerunReason.Overload,
            InvocationStatus.Unavailable or InvocationStatus.NodeLost => RerunReason.Unavailable,
            InvocationStatus.StorageFull or InvocationStatus.StorageFailed => RerunReason.Store,
            InvocationStatus.Conflict => RerunReason.Conflict,
            _ => RerunReason.NotStarted,
        };

    /// <summary>Returns whether an event that ends with a status runs again without an attempt.</summary>
    public static bool IsOverload(InvocationStatus status) =>
        status
            is InvocationStatus.Overloaded
                or InvocationStatus.QueueFull
                or InvocationStatus.Unavailable
                or InvocationStatus.NodeLost
                or InvocationStatus.StorageFull
                or InvocationStatus.StorageFailed;

    private async ValueTask OnFailedAsync(
        FunctionLane lane,
        PendingEvent pending,
        EventTarget function,
        InvocationResult result
    )
    {
        pending.HasFailed = true;
        if (!await TryDropAsync(lane, pending))
        {
            await RetryOrBuryAsync(lane, pending, function, result);
        }
    }

    private ValueTask RetryOrBuryAsync(
        FunctionLane lane,
        PendingEvent pending,
        EventTarget function,
        InvocationResult result
    )
    {
        if (result.Throttle is { } later)
        {
            if (owners.OfOutcome(pending)?.TryWait(lane, pending) == true)
            {
                return default;
            }

            parts.Metrics.Rerun(lane.Address, "retry_later");
            return RescheduleAsync(lane, pending, parts.NowMs + later.DelayMs, pending.Record);
        }

        parts.Cascades.Responded(pending.Record.Cascade, result);

        // A function with a single attempt must not repeat the effects of a run that has started.
        var retry = function.RetryOf(pending.Record);
        var mayRunAgain =
            result.Code != FailureCode.ValueMisfit
            || retries.HasAttemptsLeft(1, retry, ErrorClass.Failed);
        if (mayRunAgain && RerunReason.OfMisfit(result.Code) is { } misfit)
        {
            return WaitForCodeAsync(lane, pending, misfit, result);
        }

        var attempts = pending.Record.Attempt + 1;
        Log.EventFailed(
            parts.Logger,
            function.Address,
            pending.Id,
            attempts,
            result.Status,
            result.Error
        );
        var error = ErrorClasses.Of(result.Status);
        var text = $"{result.Status}: {result.Error}";
        parts.Metrics.Failed(lane.Address, error);
        var delay =
            result.Code == FailureCode.Final ? null : retries.GetDelay(attempts, retry, error);
        if (pending.DueAfterOutage(parts.NowMs, isLast: delay is null) is { } excusedMs)
        {
            parts.Metrics.Rerun(lane.Address, "outage");
            return RescheduleAsync(lane, pending, excusedMs, pending.Record);
        }

        var stackTrace = parts.Catalog.Current.TryFind(
            function.Address.App,
            function.Address.Function,
            out var own
        )
            ? SensitiveNote.Add(result.StackTrace, own.UndeclaredSensitive)
            : result.StackTrace;
        if (delay is { } wait)
        {
            var dueMs = parts.NowMs + (long)wait.TotalMilliseconds;

            // Only an owner shows the error between attempts. Other events stay small while they wait.
            var trace = owners.OfOutcome(pending) is null
                ? SensitiveNote.Of(stackTrace)
                : stackTrace;
            return RescheduleAsync(
                lane,
                pending,
                dueMs,
                pending.Record.WithFailure(parts.NowMs, error, text, trace)
            );
        }

        return GiveUpAsync(lane, pending, function, error, text, stackTrace);
    }

    /// <summary>Keeps an event without using an attempt, and lets its owner show the error.</summary>
    private ValueTask WaitForCodeAsync(
        FunctionLane lane,
        PendingEvent pending,
        RerunReason reason,
        in InvocationResult result
    )
    {
        var earlier = pending.Reruns?.Reason == reason ? pending.Reruns.Count : 0;
        if (earlier == 0)
        {
            Log.WaitsForCode(parts.Logger, lane.Address, pending.Id, result.Error);
        }
        else if (owners.OfOutcome(pending) is null)
        {
            // The first wait has stored the error, and the event has no status that the run has changed.
            Postpone(lane, pending, reason, result.Error);
            return default;
        }

        parts.Metrics.Rerun(lane.Address, reason.Name);
        var reruns = new Reruns(earlier + 1, reason, result.Error, parts.NowMs);
        var record = pending.Record.WithLastError($"{result.Status}: {result.Error}");

        // Only this node waits for the delay, so that a host with other code runs the event at once.
        return RescheduleAsync(lane, pending, parts.NowMs, record, reruns);
    }

    private ValueTask ParkAsync(
        FunctionLane lane,
        PendingEvent pending,
        ErrorClass error,
        string text,
        string? stackTrace
    )
    {
        Log.Parked(parts.Logger, lane.Address, pending.Id, text);
        var failed = pending.Record.WithFailure(parts.NowMs, error, text, stackTrace);
        var record = failed with { Flags = failed.Flags | EventFlags.Parked };
        return RescheduleAsync(lane, pending, ParkedEvents.DueMs, record);
    }

    private async ValueTask RescheduleAsync(
        FunctionLane lane,
        PendingEvent pending,
        long dueMs,
        EventRecord record,
        Reruns? reruns = null
    )
    {
        var commit = new Commit { Ownership = lane.Partition.Ownership };
        Failpoints.Hit(Failpoint.RetryDecided);

        // The event leaves its cascade, so that no caller waits for an operator.
        var isParked = (record.Flags & EventFlags.Parked) != 0;
        var needsOperator = isParked || reruns is not null;
        var stored = needsOperator ? record with { Cascade = default } : record;
        commit.Reschedule(lane.Utf8Function, pending.State, pending.Position, dueMs, stored);
        var owner = owners.OfOutcome(pending);
        var nextMs = reruns is null
            ? dueMs
            : dueMs + (long)retries.GetDelay(reruns).TotalMilliseconds;
        owner?.Retry(new(commit, lane, pending), record, nextMs);
        if (isParked)
        {
            var id = DeadLetterId.Of(lane.Partition.Id, lane.Function, pending.Position);
            var letter = new DeadLetter(id, record, IsParked: true);
            FailureHandlers.AddTo(commit, parts.Catalog.Current, letter, parts.NowMs);
            owner?.Bury(new(commit, lane, pending), letter);
        }

        commit.MayUseReserve = isParked;
        if (!await CommitAsync(lane, pending, commit, isParked ? 0 : nextMs))
        {
            return;
        }

        Failpoints.Hit(Failpoint.RetryWritten);
        var position = pending.Position with { DueMs = dueMs };
        var later = new PendingEvent(lane.Partition.Id, position, EventState.Due, stored)
        {
            OrderingKey = pending.OrderingKey,
            HoldsKey = pending.HoldsKey,
            IsDependent = pending.IsDependent,
            Progress = pending.Progress,
            Reruns = reruns,
        };
        lane.Postpone(pending, later, nextMs);
        if (needsOperator)
        {
            parts.Cascades.Ended(record.Cascade, pending.Id, failed: true);
        }
    }

    /// <summary>
    /// Commits the new state of an event. Returns false if another run has already recorded the
    /// event's outcome. Also returns false if the commit failed, in which case the event runs again
    /// after a pause, and not before <paramref name="dueMs"/>.
    /// </summary>
    private async ValueTask<bool> CommitAsync(
        FunctionLane lane,
        PendingEvent pending,
        Commit commit,
        long dueMs = 0
    )
    {
        parts.GuardErased(lane.Address.App, pending);
        if (pending.MayHaveDuplicate)
        {
            commit.RequireEvent(lane.Utf8Function, pending.State, pending.Position);
        }

        var (status, failure) = await parts.Records.SendAsync(lane.Partition.Id, commit);
        switch (status)
        {
            case CommitStatus.Committed:
                return true;
            case CommitStatus.ConditionFailed when await TryDropAsync(lane, pending):
                return false;
            case CommitStatus.ConditionFailed when pending.MayHaveDuplicate:
                lane.Finish(pending);
                return false;
            default:
                // The commit failed and left the event's record unchanged, so the event must run again.
                Postpone(lane, pending, RerunReason.Outcome, failure, dueMs);
                return false;
        }
    }
}
