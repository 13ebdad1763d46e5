using System.Text.Json;
using Waverless.Apps;
using Waverless.History;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Writes the result of a replay and, for a dry run, the changes that it would have committed.
/// </summary>
internal static class ReplayJson
{
    public static void Write(
        Utf8JsonWriter json,
        in InvocationResult result,
        SensitiveFields? sensitive,
        TimeSpan took,
        CommitPreview? preview
    )
    {
        json.WriteString("outcome", HistoryNames.Of(result.Status));
        if (result.Error is { } error)
        {
            json.WriteString("error", error);
        }

        json.WriteNumber("durationMs", took.TotalMilliseconds);
        var output = HistoryPayload.OfResponse(result, sensitive, secrets: null);
        HistoryJson.WritePayload(json, "output", output);
        if (preview is not null)
        {
            WriteWrites(json, preview);
            WriteMessages(json, preview);
        }
    }

    private static void WriteWrites(Utf8JsonWriter json, CommitPreview preview)
    {
        json.WriteStartArray("writes");
        foreach (var (key, value) in preview.Writes)
        {
            json.WriteStartObject();
            json.WriteString("op", value is null ? "delete" : "set");
            HistoryJson.WriteBytes(json, "key", "keyBase64", key.Span);
            if (value is not null)
            {
                HistoryJson.WriteBytes(json, "valueText", "valueBase64", value);
                json.WriteNumber("bytes", value.Length);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteMessages(Utf8JsonWriter json, CommitPreview preview)
    {
        json.WriteStartArray("messages");
        foreach (var message in preview.Messages)
        {
            json.WriteStartObject();
            json.WriteString("to", message.Resolve(preview.App).ToString());
            HistoryJson.WriteBytes(json, "text", "base64", message.Payload.Span);
            if (message.Options.Delay > TimeSpan.Zero)
            {
                json.WriteNumber("delayMs", message.Options.Delay.TotalMilliseconds);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
