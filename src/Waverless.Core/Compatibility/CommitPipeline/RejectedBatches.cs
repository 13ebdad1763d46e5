using Waverless.Apps;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Compatibility;

/// <summary>Lets a message without a valid partition key fail its whole host batch.</summary>
internal sealed class RejectedBatches(TrapWarnings traps) : IMessageStage
{
    public IReadOnlyList<Message> Bind(CatalogSnapshot catalog, string app, in CommitOrigin origin)
    {
        if (origin is { IsHostBatch: true, Messages: { Count: > 1 } messages })
        {
            foreach (var message in messages)
            {
                if (UnreadableKeys.Mark(catalog, app, message) is not null)
                {
                    traps.Report(
                        nameof(Behaviors.DeadLetterUnreadableKeys),
                        $"A whole batch was rejected, because a message to '{message.Resolve(app)}' has no "
                            + "valid partition key."
                    );
                }
            }
        }

        return origin.Messages!;
    }
}
