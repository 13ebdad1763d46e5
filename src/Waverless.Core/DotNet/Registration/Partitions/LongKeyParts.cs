using System.Text.Json;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Runtime.Managed;

/// <summary>Finds the strings that a trigger's key has truncated in the key's value.</summary>
internal static class LongKeyParts
{
    public static FunctionHandler Wrap(FunctionManifest function, FunctionHandler handler) =>
        function is { Triggers.IsEmpty: false, AllKeys: null, IsWorkflow: false }
            ? context =>
                context.Call.Batch is null or { Only: not null }
                && context.Key is { } key
                && KeyPart.ContainsHash(key.Span)
                    ? RunAsync(context, key, handler)
                    : handler(context)
            : handler;

    private static async ValueTask<InvocationResult> RunAsync(
        FunctionContext context,
        KvKey key,
        FunctionHandler handler
    )
    {
        // The key can also be that of a large blob, which is no entity.
        var value = context.Events is [{ Captured: { } carried }]
            ? carried
            : await ReadAsync(context, key);
        var (parts, call) = (Find(key.ToString(), value.Span), context.Call);
        context.Placeholders = context.Placeholders.With(parts);
        call.Context = call.Context.WithLongKey(parts.GetValueOrDefault(call.PartitionKey ?? ""));
        return await handler(context);
    }

    private static async ValueTask<ReadOnlyMemory<byte>> ReadAsync(
        FunctionContext context,
        KvKey key
    )
    {
        try
        {
            return (await context.GetAsync(key))?.Value ?? default;
        }
        catch (InvocationRefusedException e) when (e.Status == InvocationStatus.TooLarge)
        {
            return default;
        }
    }

    private static Dictionary<string, string> Find(string key, ReadOnlySpan<byte> value)
    {
        var parts = new Dictionary<string, string>();
        try
        {
            for (var json = new Utf8JsonReader(value); !value.IsEmpty && json.Read(); )
            {
                if (
                    json.TokenType == JsonTokenType.String
                    && json.GetString() is { } text
                    && PartitionKeyText.Encode(text) is var part
                    && key.Contains(part, StringComparison.Ordinal)
                )
                {
                    parts[part] = text;
                }
            }
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            // The value is not an entity. The function fails only if it needs the string.
        }

        return parts;
    }
}
