using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Kv.Messages;

/// <summary>
/// Stores the messages of host batches whose payload has no valid partition key. Such a message fails in
/// place of its run, so the usual rules for dead letters, their handlers and replays apply.
/// </summary>
internal static class UnreadableKeys
{
    private static ReadOnlySpan<byte> Tag => "unreadable key"u8;

    /// <summary>Returns the form in which a bound message is stored. Null if it is not affected.</summary>
    public static Message? Mark(CatalogSnapshot catalog, string app, Message message)
    {
        var (target, options) = (message.Resolve(app), message.Options);
        if (
            message is not { IsBound: true, Tag: null, Request.IsEmpty: true }
            || message is { KeyError: null, PartitionKey: not null }
            || !catalog.TryFind(target.App, target.Function, out var function)
            || function.Manifest
                is not { PartitionBy: { IsAssigned: false } source, Traits.HasReceivers: false }
        )
        {
            return null;
        }

        // An invalid or contradicting option is a mistake of the sender.
        var given = options.PartitionKey is { } text ? source.Parse(text) : default;
        if (given.Error is not null || source.InPayload(message.Payload.Span) is not null)
        {
            return null;
        }

        // Without a partition key, equal debounce and idempotency keys can belong to different tenants.
        return message with
        {
            Request = Tag.ToArray(),
            PartitionKey = given.Key,
            Options = options.OnlyFor(message.Payload.Span),
        };
    }

    public static bool IsMarked(Message message) => message.Request.Span.SequenceEqual(Tag);

    /// <summary>Returns whether a stored message is marked, and still has no partition key.</summary>
    public static bool LacksKey(EventRecord record) =>
        record.PartitionKey is null && record.Key.Span.SequenceEqual(Tag);

    /// <summary>Returns why an event must not run. Null if it is unmarked or has a valid key now.</summary>
    public static string? FindError(DeployedApp app, string function, EventRecord record)
    {
        if (
            record.Kind != EventKind.Message
            || !record.Key.Span.SequenceEqual(Tag)
            || !app.TryFind(function, out var target)
            || target.Manifest.PartitionBy is not { } source
        )
        {
            return null;
        }

        var found = source.Find(record);
        var key = record.PartitionKey ?? found.Key;
        var error =
            found.Error
            ?? (
                key is null ? "cannot be read from the payload of the message"
                : key != (found.Key ?? key) ? "differs between the payload and the options"
                : null
            );
        return error is null ? null : WorkKeys.Invalid(target, error);
    }
}
