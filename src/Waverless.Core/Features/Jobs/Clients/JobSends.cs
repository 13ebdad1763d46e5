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
        if (draft.Message.Job is not { Caller: null } job)
        {
            return;
        }

        var origin = draft.Call is { } call
            ? JobOrigin.Of(call, draft.Writer)
            : job.Details?.StartedBy;

        // Another partition receives only the event. A continuation inherits the format of the event, which
        // must therefore have tagged fields too.
        if (!draft.IsLocal || (job.Then ?? job.OnFailure) is not null)
        {
            draft.Record = draft.Record with { StartedBy = origin?.Encode() };
        }

        if (!draft.IsLocal)
        {
            return;
        }

        var (target, record) = (draft.Target, draft.Record);
        var tag = job.OwnedBy(record.Context.Baggage) with
        {
            Details = new() { StartedBy = origin },
        };
        records.Enqueued(
            commit,
            target.Partition,
            target.Function,
            record,
            tag,
            target.DueMs,
            draft.BatchBytes
        );
    }
}
