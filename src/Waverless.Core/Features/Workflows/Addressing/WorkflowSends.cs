using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Workflows;

/// <summary>Addresses messages to workflows, and makes queued starts visible.</summary>
internal sealed class WorkflowSends(CommitPipeline commits, StartMarkers starts) : IMessageStage
{
    public bool NeedsLookup(string app, IReadOnlyList<Message> messages) =>
        (commits.Catalog.RenamedWorkflows > 0 || commits.Queues.Rules.PauseCount > 0)
        && messages.Any(NamesOnlyId);

    /// <summary>Addresses the messages that name only an id to the names of their workflows.</summary>
    /// <remarks>Omits a duplicate start that a pause could hold until the ended run has expired.</remarks>
    public async ValueTask<MessageLookup> LookUpAsync(
        string app,
        CommitOrigin origin,
        CancellationToken ct
    )
    {
        List<Message> resolved = [];
        foreach (var message in origin.Messages!)
        {
            if (!NamesOnlyId(message))
            {
                resolved.Add(message);
                continue;
            }

            var (id, rules) = (message.Options.OrderingKey!, commits.Queues.Rules);
            var target = await WorkflowNames.FindAsync(
                commits.Engine,
                commits.Catalog,
                message.Resolve(app),
                id,
                ct
            );
            var key = (message.Sender?.Value ?? origin.Context)
                .Named(message.Options.FairnessKey)
                .OrImplied(message.PartitionKey)
                .FairnessKey;
            var isPausedStart =
                (rules.IsPaused(target) || (key is not null && rules.IsPaused(target, key)))
                && WorkflowInput.Decode(message.Request.Span)
                    is { IsStart: true, Name: "", Type: null };
            if (
                !isPausedStart
                || await WorkflowNames.ReadAsync(commits.Engine, commits.Catalog, target, id, ct)
                    is not { HasEnded: true } ended
                || ended.Key != (message.PartitionKey ?? ended.Key)
                || ReusedIds.Find(ended, message.Payload) is not null
            )
            {
                resolved.Add(message with { Target = target });
            }
        }

        return new(resolved);
    }

    public void Prepare(ref MessageEvent draft, Commit commit)
    {
        // A start with a partition already has a status.
        if (draft.IsLocal && NamesOnlyId(draft.Message))
        {
            starts.Add(commit, draft.Target, draft.Record);
        }
    }

    private static bool NamesOnlyId(Message message) =>
        message.Home is null && WorkflowInput.IsIn(message.Request.Span);
}
