using System.Globalization;
using Waverless.Apps;

namespace Waverless.Kv.Messages;

/// <summary>Gives the messages and records of commits their partition keys. Thread-safe.</summary>
internal sealed class MessageBinder
{
    private long _spread;

    /// <summary>Returns an origin with its inherited key and with bound messages.</summary>
    /// <param name="catalog">Deployed apps.</param>
    /// <param name="app">App of the writer.</param>
    /// <param name="commit">The commit. Host code has the key of its data keys.</param>
    /// <param name="origin">Writer of the commit.</param>
    /// <param name="spread">Selects the partition of messages without keys. Null to spread them.</param>
    public CommitOrigin Bind(
        CatalogSnapshot catalog,
        string app,
        Commit commit,
        in CommitOrigin origin,
        string? spread = null
    )
    {
        var key = origin.InheritedKey;
        if (
            key is null
            && origin.IsRoot
            && catalog.Apps.TryGetValue(app, out var own)
            && (own.Manifest.IsKeyed || own.Declared.Count > 1 || own.Partitions.HasChanged)
        )
        {
            key =
                (!own.Manifest.HasTenants ? null : origin.Context.Baggage.Tenant)
                ?? WorkKeys.InCommit(own.Declared, commit);
        }

        var bound = origin with
        {
            InheritedKey = key,
            Messages = Replace(
                origin.Messages ?? [],
                (catalog, app, key, origin.Context),
                static (message, by) => message.Bind(by.catalog, by.app, by.key, by.Context)
            ),
        };
        foreach (var stage in catalog.Plugins.Of<IMessageStage>())
        {
            if (stage.Bind(catalog, app, bound) is var changed && changed != bound.Messages)
            {
                bound = bound with { Messages = changed };
            }
        }

        return bound with
        {
            Messages = Replace(
                bound.Messages!,
                (Binder: this, spread),
                static (message, by) => by.Binder.Spread(message, by.spread)
            ),
        };
    }

    /// <summary>Maps messages. Returns the same list if no message changes.</summary>
    public static IReadOnlyList<Message> Replace<T>(
        IReadOnlyList<Message> messages,
        in T state,
        Func<Message, T, Message> map
    )
    {
        Message[]? changed = null;
        for (var index = 0; index < messages.Count; index++)
        {
            var mapped = map(messages[index], state);
            if (!ReferenceEquals(mapped, messages[index]))
            {
                (changed ??= [.. messages])[index] = mapped;
            }
        }

        return changed ?? messages;
    }

    private Message Spread(Message message, string? value) =>
        message is { IsBound: true, PartitionKey: null, Spread: null, Options.OrderingKey: null }
            ? message with
            {
                Spread =
                    value
                    ?? Interlocked.Increment(ref _spread).ToString(CultureInfo.InvariantCulture),
            }
            : message;
}
