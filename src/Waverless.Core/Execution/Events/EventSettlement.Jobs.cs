using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Events;

/// <content>Ends a job's event and updates the job's status together.</content>
internal sealed partial class EventSettlement
{
    /// <summary>Processes the outcome of a job whose completion is not committed yet.</summary>
    private ValueTask SettleJobAsync(
        FunctionLane lane,
        PendingEvent pending,
        EventTarget function,
        JobTag tag,
        in InvocationResult result
    )
    {
        if (!result.IsCompleted)
        {
            return EndCancelledAsync(lane, pending, tag);
        }

        if (jobs.ValidateResult(function.Address, tag, result) is { } tooLarge)
        {
            return OnFailedAsync(lane, pending, function, tooLarge);
        }

        var commit = new Commit { Ownership = lane.Partition.Ownership };
        var elapsed = TimeSpan.FromMilliseconds(
            Math.Max(0, parts.NowMs - pending.Run?.StartedAt?.ToUnixTimeMilliseconds() ?? 0)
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
        return EndAsync(lane, pending, commit);
    }

    /// <summary>Ends the event of a job that a user has cancelled.</summary>
    private ValueTask EndCancelledAsync(FunctionLane lane, PendingEvent pending, JobTag tag)
    {
        var commit = new Commit { Ownership = lane.Partition.Ownership };
        if (pending.Run is { StartedAt: not null })
        {
            jobs.Cancelled(commit, lane.Partition.Id, lane.Function, pending, tag);
        }

        return EndAsync(lane, pending, commit);
    }

    private async ValueTask EndAsync(FunctionLane lane, PendingEvent pending, Commit commit)
    {
        commit.Complete(lane.Utf8Function, pending.State, pending.Position);
        if (await CommitAsync(lane, pending, commit))
        {
            lane.Finish(pending);
        }
    }
}
