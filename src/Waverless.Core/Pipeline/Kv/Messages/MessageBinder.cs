using System.Globalization;
using Waverless.Apps;
using Waverless.Compatibility;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Tenancy;

namespace Waverless.Kv.Messages;

/// <summary>Gives the messages and timers of commits their partition keys. Thread-safe.</summary>
internal sealed class MessageBinder(Behaviors behaviors, ContextRule contexts)
{
    private long _spread;

    /// <summary>Returns a message with the tenant of its idempotency key.</summary>
    public Message InCompartment(
        CatalogSnapshot catalog,
        string app,
        Message message,
        in WorkContext writer
    ) =>
        message is { Options.IdempotencyKey: not null, KeyCompartment: null }
        && contexts.TenantOfKey(message.ContextWith(catalog, app, writer).Baggage) is { } tenant
            ? message with
            {
                KeyCompartment = tenant,
            }
            : message;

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
                (!own.Manifest.HasCompartments ? null : origin.Context.Baggage.Compartment)
                ?? WorkKeys.InCommit(own.Declared, commit);
        }

        var messages = origin.Messages ?? [];
        Message[]? changed = null;
        var spelling =
            origin.Call?.App?.Manifest.InferredKeyType is not null
            && messages.Any(one => one.Options.IdempotencyKey is not null)
                ? KeySpellings.OtherOf(origin.Call)
                : null;
        for (var index = 0; index < messages.Count; index++)
        {
            var bound = InCompartment(
                catalog,
                app,
                messages[index].Bind(catalog, app, key, origin.Context),
                origin.Context
            );
            bound = spelling is null ? bound : bound with { SenderSpelling = spelling };
            if (origin.IsHostBatch && UnreadableKeys.Mark(catalog, app, bound) is { } marked)
            {
                if (behaviors.DeadLetterUnreadableKeys)
                {
                    bound = marked;
                }
                else if (messages.Count > 1)
                {
                    behaviors.Traps.Report(
                        nameof(Behaviors.DeadLetterUnreadableKeys),
                        $"A whole batch was rejected, because a message to '{bound.Resolve(app)}' has no "
                            + "valid partition key."
                    );
                }
            }

            if (
                bound is
                { IsBound: true, PartitionKey: null, Spread: null, Options.OrderingKey: null }
            )
            {
                bound = bound with
                {
                    Spread =
                        spread
                        ?? Interlocked
                            .Increment(ref _spread)
                            .ToString(CultureInfo.InvariantCulture),
                };
            }

            if (!ReferenceEquals(bound, messages[index]))
            {
                (changed ??= [.. messages])[index] = bound;
            }
        }

        return origin with
        {
            InheritedKey = key,
            Messages = changed ?? messages,
        };
    }
}
