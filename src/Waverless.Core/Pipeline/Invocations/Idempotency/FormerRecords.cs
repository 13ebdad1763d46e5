using System.Buffers;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Invocations.Idempotency;

/// <summary>Finds the idempotency records that an app stored before it was repartitioned.</summary>
/// <remarks>These records do not change, so a read before the commit is enough.</remarks>
internal static class FormerRecords
{
    /// <summary>Returns where the earlier layouts of an app kept a record that may still exist.</summary>
    /// <param name="commits">The commit pipeline.</param>
    /// <param name="layout">Current layout of the app.</param>
    /// <param name="key">Partition key of the operation. Null if it has none.</param>
    /// <param name="partitionIn">Returns the operation's partition in a layout.</param>
    public static IEnumerable<(PartitionId Home, string? Scope)> PlacesOf(
        CommitPipeline commits,
        KeyPartitioner layout,
        string? key,
        Func<KeyPartitioner, int> partitionIn
    ) =>
        layout.Former.IsEmpty
            ? []
            : layout
                .Former.Where(former =>
                    commits.Jobs.NowMs - former.EndedMs < commits.Retention.TotalMilliseconds
                )
                .Select(former =>
                    (
                        layout.IdOf(partitionIn(former.Partitions)),
                        former.Partitions.IsKeyed ? key : null
                    )
                )
                .Distinct();

    /// <summary>Returns where earlier layouts kept the record of a bound message.</summary>
    public static IEnumerable<(PartitionId Home, string? Scope)> PlacesOf(
        CommitPipeline commits,
        string app,
        Message message
    ) =>
        commits.Catalog.Apps.TryGetValue(message.Resolve(app).App, out var target)
            ? PlacesOf(
                commits,
                target.Partitions,
                message.PartitionKey,
                layout => message.PartitionIn(target, layout)
            )
            : [];

    /// <summary>Returns whether an earlier layout can have the record of one of the messages.</summary>
    public static bool MayContain(
        CommitPipeline commits,
        string app,
        IReadOnlyList<Message> messages
    )
    {
        for (var index = 0; index < messages.Count; index++)
        {
            if (NeedsRead(messages[index]) && PlacesOf(commits, app, messages[index]).Any())
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the messages for which no earlier layout has a record.</summary>
    public static async ValueTask<List<Message>> WithoutDuplicatesAsync(
        CommitPipeline commits,
        string app,
        IReadOnlyList<Message> messages,
        CancellationToken ct
    )
    {
        var fresh = new List<Message>();
        foreach (var message in messages)
        {
            var isDuplicate = false;
            foreach (var (home, scope) in NeedsRead(message) ? PlacesOf(commits, app, message) : [])
            {
                var key = new KvKey(IdempotencyScope.OfMessage(message, app, scope));
                var read = await commits.Engine.GetAsync(
                    home,
                    key,
                    ReadOptions.System,
                    new ArrayBufferWriter<byte>(),
                    ct
                );
                isDuplicate |= read.Found;
            }

            if (!isDuplicate)
            {
                fresh.Add(message);
            }
        }

        return fresh;
    }

    // The sender of a job needs the id of the earlier job, so the job queue reads its record.
    private static bool NeedsRead(Message message) =>
        message is { Options.IdempotencyKey: not null, Job: null };
}
