using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;

namespace Waverless.Kv.Messages;

/// <summary>Checks the messages of a function before they are committed.</summary>
internal static class OutgoingMessages
{
    /// <summary>Throws if the messages of a function's batch cannot be sent.</summary>
    /// <param name="catalog">Catalog of the deployed functions.</param>
    /// <param name="sender">Function that enqueues the messages.</param>
    /// <param name="batch">Batch that contains the messages.</param>
    /// <param name="before">Number of messages that are already part of the same commit.</param>
    /// <param name="key">Partition key of the sender. Null if it has none.</param>
    /// <param name="limits">Limits of the store.</param>
    /// <param name="context">Context of the sender, which has the tenant.</param>
    /// <exception cref="InvocationRefusedException">
    /// A message cannot be delivered, there are too many messages, or the batch has an idempotency
    /// key, which only host code can use.
    /// </exception>
    public static void Validate(
        CatalogSnapshot catalog,
        DeployedFunction sender,
        KvBatch batch,
        int before,
        string? key,
        KvLimits limits,
        in WorkContext context = default
    )
    {
        for (var at = 0; at < batch.Records?.Count; at++)
        {
            if (batch.Records[at].Starts is { } later)
            {
                CheckPayloadKey(
                    catalog,
                    sender,
                    key,
                    new(sender.Address.App, later.Function),
                    later.Payload.Span
                );
            }
        }

        if (batch.IdempotencyKey is not null)
        {
            throw new InvocationRefusedException(
                InvocationStatus.IdempotencyKeyRefused,
                $"Function '{sender.Address}' cannot commit a batch with an idempotency key. Set the "
                    + "idempotency key on the call or on a message."
            );
        }

        if (batch.Messages.Count == 0)
        {
            return;
        }

        var count = before + batch.Messages.Count;
        if (count > limits.MessagesMax)
        {
            throw new InvocationRefusedException(
                InvocationStatus.TooLarge,
                $"'{sender.Address}' tried to enqueue {count} messages; expected at most "
                    + $"{limits.MessagesMax}."
            );
        }

        foreach (var message in batch.Messages)
        {
            var bound = message.Bind(catalog, sender.Address.App, key, context);
            if (MessageRejection.Of(catalog, sender.Address.App, sender, bound) is { } refused)
            {
                throw new InvocationRefusedException(refused.Status, refused.Reason);
            }

            if (
                bound
                    is {
                        Options.PartitionKey: null,
                        ForwardedFromMs: null,
                        PartitionKey: not null,
                        TakesKey: true
                    }
                && bound.PartitionKey != key
            )
            {
                CheckPayloadKey(
                    catalog,
                    sender,
                    key,
                    bound.Resolve(sender.Address.App),
                    bound.Payload.Span
                );
            }
        }
    }

    private static void CheckPayloadKey(
        CatalogSnapshot catalog,
        DeployedFunction sender,
        string? key,
        FunctionAddress target,
        ReadOnlySpan<byte> payload
    )
    {
        if (
            key is not null
            && sender.Plan.Find<IPayloadKeyCheck>() is { } check
            && catalog.TryFind(target.App, target.Function, out var function)
            && check.FindError(sender, key, function, payload) is { } error
        )
        {
            throw new InvocationRefusedException(InvocationStatus.PermissionDenied, error);
        }
    }
}
