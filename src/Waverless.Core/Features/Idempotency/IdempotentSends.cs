using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Tenancy;

namespace Waverless.Invocations.Idempotency;

/// <summary>Drops the repetitions of messages with idempotency keys, and refuses other payloads.</summary>
internal sealed class IdempotentSends(ContextRule contexts, FormerRecords former, ReusedKeys reused)
    : IMessageStage
{
    /// <summary>Returns a message with the tenant of its idempotency key.</summary>
    public static Message WithTenant(
        ContextRule contexts,
        CatalogSnapshot catalog,
        string app,
        Message message,
        in WorkContext writer
    ) =>
        message is { Options.IdempotencyKey: not null, KeyTenant: null }
        && contexts.TenantOfKey(message.ContextWith(catalog, app, writer).Baggage) is { } tenant
            ? message with
            {
                KeyTenant = tenant,
            }
            : message;

    public IReadOnlyList<Message> Bind(CatalogSnapshot catalog, string app, in CommitOrigin origin)
    {
        var messages = origin.Messages!;
        if (!messages.Any(static one => one.Options.IdempotencyKey is not null))
        {
            return messages;
        }

        var spelling = origin.Call?.App?.Manifest.InferredKeyType is null
            ? null
            : KeySpellings.OtherOf(origin.Call);
        var bound = new Message[messages.Count];
        for (var index = 0; index < bound.Length; index++)
        {
            var message = WithTenant(contexts, catalog, app, messages[index], origin.Context);
            bound[index] = spelling is null ? message : message with { SenderSpelling = spelling };
        }

        return bound;
    }

    public bool NeedsLookup(string app, IReadOnlyList<Message> messages)
    {
        for (var index = 0; index < messages.Count; index++)
        {
            if (FormerRecords.NeedsRead(messages[index]))
            {
                return true;
            }
        }

        return false;
    }

    public async ValueTask<MessageLookup> LookUpAsync(
        string app,
        CommitOrigin origin,
        CancellationToken ct
    )
    {
        var found = await reused.CheckAsync(app, origin);
        if (found.Refusal is not null || !former.MayContain(app, found.Messages))
        {
            return found;
        }

        var (fresh, error) = await former.WithoutDuplicatesAsync(app, found.Messages, ct);
        return new(
            fresh,
            error is null
                ? null
                : CommitResult.Rejected(CommitRejection.IdempotencyKeyReused, error)
        );
    }

    public void Prepare(ref MessageEvent draft, Commit commit)
    {
        if (draft.Message is { Options.IdempotencyKey: not null } message)
        {
            var scope = RecordScope.In(draft.Layout, message.PartitionKey, message.KeyTenant);
            draft.Once = new(
                IdempotencyScope.OfMessage(message, draft.SenderApp, scope),
                (long)former.Retention.TotalMilliseconds,
                MessageFingerprint.Of(message)
            );
        }
    }
}
