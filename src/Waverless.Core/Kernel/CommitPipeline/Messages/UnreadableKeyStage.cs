using Waverless.Apps;

namespace Waverless.Kv.Messages;

/// <summary>Keeps a host batch valid if a message has no valid partition key.</summary>
internal sealed class UnreadableKeyStage : IMessageStage
{
    public IReadOnlyList<Message> Bind(
        CatalogSnapshot catalog,
        string app,
        in CommitOrigin origin
    ) =>
        origin.IsHostBatch
            ? MessageBinder.Replace(
                origin.Messages!,
                (catalog, app),
                static (message, by) => UnreadableKeys.Mark(by.catalog, by.app, message) ?? message
            )
            : origin.Messages!;
}
