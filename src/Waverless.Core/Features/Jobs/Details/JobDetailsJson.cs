using System.Text.Json;
using static Waverless.Jobs.JobJson;

namespace Waverless.Jobs;

/// <summary>Reads and writes the members of a status that releases up to 1.3 ignore.</summary>
internal static class JobDetailsJson
{
    public static void WriteTo(Utf8JsonWriter json, JobDetails details)
    {
        if (details.Payload is { } payload)
        {
            json.WriteBase64String("payload", payload.Span);
        }

        if (details.Payload is null || details.Loss == PayloadLoss.Masked)
        {
            WriteNumber(json, "size", details.PayloadBytes ?? 0);
            WriteNumber(json, "loss", (int)details.Loss);
        }

        Write(json, "origin", details.StartedBy?.Encode());
        Write(json, "trace", details.Trace);
        Write(json, "letter", details.Letter);
        WriteNumber(json, "omitted", details.OmittedAttempts);
        if (!details.Sensitive.IsEmpty)
        {
            json.WriteStartArray("sensitive");
            foreach (var name in details.Sensitive)
            {
                json.WriteStringValue(name);
            }

            json.WriteEndArray();
        }

        if (!details.Attempts.IsEmpty)
        {
            json.WriteStartArray("runs");
            foreach (var attempt in details.Attempts)
            {
                WriteAttempt(json, attempt);
            }

            json.WriteEndArray();
        }
    }

    public static JobDetails ReadFrom(JsonElement json)
    {
        var details = new JobDetails
        {
            PayloadBytes = Number(json, "size") is > 0 and var size ? (int)size : null,
            Loss = (PayloadLoss)Number(json, "loss"),
            StartedBy = JobOrigin.Decode(Text(json, "origin")),
            Trace = Text(json, "trace"),
            Letter = Text(json, "letter"),
            OmittedAttempts = (int)Number(json, "omitted"),
            Sensitive = json.TryGetProperty("sensitive", out var names)
                ? [.. names.EnumerateArray().Select(name => name.GetString() ?? "")]
                : [],
            Attempts = json.TryGetProperty("runs", out var runs)
                ? [.. runs.EnumerateArray().Select(ReadAttempt)]
                : [],
        };
        if (!json.TryGetProperty("payload", out var payload))
        {
            return details;
        }

        var bytes = payload.GetBytesFromBase64();
        return details with
        {
            Payload = bytes,
            PayloadBytes = details.PayloadBytes ?? bytes.Length,
        };
    }

    private static void WriteAttempt(Utf8JsonWriter json, JobAttempt attempt)
    {
        json.WriteStartObject();
        WriteNumber(json, "number", attempt.Number);
        WriteNumber(json, "outcome", (int)attempt.Outcome);
        WriteNumber(json, "node", attempt.Node);
        Write(json, "started", attempt.StartedAt);
        Write(json, "ended", attempt.EndedAt);
        Write(json, "id", attempt.Invocation);
        Write(json, "error", attempt.Error);
        json.WriteEndObject();
    }

    private static JobAttempt ReadAttempt(JsonElement json) =>
        new((int)Number(json, "number"), Time(json, "started") ?? default)
        {
            Outcome = (AttemptOutcome)Number(json, "outcome"),
            Node = (uint)Number(json, "node"),
            EndedAt = Time(json, "ended"),
            Invocation = Text(json, "id"),
            Error = Text(json, "error"),
        };

    private static void WriteNumber(Utf8JsonWriter json, string name, long number)
    {
        if (number != 0)
        {
            json.WriteNumber(name, number);
        }
    }

    private static long Number(JsonElement json, string name) =>
        json.TryGetProperty(name, out var number) ? number.GetInt64() : 0;
}
