using System.Text;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Repartitioning;

namespace Waverless.Jobs;

/// <summary>Keeps the status or the caller of a job in step with the job's event.</summary>
internal sealed class JobTransfer(JobRecords jobs) : IEventMover, IEventRecords
{
    public async ValueTask AppendAsync(EventForwarding events, EventMove move, Commit commit)
    {
        if (move.Partition != events.At && move.Stored.Job is { } job)
        {
            var key = job.Caller?.AttemptKeyOf(move.Record) ?? JobRecords.StoreKeyOf(job.Key);
            await events.CopyAsync(new KvKey(key), move.Partition, commit);
        }
    }

    public byte[]? SharedKeyOf(EventRecord record) =>
        JobTag.Of(record) is { Caller: null } job ? JobRecords.StoreKeyOf(job.Key) : null;

    public void Deliver(Commit commit, OutboxTarget target, EventRecord record)
    {
        if (JobTag.Of(record) is { Caller: null } job)
        {
            jobs.Enqueued(commit, target.Partition, target.Function, record, job, target.DueMs);
        }
    }

    public void Abandon(
        Commit commit,
        PartitionId at,
        EventQuery lane,
        EventPosition position,
        EventRecord record
    )
    {
        if (JobTag.Of(record) is { Caller: { } caller })
        {
            // The calling workflow would otherwise wait forever.
            var error = Encoding.UTF8.GetBytes($"The app '{at.App}' was removed with its data.");
            commit.RequireEvent(Encoding.UTF8.GetBytes(lane.Function), lane.State, position);
            jobs.Reachable(caller, at.App, record.PartitionKey, record.CreatedMs)
                .Reply(commit, at, hasSucceeded: false, type: null, error, record, jobs.NowMs);
        }
    }
}
