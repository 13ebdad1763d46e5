using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Kv.Messages;

/// <summary>Reason why a message cannot be sent.</summary>
/// <param name="Status">Status of the invocation that tries to send the message.</param>
/// <param name="Reason">Error message that names the function and what was expected.</param>
internal sealed record MessageRejection(InvocationStatus Status, string Reason)
{
    /// <summary>Returns the reason why a message cannot be sent. Null if it can be sent.</summary>
    /// <param name="catalog">Catalog of the deployed functions.</param>
    /// <param name="app">App of the sender.</param>
    /// <param name="sender">Function that sends the message. Null for host code.</param>
    /// <param name="message">The message, after <see cref="Message.Bind"/>.</param>
    public static MessageRejection? Of(
        CatalogSnapshot catalog,
        string app,
        DeployedFunction? sender,
        Message message
    )
    {
        sender = sender is { Manifest.Traits.IsHostCode: true } ? null : sender;
        var target = message.Resolve(app);
        if (message.Error is not null)
        {
            return Of(catalog, sender, target, payloadBytes: 0, message.IsUndeclared);
        }

        foreach (var next in message.Tag?.Followers ?? [])
        {
            if (Of(catalog, sender, next, 0) is { } refused)
            {
                return refused;
            }
        }

        return Of(catalog, sender, target, message.Payload.Length, message.IsUndeclared)
            ?? ValidateStream(catalog, target, message)
            ?? (message.Options.IsMerged ? ValidateMerged(catalog, target) : null)
            ?? ValidateKey(catalog, sender, target, message)
            ?? ValidateValue(catalog, target, message);
    }

    private static MessageRejection? ValidateStream(
        CatalogSnapshot catalog,
        FunctionAddress target,
        Message message
    )
    {
        if (
            message.Options.Content is not { } content
            || !catalog.TryFind(target.App, target.Function, out var found)
        )
        {
            return null;
        }

        var limits = PayloadLimits.Of(catalog);
        var reason = content switch
        {
            _ when limits.Obstacle is { } obstacle => $"cannot be stored, because {obstacle}.",
            _ when content.Length > limits.For(found) =>
                $"has more than {limits.For(found)} bytes. {limits.Explain(found)}",
            _ when message.IsLarge =>
                $"comes with more than {MessageLimits.PayloadBytesMax} bytes of other arguments.",
            { IsReceived: false } => "cannot be sent from here. Send its bytes.",
            { IsAttachment: false } when IsRoutedByPayload(found) =>
                $"has more than {MessageLimits.PayloadBytesMax} bytes, and the payload selects a "
                    + "workflow's input or a partition. Send its bytes.",
            _ => null,
        };
        return reason is null
            ? null
            : new(InvocationStatus.TooLarge, $"The stream for '{target}' {reason}");
    }

    private static bool IsRoutedByPayload(DeployedFunction function) =>
        function.Manifest.Traits.HasReceivers
        || function.Manifest.PartitionBy?.ReadsPayload == true;

    private static MessageRejection? ValidateValue(
        CatalogSnapshot catalog,
        FunctionAddress target,
        Message message
    ) =>
        message.Options.Source is { } sent
        && PayloadReceiver.Of(catalog, target).FindUnreadable(sent.Type.Type, message.Payload.Span)
            is { } error
            ? new(InvocationStatus.BadPayload, error)
            : null;

    // The ordering key cannot be both the id of a receiver and the key of a merge.
    private static MessageRejection? ValidateMerged(
        CatalogSnapshot catalog,
        FunctionAddress target
    ) =>
        catalog.TryFind(target.App, target.Function, out var found)
        && found.Manifest.Traits.HasReceivers
            ? new(
                InvocationStatus.PermissionDenied,
                $"A message to the workflow '{target}' cannot be debounced. Send the message to a function "
                    + "that starts the workflow."
            )
            : null;

