using System.Buffers;
using System.Text.Json;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Jobs;

/// <summary>
/// Reads and writes the stored status of jobs. The JSON is part of the disk format. Unknown members are
/// ignored, so that later versions can add members.
/// </summary>
internal static class JobJson
{
    private const int ReusedBytesMax = 16 * 1024;

    // A JSON writer enlarges its buffer by 4 KiB at a time, which would dominate the cost of a small job.
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? t_buffer;

    public static byte[] Write(Job job)
    {
        var into = t_buffer ?? new();
        into.ResetWrittenCount();
        using (var json = new Utf8JsonWriter(into))
        {
            json.WriteStartObject();
            json.WriteNumber("state", (int)job.State);
            json.WriteString("function", job.Function.Function);
            json.WriteNumber("attempts", job.Attempts);
            Write(json, "created", job.CreatedAt);
            Write(json, "due", job.DueAt);
            Write(json, "started", job.StartedAt);
            Write(json, "ended", job.EndedAt);
            Write(json, "text", job.ProgressText);
            Write(json, "error", job.Error);
            Write(json, "stack", job.StackTrace);
            Write(json, "next", job.ContinuedBy);
            Write(json, "user", job.User);
            Write(json, "tenant", job.Tenant);
            Write(json, "tags", job.OwnTags.Text);
            if (job.Progress is { } progress)
            {
                json.WriteNumber("progress", progress);
            }

            if (job.IsCancelling)
            {
                json.WriteBoolean("cancelling", true);
            }

            if (job.KeepsOutput)
            {
                json.WriteBoolean("output", true);
            }

            if (job.Result is { } result)
            {
                Write(json, "type", ResponseHead.Join(result.ContentType, result.Head));
                json.WriteBase64String("result", result.Body.Span);
            }

            JobDetailsJson.WriteTo(json, job.Details);
            json.WriteEndObject();
        }

        t_buffer = into.Capacity <= ReusedBytesMax ? into : null;
        return into.WrittenSpan.ToArray();
    }

    /// <summary>Reads the status of a job. Null if the bytes are malformed.</summary>
    public static Job? Read(JobId id, ReadOnlyMemory<byte> stored, bool hasDetails = true)
    {
        try
        {
            using var document = JsonDocument.Parse(stored);
            var json = document.RootElement;
            return new Job
            {
                Id = id.ToString(),
                Function = new FunctionAddress(id.Home.App, Text(json, "function") ?? ""),
                State = (JobState)json.GetProperty("state").GetInt32(),
                Attempts = json.GetProperty("attempts").GetInt32(),
                CreatedAt = Time(json, "created") ?? default,
                DueAt = Time(json, "due"),
                StartedAt = Time(json, "started"),
                EndedAt = Time(json, "ended"),
                ProgressText = Text(json, "text"),
                Error = Text(json, "error"),
                StackTrace = Text(json, "stack"),
                ContinuedBy = Text(json, "next"),
                User = Text(json, "user"),
                Tenant = Text(json, "tenant"),
                OwnTags = new(Text(json, "tags")),
                Details = hasDetails ? JobDetailsJson.ReadFrom(json) : JobDetails.None,
                Progress = json.TryGetProperty("progress", out var part) ? part.GetDouble() : null,
                IsCancelling = json.TryGetProperty("cancelling", out _),
                KeepsOutput = json.TryGetProperty("output", out _),
                Result = json.TryGetProperty("result", out var body)
                    ? ResultOf(body.GetBytesFromBase64(), Text(json, "type"))
                    : null,
            };
        }
        catch (Exception malformed)
            when (malformed
                    is JsonException
                        or FormatException
                        or InvalidOperationException
                        or KeyNotFoundException
                        or ArgumentOutOfRangeException
            )
        {
            return null;
        }
    }

    private static InvocationResult ResultOf(byte[] body, string? type)
    {
        var (contentType, head) = ResponseHead.Split(type);
        return InvocationResult.Completed(body, contentType) with { Head = head };
    }

    public static void Write(Utf8JsonWriter json, string name, DateTimeOffset? time)
    {
        if (time is { } known)
        {
            json.WriteNumber(name, known.ToUnixTimeMilliseconds());
        }
    }

    public static void Write(Utf8JsonWriter json, string name, string? text)
    {
        if (text is not null)
        {
            json.WriteString(name, text);
        }
    }

    public static DateTimeOffset? Time(JsonElement json, string name) =>
        json.TryGetProperty(name, out var ms)
            ? DateTimeOffset.FromUnixTimeMilliseconds(ms.GetInt64())
            : null;

    public static string? Text(JsonElement json, string name) =>
        json.TryGetProperty(name, out var text) ? text.GetString() : null;
}
