using Waverless.Apps;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Invocations;

/// <summary>Finds the other spelling under which the records of a partition key can be stored.</summary>
/// <remarks>
/// Earlier releases have stored the sender's spelling in place of the standard one. All methods return a key
/// in normal form, or null if the two are equal. Such work therefore reads no other partition.
/// </remarks>
internal static class KeySpellings
{
    /// <summary>Returns the other spelling of an invocation's key.</summary>
    public static string? OtherOf(Invocation? call)
    {
        if (call is not { PartitionKey: { } key, App.Manifest: { InferredKeyType: not null } app })
        {
            return null;
        }

        var source = call.Function.PartitionBy;
        return call.Event is { } record
            ? app.OtherSpelling(key, source?.Verbatim.InEvent(record))
            : OtherOf(app, source, call.Request ?? new(call.Address, call.Payload), key);
    }

    /// <summary>Returns the other spelling of the key that was selected for a call.</summary>
    public static string? OtherOf(
        AppManifest app,
        PartitionKeySource? source,
        InvocationRequest request,
        string? key
    ) =>
        app.InferredKeyType is null
            ? null
            : app.OtherSpelling(
                key,
                Encode(request.GivenKey),
                source is null ? null : CallKey.Find(source.Verbatim, request).Key
            );

    /// <summary>Returns the other spelling of the key that a function has given or passed on.</summary>
    public static string? OtherOf(Invocation call, in Caller caller) =>
        call.App?.Manifest.OtherSpelling(
            call.PartitionKey,
            Encode(caller.GivenKey),
            OtherOf(caller.Invocation)
        );

    /// <summary>Returns that spelling as the caller's text, for a call to another node.</summary>
    public static string? GivenBy(in Caller caller, AppManifest app) =>
        app.InferredKeyType is not null
        && caller.PartitionKey is { } key
        && app.OtherSpelling(
            PartitionKeyText.Normalize(key),
            Encode(caller.GivenKey),
            OtherOf(caller.Invocation)
        )
            is { } other
            ? PartitionKeyText.Display(other)
            : null;

    /// <summary>Returns the other spelling of a bound message's key.</summary>
    public static string? OtherOf(DeployedApp target, Message message) =>
        target.Manifest.InferredKeyType is not null
        && target.TryFind(message.Target.Function, out var function)
            ? target.Manifest.OtherSpelling(
                message.PartitionKey,
                Encode(message.Options.PartitionKey),
                function.Manifest.PartitionBy?.Verbatim.InPayload(message.Payload.Span),
                message.SenderSpelling
            )
            : null;

    private static string? Encode(string? text) =>
        text is null ? null : PartitionKeyText.Encode(text);
}
