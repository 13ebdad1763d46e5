using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Jobs;

/// <summary>Checks new jobs, and stores the status of those in the partition of their commit.</summary>
internal sealed class JobSends(JobRecords records) : IMessageStage
{
    public MessageRejection? Refuse(string app, Message message) =>
        records.RefuseWorkflow(message.Resolve(app), message.Job);

    public void Prepare(ref MessageEvent draft, Commit commit)
    {
        if (draft.IsLocal && draft.Message.Job is { } job)
        {
            var (target, record) = (draft.Target, draft.Record);
            records.Enqueued(
                commit,
                target.Partition,
                target.Function,
                record,
                job.OwnedBy(record.Context.Baggage),
                target.DueMs
            );
        }
    }
}
