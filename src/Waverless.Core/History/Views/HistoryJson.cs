using System.Buffers;
using System.Text.Json;
using System.Text.Unicode;
using Waverless.Invocations;
using Waverless.Timers;

namespace Waverless.History;

/// <summary>Writes history entries as JSON.</summary>
internal static class HistoryJson
{
    /// <summary>
    /// Name of the cursor property. Lists are sorted by the cursor, and the next page starts after
    /// the last cursor of the current page.
    /// </summary>
    public const string Cursor = "cursor";

    public static void Write(Utf8JsonWriter json, HistoryEntry entry)
    {
        json.WriteStartObject();
        WriteMembers(json, entry);
        json.WriteEndObject();
    }

    /// <summary>Writes the summary properties of a history entry, as shown in lists.</summary>
    public static void WriteMembers(Utf8JsonWriter json, HistoryEntry entry)
    {
        json.WriteString("id", entry.Id.ToString());
        json.WriteNumber("node", entry.Id.Node);
        json.WriteString(Cursor, HistoryCursor.Of(entry).ToString());
        json.WriteString("function", entry.Function.ToString());
        json.WriteString("version", entry.Version);
        json.WriteString("trigger", HistoryNames.Of(entry.Trigger));
        WriteCause(json, entry.Trigger, entry.Cause);
        json.WriteNumber("attempt", entry.Attempt);
        json.WriteString("started", TimeOf(entry.StartedMicros));
        json.WriteNumber("durationMs", entry.DurationMicros / 1e3);
        json.WriteBoolean("coldStart", entry.IsCold);
        json.WriteString("outcome", HistoryNames.Of(entry.Outcome));
        WriteText(json, "error", entry.Error);
        if (entry.Trace.IsPresent)
        {
            json.WriteString("trace", TraceText.Of(entry.Trace));
            json.WriteString("span", TraceText.OfSpan(entry.Span));
            if (entry.Trace.Span != 0)
            {
                json.WriteString("parent", TraceText.OfSpan(entry.Trace.Span));
            }
        }

        json.WriteNumber("inputBytes", entry.Input.Length);
        json.WriteNumber("outputBytes", entry.Output.Length);
        json.WriteNumber("logLines", entry.Lines.Count);
    }

    /// <summary>
    /// Writes the details of a history entry, such as its input and output. Lists omit these details.
    /// </summary>
    public static void WriteDetails(Utf8JsonWriter json, HistoryEntry entry)
    {
        WriteText(json, "stackTrace", entry.StackTrace);
        json.WriteBoolean("redacted", entry.IsRedacted);
        if (!entry.IsRedacted)
        {
            WritePayload(json, "input", entry.Input);
            WritePayload(json, "output", entry.Output);
        }

        json.WriteStartArray("logs");
        foreach (var line in entry.Lines)
        {
            json.WriteStartObject();
            json.WriteString("time", TimeOf(entry.StartedMicros + line.AfterMicros));
            json.WriteString("level", line.Level.ToString());
            WriteText(json, "category", line.Category);
            json.WriteString("text", line.Text);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    /// <summary>
    /// Writes a payload as an object with the property <c>text</c>, or <c>base64</c> if it is not
    /// valid UTF-8.
    /// </summary>
    public static void WritePayload(Utf8JsonWriter json, string name, in HistoryPayload payload)
    {
        if (payload.Length == 0)
        {
            return;
        }

        json.WriteStartObject(name);
        var bytes = payload.Bytes.ToArray();
        WriteBytes(json, "text", "base64", payload.IsTruncated ? TrimPartialChar(bytes) : bytes);
        json.WriteBoolean("truncated", payload.IsTruncated);
        WriteText(json, "contentType", payload.ContentType);
        json.WriteEndObject();
    }

    /// <summary>
    /// Writes bytes as text if they are valid UTF-8, otherwise as base64 under another property
    /// name.
    /// </summary>
    public static void WriteBytes(
        Utf8JsonWriter json,
        string text,
        string base64,
        ReadOnlySpan<byte> bytes
    )
    {
        if (Utf8.IsValid(bytes))
        {
            json.WriteString(text, bytes);
        }
        else
        {
            json.WriteBase64String(base64, bytes);
        }
    }

    private static void WriteCause(Utf8JsonWriter json, TriggerKind trigger, in HistoryCause cause)
    {
        json.WriteStartObject("cause");
        WriteText(json, "method", cause.Method);
        WriteText(json, "path", cause.Path);
        if (trigger == TriggerKind.Timer)
        {
            WriteText(json, "timer", TimerFiring.Decode(cause.Key.Span)?.Name);
        }
        else if (!cause.Key.IsEmpty)
        {
            WriteBytes(json, "key", "keyBase64", cause.Key.Span);
        }

        if (cause.Event is { } source)
        {
            json.WriteNumber("revision", source.Revision);
            json.WriteString("message", source.ToString());
        }

        WriteText(json, "caller", cause.Caller?.ToString());
        WriteText(json, "replayOf", cause.ReplayOf?.ToString());
        json.WriteEndObject();
    }

    private static void WriteText(Utf8JsonWriter json, string name, string? text)
    {
        if (text is not null)
        {
            json.WriteString(name, text);
        }
    }

    /// <summary>
    /// Removes the incomplete character, if any, from the end of truncated UTF-8 text.
    /// </summary>
    private static ReadOnlySpan<byte> TrimPartialChar(ReadOnlySpan<byte> bytes)
    {
        const int LongestCharacter = 4;
        for (var cut = 0; cut < LongestCharacter && cut < bytes.Length; cut++)
        {
            if (Utf8.IsValid(bytes[..^cut]))
            {
                return bytes[..^cut];
            }
        }

        return bytes;
    }

    private static DateTimeOffset TimeOf(long micros)
    {
        // The stored number may be outside the range of valid dates.
        var last = (DateTimeOffset.MaxValue - DateTimeOffset.UnixEpoch).Ticks;
        var ticks = Math.Clamp(micros, 0, last / TimeSpan.TicksPerMicrosecond);
        return DateTimeOffset.UnixEpoch.AddTicks(ticks * TimeSpan.TicksPerMicrosecond);
    }
}
