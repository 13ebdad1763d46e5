using System.Buffers;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Jobs;

namespace Waverless.Kv.Messages;

/// <summary>Finds the name under which a workflow of a renamed function is stored.</summary>
/// <remarks>
/// Senders use that name, so all messages of a workflow stay in one lane, and hosts that lack the new name
/// can continue the workflow.
/// </remarks>
internal static class WorkflowNames
{
    /// <summary>Returns the name that has records for an id, or else the given name.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public static async ValueTask<FunctionAddress> FindAsync(
        IStorageEngine engine,
        CatalogSnapshot catalog,
        FunctionAddress given,
        string id,
        CancellationToken ct
    )
    {
        if (
            !catalog.TryFind(given.App, given.Function, out var found)
            || found.Manifest.FormerNames.IsEmpty
        )
        {
            return given;
        }

        var (directory, ignored) = (
            found.App.Partitions.DirectoryOf(id),
            new ArrayBufferWriter<byte>()
        );
        string[] names = [given.Function, found.Manifest.Name, .. found.Manifest.FormerNames];
        foreach (var name in names.Distinct())
        {
            // A status or pointer replaces a marker, and a restart replaces either with the other.
            var status = WorkflowKeys.StatusOf(name, id);
            foreach (
                var key in new[]
                {
                    StartMarkers.KeyOf(name, id, false),
                    StartMarkers.KeyOf(name, id, true),
                    status,
                    WorkflowKeys.PointerOf(name, id),
                    status,
                }
            )
            {
                if (
                    (
                        await engine.GetAsync(
                            directory,
                            new KvKey(key),
                            ReadOptions.System,
                            ignored,
                            ct
                        )
                    ).Found
                )
                {
                    return new(given.App, name);
                }
            }
        }

        return given;
    }

    public static bool NeedLookup(CommitPipeline commits, IReadOnlyList<Message>? messages) =>
        messages is { Count: > 0 }
        && (commits.Catalog.RenamedWorkflows > 0 || commits.Queues.Rules.PauseCount > 0)
        && messages.Any(NamesOnlyId);

    /// <summary>Addresses the messages that name only an id to the names of their workflows.</summary>
    /// <remarks>Omits a duplicate start that a pause could hold until the ended run has expired.</remarks>
    public static async ValueTask<IReadOnlyList<Message>> ResolveAsync(
        CommitPipeline commits,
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
            var target = await FindAsync(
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
                || await commits.FindWorkflow(target, id, ct) is not { HasEnded: true } ended
                || ended.Key != (message.PartitionKey ?? ended.Key)
            )
            {
                resolved.Add(message with { Target = target });
            }
        }

        return resolved;
    }

    private static bool NamesOnlyId(Message message) =>
        message.Home is null && WorkflowInput.IsIn(message.Request.Span);
}
