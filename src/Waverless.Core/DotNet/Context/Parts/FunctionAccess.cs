using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Sql;

namespace Waverless.Runtime;

/// <summary>Gives the runtime access to the payload, the keys and the host of a function.</summary>
internal static class FunctionAccess
{
    /// <summary>Reads a streamed payload to its end and replaces it with its bytes.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The payload is longer than the function's limit.
    /// </exception>
    public static async ValueTask BufferPayloadAsync(this FunctionContext context)
    {
        if (context.Payload.Reader is { } reader)
        {
            var bytesMax = context.Call.Function.Limits.Body;
            var bytes = await PayloadStream.ReadAsync(
                reader,
                bytesMax,
                context.Address,
                context.Resources.InterruptToken
            );
            context.Payload = Payload.From(bytes, context.Payload.ContentType);
            (context.Host as INodeHost)?.Logs.SetBuffered(context.Payload);
            if (context.Call is { HasMiddleware: true, StoredInput: null })
            {
                // The function's runtime, or the next run, cannot read the stream again.
                context.Call.KeepInput(context.Payload);
            }
        }
    }

    /// <summary>
    /// Checks that the function may read a key. Returns the app that owns the key, and the key
    /// without its <c>@app/</c> prefix.
    /// </summary>
    /// <exception cref="InvocationRefusedException">The function may not read the key.</exception>
    public static (string App, KvKey Key) DemandRead(this FunctionContext context, KvKey key)
    {
        var function = context.Call.App?.Functions.GetValueOrDefault(context.Address.Function);
        var own =
            context.Input.Event is { } cause && cause.Kind.IsKeyChange() ? cause.LocalKey : default;
        if (
            function?.Capabilities.Check(key.Span, KeyOperations.Get, own.Span) is
            { Allowed: false } check
        )
        {
            throw new InvocationRefusedException(InvocationStatus.PermissionDenied, check.Denial!);
        }

        key = (context.Host as INodeHost)?.ToStored(key) ?? key;
        return QualifiedKey.TrySplit(key.Span, out var other, out _) && !other.IsEmpty
            ? (Encoding.UTF8.GetString(other), new KvKey(key.Utf8[(other.Length + 2)..]))
            : (context.Address.App, key);
    }

    /// <summary>Called when the function requests its database transaction.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The function cannot have a database transaction.
    /// </exception>
    public static void DemandTransaction(this FunctionContext context) =>
        (context.Host as INodeHost)?.DemandTransaction();

    /// <summary>Creates a service scope that is separate from the invocation's scope.</summary>
    public static AsyncServiceScope CreateScope(this FunctionContext context)
    {
        (context.Host as INodeHost)?.ExpectLogs();
        return new(context.Resources.Environment.CreateScope(context.Call));
    }

    /// <summary>Disposes a scope from <see cref="CreateScope"/>. Logs exceptions of its services.</summary>
    public static async ValueTask DisposeScopeAsync(
        this FunctionContext context,
        AsyncServiceScope scope
    )
    {
        try
        {
            await ScopeDisposal.RunAsync(scope, context.Resources.Environment, context.Call);
        }
        catch (Exception failure)
        {
            context.Resources.Environment.Log.ReleaseFailed(
                failure,
                context.Address,
                context.Call.Id
            );
        }
    }
}
