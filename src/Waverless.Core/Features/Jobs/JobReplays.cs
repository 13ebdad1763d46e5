using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Jobs;

/// <summary>Lets a replayed job wait again, and keeps a workflow's failed call from running again.</summary>
internal sealed class JobReplays(JobRecords records, IStorageEngine engine) : IReplayRules
{
    // The workflow still waits for a call that became a dead letter without an attempt.
    public string? FindObstacle(DeadLetter letter) =>
        letter.Record.Attempt > 0 && JobTag.Of(letter.Record) is { Caller: { } caller }
            ? $"The workflow '{caller.Workflow}' has received the failure of this call, and would not learn "
                + "of another run. Retry the workflow if necessary, and drop the dead letter."
            : null;

    public async ValueTask AddToAsync(Commit commit, DeadLetterId id, EventRecord record)
    {
        if (JobTag.Of(record) is { Caller: null } job)
        {
            var stored = await new RecordReader(engine, id.Partition).ReadEntryAsync(
                JobRecords.StoreKeyOf(job.Key)
            );
            var earlier = stored is { } status ? JobScan.Read(id.Partition, status) : null;
            var tag = job with { Details = earlier?.Details };
            records.Replayed(commit, id.Partition, id.Function, record with { Attempt = 0 }, tag);
        }
    }
}
