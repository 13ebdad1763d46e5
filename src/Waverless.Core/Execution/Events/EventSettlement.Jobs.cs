using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Events;

/// <content>Ends the events of jobs and other owners.</content>
internal sealed partial class EventSettlement
{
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

        Postpone(lane, pending, CommitRetryDelay);
        return true;
    }

    /// <summary>Processes the outcome of a job whose completion is not committed yet.</summary>
    private async ValueTask SettleJobAsync(
        FunctionLane lane,
        PendingEvent pending,
        EventTarget function,
        JobTag tag,
        InvocationResult result
    )
    {
        if (jobs.ValidateResult(function.Address, tag, result) is { } tooLarge)
        {
            await OnFailedAsync(lane, pending, function, tooLarge);
            return;
        }

        var commit = new Commit { Ownership = lane.Partition.Ownership };
        var elapsed = TimeSpan.FromMilliseconds(
            Math.Max(0, parts.NowMs - pending.Run?.StartedAt.ToUnixTimeMilliseconds() ?? 0)
        );
        jobs.Succeeded(
            commit,
            lane.Partition.Id,
            lane.Function,
            pending.Record,
            tag,
            elapsed,
            pending.Run?.Progress,
            result
        );
        commit.Complete(lane.Utf8Function, pending.State, pending.Position);
        if (await CommitAsync(lane, pending, commit))
        {
            lane.Finish(pending);
        }
    }
}