    private static MessageRejection? ValidateKey(
        CatalogSnapshot catalog,
        DeployedFunction? sender,
        FunctionAddress target,
        Message message
    )
    {
        if (
            message is not { IsBound: true, TakesKey: true, ForwardedFromMs: null }
            || !catalog.TryFind(target.App, target.Function, out var found)
            || (found.Manifest.PartitionBy is null && found.Plan.Find<IKeyAuthority>() is null)
            || UnreadableKeys.IsMarked(message)
        )
        {
            return null;
        }

        // Until the data has been repartitioned, the sender can be work from before the app had keys.
        var mayLackKey =
            found.NeedsFirstPartition
            || (sender?.App == found.App && !found.App.Partitions.IsKeyed);
        var reason =
            message.KeyError is { } error ? WorkKeys.Invalid(found, error)
            : message.PartitionKey is null && !mayLackKey
                ? WorkKeys.Missing(found, "Set PartitionKey in the options.")
            : null;
        return reason is null ? null : new(InvocationStatus.PermissionDenied, reason);
    }

    private static MessageRejection? Of(
        CatalogSnapshot catalog,
        DeployedFunction? sender,
        FunctionAddress target,
        int payloadBytes,
        bool isUndeclared = false
    )
    {
        if (!catalog.TryFind(target.App, target.Function, out var found))
        {
            // A confined app must not learn which functions other apps have.
            if (
                sender?.App.Manifest.Confinement is not null
                && !sender.Manifest.Sends.Contains(target)
            )
            {
                return Undeclared(sender, target);
            }

            return new MessageRejection(
                InvocationStatus.Failed,
                $"The message cannot be sent, because function '{target}' is not deployed."
                    + FunctionSpelling.Hint(
                        catalog.Apps.GetValueOrDefault(target.App)?.Manifest,
                        target.Function
                    )
            );
        }

        if (isUndeclared)
        {
            return found.Manifest is { Rpc: false, Messages: false }
                ? new MessageRejection(
                    InvocationStatus.PermissionDenied,
                    $"Function '{target}' accepts neither calls nor messages, so workflows cannot call it."
                )
                : ValidateSize(catalog, found, target, payloadBytes);
        }

        if (
            sender is not null
            && !sender.Manifest.Sends.Contains(target)
            && !(sender.Manifest.Traits.IsJob && found.Manifest.Traits.IsJob)
            && !(
                found.Manifest.Traits.HasReceivers
                && sender.Manifest.Sends.Select(catalog.CurrentOf).Contains(found.Address)
            )
        )
        {
            return Undeclared(sender, target);
        }

        if (sender is not null && !found.Manifest.Messages)
        {
            return new MessageRejection(
                InvocationStatus.PermissionDenied,
                $"Function '{target}' does not declare 'messages', so functions cannot send it messages."
            );
        }

        return ValidateSize(catalog, found, target, payloadBytes);
    }

    private static MessageRejection Undeclared(DeployedFunction sender, FunctionAddress target) =>
        new(
            InvocationStatus.PermissionDenied,
            $"Function '{sender.Address}' cannot send messages to '{target}'. Add this address to "
                + "'sends' in the manifest of the sender."
        );

    private static MessageRejection? ValidateSize(
        CatalogSnapshot catalog,
        DeployedFunction found,
        FunctionAddress target,
        int payloadBytes
    )
    {
        if (payloadBytes <= Math.Min(MessageLimits.PayloadBytesMax, found.Manifest.Limits.Body))
        {
            return null;
        }

        var limits = PayloadLimits.Of(catalog);
        var bytesMax = limits.For(found);
        return payloadBytes > bytesMax
            ? new MessageRejection(
                InvocationStatus.TooLarge,
                $"A message for '{target}' has {payloadBytes} bytes; expected at most "
                    + $"{bytesMax}. {limits.Explain(found)}"
            )
            : null;
    }

    public CommitResult ToResult() =>
        CommitResult.Rejected(
            Status == InvocationStatus.TooLarge
                ? CommitRejection.TooLarge
                : CommitRejection.NotDeliverable,
            Reason
        );
}
