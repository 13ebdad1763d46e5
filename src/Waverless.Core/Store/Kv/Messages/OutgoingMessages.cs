using Waverless.Apps;
using Waverless.Compatibility;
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
    /// <param name="behaviors">Behaviors of the host.</param>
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
        Behaviors behaviors,
        in WorkContext context = default
    )
    {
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

            if (key is not null && behaviors.StrictCalls && (bound.PartitionKey ?? key) != key)
            {
                DemandKeyIsSet(catalog, sender, bound);
            }
        }
    }

    // A member of a value type that the sender has left unset is serialized like a key.
    private static void DemandKeyIsSet(
        CatalogSnapshot catalog,
        DeployedFunction sender,
        Message message
    )
    {
        var target = message.Resolve(sender.Address.App);
        if (
            message is { Options.PartitionKey: null, ForwardedFromMs: null }
            && catalog.TryFind(target.App, target.Function, out var function)
            && function.Manifest.PartitionBy?.Member is { } member
            && message.PartitionKey == member.DefaultText
            && sender.HasKeyKindOf(function)
        )
        {
            throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                WorkKeys.Invalid(
                    function,
                    $"has its default value in {member}, but '{sender.Address}' has another key. Set the "
                        + $"member, or select the key {member.DefaultText} with PartitionKey in the options"
                )
            );
        }
    }
}
